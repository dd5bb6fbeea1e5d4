# Sign in with a name and password, and a second factor if the user has one: the default journey
journeys:
  Login:
    description: Asks for the name and password on one page, then for a second factor if the user has one.
    nodes:
      Sign in:
        type: PageNode
        pageHeader:
          en: Sign in
          de: Anmelden
          fr: Se connecter
          es: Iniciar sesión
          ar: تسجيل الدخول
        stage: DefaultLogin
        nodes: [UsernameCollectorNode, PasswordCollectorNode]
        then: Check
      Check:
        type: IdentityStoreDecisionNode
        then: {TRUE: Code, else: failure}
      Code: # the server asks users without an authenticator app for their passkey or phone
        type: OathTokenVerifierNode
        isRecoveryCodeAllowed: true
        then: {recoveryCodeOutcome: Recovery code, failureOutcome: Try again, else: success}
      Recovery code:
        type: RecoveryCodeCollectorDecisionNode
        then: {true: success, false: Try again}
      Try again:
        type: RetryLimitDecisionNode
        retryLimit: 4
        incrementUserAttributeOnFailure: false
        then: {Retry: Code, Reject: failure}
