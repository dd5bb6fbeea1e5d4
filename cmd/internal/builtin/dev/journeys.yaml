# Sample journeys that "serve --dev" adds to the built-in ones.
journeys:
  Retry:
    description: Like Login, but allows two more attempts after a wrong password.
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
        message: {en: "Your profile is private. Continue?"}
        messageYes: {en: Continue}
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
