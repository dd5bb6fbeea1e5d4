# Sign in with name and password, and a code of an app from who has one: what a new server has
journeys:
  Login:
    description: Name and password on one page, and a code of the authenticator app from who has one.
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
      Code:
        type: OathTokenVerifierNode
        isRecoveryCodeAllowed: true
        then: {recoveryCodeOutcome: Recovery code, failureOutcome: failure, else: success}
      Recovery code:
        type: RecoveryCodeCollectorDecisionNode
        then: {true: success, false: failure}
