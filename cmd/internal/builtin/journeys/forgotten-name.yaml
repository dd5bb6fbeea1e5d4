# Recover a forgotten user name by email
journeys:
  ForgottenUsername:
    description: Sends the username and a sign-in link to the email address of the account.
    loginLink:
      en: Forgot your username?
      de: Benutzernamen vergessen?
      fr: Nom d’utilisateur oublié ?
      es: ¿Olvidó su nombre de usuario?
      ar: هل نسيت اسم المستخدم؟
    nodes:
      Your address:
        type: PageNode
        pageHeader:
          en: Forgot your username?
          de: Benutzernamen vergessen?
          fr: Nom d’utilisateur oublié ?
          es: ¿Olvidó su nombre de usuario?
          ar: هل نسيت اسم المستخدم؟
        pageDescription:
          en: Enter your email address. We will send you your username.
          de: Geben Sie Ihre E-Mail-Adresse ein. Wir schicken den Namen dorthin.
          fr: Saisissez votre adresse e-mail. Nous y enverrons le nom.
          es: Escriba su correo electrónico. Le enviaremos el nombre.
          ar: أدخل بريدك الإلكتروني، وسنرسل الاسم إليه.
        nodes: [{type: AttributeCollectorNode, attributesToCollect: [mail], required: true, validateInputs: true}]
        then: Time for the email
      Time for the email:
        type: UpdateJourneyTimeoutNode
        operation: MODIFY
        value: 60
        then: Find
      Find:
        type: IdentifyExistingUserNode
        identityAttribute: mail
        then: {else: Send the name} # an unknown account gets the same page and no email, to prevent user enumeration
      Send the name:
        type: EmailSuspendNode
        emailTemplateName: forgottenUsername
        suspendDuration: 60
        objectLookup: true
        identityAttribute: mail
        emailSuspendMessage:
          en: If an account has this email address, we have sent the username to it.
          de: Wenn es ein Konto mit dieser Adresse gibt, ist sein Name dorthin unterwegs.
          fr: S’il existe un compte avec cette adresse, son nom est en route.
          es: Si existe una cuenta con esta dirección, su nombre va de camino.
          ar: إذا كان هناك حساب بهذا العنوان فاسمه في الطريق إليه.
        then: Sign in
      Sign in:
        type: InnerTreeEvaluatorNode
        tree: ConfirmIdentity
        then: {true: success, false: failure}
emailTemplates:
  forgottenUsername:
    mimeType: text/plain
    branded: true
    button:
      en: Sign in
      de: Anmelden
      fr: Se connecter
      es: Iniciar sesión
      ar: تسجيل الدخول
    subject:
      en: Your username
      de: Ihr Benutzername
      fr: Votre nom d’utilisateur
      es: Su nombre de usuario
      ar: اسم المستخدم الخاص بك
    message:
      en: |
        We received a request for the username of your account at {{object.site}}. Your username is:

        {{object.userName}}

        Open this link to sign in. The link works only once:
        {{object.resumeURI}}

        If you did not make this request, you can ignore this email. Your username was not shown to anyone else.
      de: |
        Jemand hat nach dem Benutzernamen Ihres Kontos bei {{object.site}} gefragt. Er lautet:

        {{object.userName}}

        Öffnen Sie diesen Link, um sich anzumelden. Er gilt einmal:
        {{object.resumeURI}}

        Waren Sie das nicht, dann tun Sie nichts. Niemand sonst hat den Namen gesehen.
      fr: |
        Quelqu’un a demandé le nom d’utilisateur de votre compte sur {{object.site}}. Le voici :

        {{object.userName}}

        Ouvrez ce lien pour vous connecter. Il ne sert qu’une fois :
        {{object.resumeURI}}

        Si ce n’était pas vous, ne faites rien. Personne d’autre n’a vu ce nom.
      es: |
        Alguien ha pedido el nombre de usuario de su cuenta en {{object.site}}. Es este:

        {{object.userName}}

        Abra este enlace para iniciar sesión. Sirve una sola vez:
        {{object.resumeURI}}

        Si no fue usted, no haga nada. Nadie más ha visto el nombre.
      ar: |
        طلب أحدهم اسم المستخدم لحسابك في {{object.site}}. وهو:

        {{object.userName}}

        افتح هذا الرابط لتسجيل الدخول. يعمل مرة واحدة:
        {{object.resumeURI}}

        إن لم تكن أنت من طلبه فلا تفعل شيئًا. لم يرَ الاسمَ أحد غيرك.
