# Sign in without a password, with a one-time code from an email
journeys:
  EmailSignIn:
    description: Sends a one-time code to the user's email address, then asks for a second factor if the user has one.
    loginLink: &title
      en: Sign in with an emailed code
      de: Mit einem Code per E-Mail anmelden
      fr: Se connecter avec un code par e-mail
      es: Iniciar sesión con un código por correo
      ar: تسجيل الدخول برمز عبر البريد الإلكتروني
    nodes:
      Who are you:
        type: PageNode
        pageHeader: *title
        pageDescription:
          en: Enter your username or your email address. We will send you a code.
          de: Geben Sie Ihren Benutzernamen oder Ihre E-Mail-Adresse ein. Wir schicken Ihnen einen Code.
          fr: Saisissez votre nom d’utilisateur ou votre adresse e-mail. Nous vous enverrons un code.
          es: Escriba su nombre de usuario o su correo electrónico. Le enviaremos un código.
          ar: أدخل اسم المستخدم أو بريدك الإلكتروني، وسنرسل إليك رمزًا.
        nodes: [UsernameCollectorNode]
        then: Find by address
      Find by address:
        type: IdentifyExistingUserNode
        identityAttribute: mail
        then: {else: Code} # an unknown account gets the same page and no email, to prevent user enumeration
      Code:
        type: InnerTreeEvaluatorNode
        tree: MailedCode
        then: {true: App, false: failure}
      App:
        type: InnerTreeEvaluatorNode
        tree: AppCode
        then: {true: success, false: failure}
