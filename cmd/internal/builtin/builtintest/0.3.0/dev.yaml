# What "serve --dev" has beside the ready journeys.
journeys:
  Login:
    description: Name and password on one page, and a code of the authenticator app from who has one.
    categories: [Demonstration]
    nodes:
      Sign in:
        type: PageNode
        pageHeader: {en: Sign in}
        pageDescription: {en: The demo user and its password are on the server's terminal.}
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

  Retry:
    description: As Login, but a wrong password may be corrected twice.
    categories: [Demonstration]
    nodes:
      Sign in:
        type: PageNode
        pageHeader: {en: "Sign in, three tries"}
        pageDescription: {en: The demo user and its password are on the server's terminal.}
        stage: DefaultLogin
        nodes: [UsernameCollectorNode, PasswordCollectorNode]
        then: Check
      Check:
        type: IdentityStoreDecisionNode
        then: {TRUE: success, else: "Try again?"}
      Try again?:
        type: RetryLimitDecisionNode
        retryLimit: 2
        incrementUserAttributeOnFailure: false
        then: {Retry: Sign in, Reject: failure}

  Choice:
    description: Sign in, then choose; a choice may ask for confirmation.
    categories: [Demonstration]
    nodes:
      Sign in:
        type: PageNode
        pageHeader: {en: Sign in}
        pageDescription: {en: The demo user and its password are on the server's terminal.}
        stage: DefaultLogin
        nodes: [UsernameCollectorNode, PasswordCollectorNode]
        then: Check
      Check:
        type: IdentityStoreDecisionNode
        then: {TRUE: "Where to?", else: failure}
      Where to?:
        type: ChoiceCollectorNode
        prompt: Where to?
        choices: [Dashboard, Profile]
        defaultChoice: Dashboard
        then: {Dashboard: Dashboard, Profile: "Sure?"}
      Sure?:
        type: MessageNode
        message: {en: "Your profile is shown to nobody. Go on?"}
        messageYes: {en: Go on}
        messageNo: {en: Cancel}
        then: {true: Profile, false: failure}
      Dashboard:
        type: SetSessionPropertiesNode
        properties: {demo.place: dashboard}
        then: success
      Profile:
        type: SetSessionPropertiesNode
        properties: {demo.place: profile}
        then: success
