# Reset a forgotten password with a link sent by email
journeys:
  ResetPassword:
    description: Lets a user reset a forgotten password with a link sent by email.
    loginLink:
      en: Forgot your password?
      de: Passwort vergessen?
      fr: Mot de passe oublié ?
      es: ¿Olvidó su contraseña?
      ar: هل نسيت كلمة المرور؟
    nodes:
      Who are you:
        type: PageNode
        pageHeader:
          en: Forgot your password?
          de: Passwort vergessen?
          fr: Mot de passe oublié ?
          es: ¿Olvidó su contraseña?
          ar: هل نسيت كلمة المرور؟
        pageDescription:
          en: Enter your username or your email address. We will send you a link.
          de: Geben Sie Ihren Benutzernamen oder Ihre E-Mail-Adresse ein. Wir schicken Ihnen einen Link.
          fr: Saisissez votre nom d’utilisateur ou votre adresse e-mail. Nous vous enverrons un lien.
          es: Escriba su nombre de usuario o su correo electrónico. Le enviaremos un enlace.
          ar: أدخل اسم المستخدم أو بريدك الإلكتروني، وسنرسل إليك رابطًا.
        nodes: [ValidatedUsernameNode]
        then: Time for the email
      Time for the email:
        type: UpdateJourneyTimeoutNode
        operation: MODIFY
        value: 60
        then: Find by address
      Find by address:
        type: IdentifyExistingUserNode
        identityAttribute: mail
        then: {true: Send a link, false: Find by name}
      Find by name:
        type: IdentifyExistingUserNode
        identityAttribute: userName
        then: {else: Send a link} # an unknown account gets the same page and no email, to prevent user enumeration
      Send a link:
        type: EmailSuspendNode
        emailTemplateName: resetPassword
        suspendDuration: 60
        objectLookup: true
        emailSuspendMessage:
          en: If this account exists, we have sent a link to its email address. Open the link to continue.
          de: Wenn es dieses Konto gibt, ist ein Link an dessen E-Mail-Adresse unterwegs. Öffnen Sie ihn, um fortzufahren.
          fr: Si ce compte existe, un lien est en route vers son adresse e-mail. Ouvrez-le pour continuer.
          es: Si existe esa cuenta, un enlace va de camino a su correo electrónico. Ábralo para continuar.
          ar: إذا كان هذا الحساب موجودًا فسيصل رابط إلى بريده الإلكتروني. افتحه للمتابعة.
        then: App
      App:
        type: InnerTreeEvaluatorNode
        tree: AppCode
        then: {true: New password, false: failure}
      New password:
        type: PageNode
        pageHeader:
          en: Choose a new password
          de: Wählen Sie ein neues Passwort
          fr: Choisissez un nouveau mot de passe
          es: Elija una contraseña nueva
          ar: اختر كلمة مرور جديدة
        nodes: [{type: ValidatedPasswordNode, validateInput: true}]
        then: Store it
      Store it:
        type: PatchObjectNode
        then: {PATCHED: success, FAILURE: Not stored}
      Not stored:
        type: SetFailureDetailsNode
        failureMessage:
          en: Your new password could not be saved. Your old password is still valid.
          de: Ihr neues Passwort konnte nicht gespeichert werden. Das alte gilt weiter.
          fr: Votre nouveau mot de passe n’a pas pu être enregistré. L’ancien reste valable.
          es: No se pudo guardar su contraseña nueva. La anterior sigue siendo válida.
          ar: تعذّر حفظ كلمة المرور الجديدة. ما زالت القديمة صالحة.
        then: failure
emailTemplates:
  resetPassword:
    mimeType: text/plain
    branded: true
    button:
      en: Choose a new password
      de: Neues Passwort wählen
      fr: Choisir un nouveau mot de passe
      es: Elegir una contraseña nueva
      ar: اختيار كلمة مرور جديدة
    subject:
      en: Choose a new password
      de: Wählen Sie ein neues Passwort
      fr: Choisissez un nouveau mot de passe
      es: Elija una contraseña nueva
      ar: اختر كلمة مرور جديدة
    message:
      en: |
        We received a request to reset the password of the account {{object.userName}} at {{object.site}}.

        Open this link to choose a new password. The link works only once:
        {{object.resumeURI}}

        If you did not make this request, you can ignore this email. Your password will not change.
      de: |
        Jemand hat für das Konto {{object.userName}} bei {{object.site}} ein neues Passwort angefordert.

        Öffnen Sie diesen Link, um eines zu wählen. Er gilt einmal:
        {{object.resumeURI}}

        Waren Sie das nicht, dann tun Sie nichts. Ihr Passwort bleibt, wie es ist.
      fr: |
        Quelqu’un a demandé un nouveau mot de passe pour le compte {{object.userName}} sur {{object.site}}.

        Ouvrez ce lien pour en choisir un. Il ne sert qu’une fois :
        {{object.resumeURI}}

        Si ce n’était pas vous, ne faites rien. Votre mot de passe reste le même.
      es: |
        Alguien ha pedido una contraseña nueva para la cuenta {{object.userName}} en {{object.site}}.

        Abra este enlace para elegirla. Sirve una sola vez:
        {{object.resumeURI}}

        Si no fue usted, no haga nada. Su contraseña no cambia.
      ar: |
        طلب أحدهم كلمة مرور جديدة للحساب {{object.userName}} في {{object.site}}.

        افتح هذا الرابط لاختيارها. يعمل الرابط مرة واحدة:
        {{object.resumeURI}}

        إن لم تكن أنت من طلبها فلا تفعل شيئًا. تبقى كلمة مرورك كما هي.
