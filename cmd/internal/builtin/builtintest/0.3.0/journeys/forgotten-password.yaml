# Choose a new password by a link that comes by mail
journeys:
  ResetPassword:
    description: A new password for who has forgotten theirs, by a link that comes by mail.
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
          en: Enter your user name or your email address. We send you a link.
          de: Geben Sie Ihren Benutzernamen oder Ihre E-Mail-Adresse ein. Wir schicken Ihnen einen Link.
          fr: Saisissez votre nom d’utilisateur ou votre adresse e-mail. Nous vous enverrons un lien.
          es: Escriba su nombre de usuario o su correo electrónico. Le enviaremos un enlace.
          ar: أدخل اسم المستخدم أو بريدك الإلكتروني، وسنرسل إليك رابطًا.
        nodes: [ValidatedUsernameNode]
        then: Find by address
      Find by address:
        type: IdentifyExistingUserNode
        identityAttribute: mail
        then: {true: Send a link, false: Find by name}
      Find by name:
        type: IdentifyExistingUserNode
        identityAttribute: userName
        then: {else: Send a link} # to nobody, if there is no such account: nobody learns that
      Send a link:
        type: EmailSuspendNode
        emailTemplateName: resetPassword
        objectLookup: true
        emailSuspendMessage:
          en: If there is such an account, a link is on its way to its email address. Open it to go on.
          de: Wenn es dieses Konto gibt, ist ein Link an dessen E-Mail-Adresse unterwegs. Öffnen Sie ihn, um weiterzugehen.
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
          en: Your new password could not be stored. The old one is still good.
          de: Ihr neues Passwort konnte nicht gespeichert werden. Das alte gilt weiter.
          fr: Votre nouveau mot de passe n’a pas pu être enregistré. L’ancien reste valable.
          es: No se pudo guardar su contraseña nueva. La anterior sigue siendo válida.
          ar: تعذّر حفظ كلمة المرور الجديدة. ما زالت القديمة صالحة.
        then: failure
emailTemplates:
  resetPassword:
    mimeType: text/plain
    subject:
      en: Choose a new password
      de: Wählen Sie ein neues Passwort
      fr: Choisissez un nouveau mot de passe
      es: Elija una contraseña nueva
      ar: اختر كلمة مرور جديدة
    message:
      en: |
        Somebody asked for a new password for the account {{object.userName}} at {{object.site}}.

        Open this link to choose one. It works once:
        {{object.resumeURI}}

        If that was not you, do nothing. Your password stays as it is.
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
