# Get a forgotten user name by mail
journeys:
  ForgottenUsername:
    description: Mails the user name to the address of an account, with a link to sign in.
    loginLink:
      en: Forgot your user name?
      de: Benutzernamen vergessen?
      fr: Nom d’utilisateur oublié ?
      es: ¿Olvidó su nombre de usuario?
      ar: هل نسيت اسم المستخدم؟
    nodes:
      Your address:
        type: PageNode
        pageHeader:
          en: Forgot your user name?
          de: Benutzernamen vergessen?
          fr: Nom d’utilisateur oublié ?
          es: ¿Olvidó su nombre de usuario?
          ar: هل نسيت اسم المستخدم؟
        pageDescription:
          en: Enter your email address. We send the name there.
          de: Geben Sie Ihre E-Mail-Adresse ein. Wir schicken den Namen dorthin.
          fr: Saisissez votre adresse e-mail. Nous y enverrons le nom.
          es: Escriba su correo electrónico. Le enviaremos el nombre.
          ar: أدخل بريدك الإلكتروني، وسنرسل الاسم إليه.
        nodes: [{type: AttributeCollectorNode, attributesToCollect: [mail], required: true, validateInputs: true}]
        then: Find
      Find:
        type: IdentifyExistingUserNode
        identityAttribute: mail
        then: {else: Send the name} # to nobody, if there is no such account: nobody learns that
      Send the name:
        type: EmailSuspendNode
        emailTemplateName: forgottenUsername
        objectLookup: true
        identityAttribute: mail
        emailSuspendMessage:
          en: If there is an account with this address, its name is on its way there.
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
    subject:
      en: Your user name
      de: Ihr Benutzername
      fr: Votre nom d’utilisateur
      es: Su nombre de usuario
      ar: اسم المستخدم الخاص بك
    message:
      en: |
        Somebody asked for the user name of your account at {{object.site}}. It is:

        {{object.userName}}

        This link leads on to your password. It works once:
        {{object.resumeURI}}

        If that was not you, do nothing. Nobody else has seen the name.
      de: |
        Jemand hat nach dem Benutzernamen Ihres Kontos bei {{object.site}} gefragt. Er lautet:

        {{object.userName}}

        Dieser Link führt weiter zu Ihrem Passwort. Er gilt einmal:
        {{object.resumeURI}}

        Waren Sie das nicht, dann tun Sie nichts. Niemand sonst hat den Namen gesehen.
      fr: |
        Quelqu’un a demandé le nom d’utilisateur de votre compte sur {{object.site}}. Le voici :

        {{object.userName}}

        Ce lien mène à la saisie de votre mot de passe. Il ne sert qu’une fois :
        {{object.resumeURI}}

        Si ce n’était pas vous, ne faites rien. Personne d’autre n’a vu ce nom.
      es: |
        Alguien ha pedido el nombre de usuario de su cuenta en {{object.site}}. Es este:

        {{object.userName}}

        Este enlace le lleva a escribir su contraseña. Sirve una sola vez:
        {{object.resumeURI}}

        Si no fue usted, no haga nada. Nadie más ha visto el nombre.
      ar: |
        طلب أحدهم اسم المستخدم لحسابك في {{object.site}}. وهو:

        {{object.userName}}

        يقودك هذا الرابط إلى إدخال كلمة المرور. يعمل مرة واحدة:
        {{object.resumeURI}}

        إن لم تكن أنت من طلبه فلا تفعل شيئًا. لم يرَ الاسمَ أحد غيرك.
