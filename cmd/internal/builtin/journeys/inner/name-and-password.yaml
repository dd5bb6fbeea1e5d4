# Inner journey: asks for a user name or email address, and the password
journeys:
  NameAndPassword:
    description: Asks for the user name and password, and asks again if they are wrong. Other journeys start with this one.
    innerTreeOnly: true
    nodes:
      Name and password:
        type: PageNode
        pageHeader:
          en: Sign in
          de: Anmelden
          fr: Se connecter
          es: Iniciar sesión
          ar: تسجيل الدخول
        nodes: [UsernameCollectorNode, PasswordCollectorNode]
        then: Find by address
      Find by address:
        type: IdentifyExistingUserNode
        identityAttribute: mail
        then: {else: Check} # if no user has this email address, Check treats the input as a user name
      Check:
        type: IdentityStoreDecisionNode
        then: {TRUE: success, else: Once more}
      Once more:
        type: RetryLimitDecisionNode
        incrementUserAttributeOnFailure: false
        then: {Retry: Name and password, Reject: Too often}
      Too often:
        type: SetFailureDetailsNode
        failureMessage:
          en: Too many failed attempts. Please start again.
          de: Zu viele Fehlversuche. Bitte beginnen Sie neu.
          fr: Trop de tentatives infructueuses. Veuillez recommencer.
          es: Demasiados intentos fallidos. Empiece de nuevo.
          ar: محاولات فاشلة كثيرة. ابدأ من جديد من فضلك.
        then: failure
