# Inner journey: reauthenticates with a passkey or password, and asks an unknown user for a name
journeys:
  ConfirmIdentity:
    description: Reauthenticates the user with a passkey, the password or an identity provider. Without a passkey, it also asks for an enrolled second factor.
    innerTreeOnly: true
    nodes:
      Do we know who:
        type: IdentifyExistingUserNode
        identityAttribute: userName
        then: {true: Passkey, false: Name and password}
      Passkey:
        type: WebAuthnAuthenticationNode
        userVerificationRequirement: REQUIRED # a security key left in a computer is not enough
        isRecoveryCodeAllowed: true
        then: {success: success, recoveryCode: Recovery code, else: Has a password}
      Has a password:
        type: AttributePresentDecisionNode
        presentAttribute: password
        then: {true: Password, false: Has a provider}
      Has a provider: # last resort: the identity provider may accept anyone who uses this browser
        type: SelectIdPNode
        offerOnlyExisting: true
        identityAttribute: userName
        then: {socialAuthentication: Ask it, localAuthentication: Password}
      Ask it:
        type: SocialProviderHandlerNodeV2
        then: {ACCOUNT_EXISTS: App, else: failure}
      Recovery code:
        type: RecoveryCodeCollectorDecisionNode
        recoveryCodeType: WEB_AUTHN
        then: {true: success, false: Password}
      Password:
        type: PageNode
        pageHeader:
          en: Confirm your identity
          de: Bestätigen Sie, dass Sie es sind
          fr: Est-ce bien vous ?
          es: ¿Es usted?
          ar: هل هذا أنت؟
        pageDescription:
          en: Enter your password to continue.
          de: Geben Sie Ihr Passwort ein, um fortzufahren.
          fr: Saisissez votre mot de passe pour continuer.
          es: Escriba su contraseña para continuar.
          ar: أدخل كلمة المرور للمتابعة.
        nodes: [PasswordCollectorNode]
        then: Check
      Check:
        type: IdentityStoreDecisionNode
        then: {TRUE: App, else: Once more}
      App:
        type: InnerTreeEvaluatorNode
        tree: AppCode
        then: {true: success, false: failure}
      Once more:
        type: RetryLimitDecisionNode
        incrementUserAttributeOnFailure: false
        then: {Retry: Password, Reject: Too often}
      Name and password:
        type: InnerTreeEvaluatorNode
        tree: NameAndPassword
        then: {true: App, false: failure}
      Too often:
        type: SetFailureDetailsNode
        failureMessage:
          en: Too many failed attempts. Please start again.
          de: Zu viele Fehlversuche. Bitte beginnen Sie neu.
          fr: Trop de tentatives infructueuses. Veuillez recommencer.
          es: Demasiados intentos fallidos. Empiece de nuevo.
          ar: محاولات فاشلة كثيرة. ابدأ من جديد من فضلك.
        then: failure
