# Sign in with a password, and a code that comes by mail, or that of an app
journeys:
  MailCode:
    description: Name and password, then a code of the authenticator app, or by mail for who has none.
    nodes:
      Name and password:
        type: InnerTreeEvaluatorNode
        tree: NameAndPassword
        then: {true: Has an app, false: failure}
      Has an app: # else who reads somebody's mails gets around it
        type: AttributePresentDecisionNode
        presentAttribute: oathDeviceProfiles
        then: {true: App, false: Code}
      App:
        type: InnerTreeEvaluatorNode
        tree: AppCode
        then: {true: success, false: failure}
      Code:
        type: InnerTreeEvaluatorNode
        tree: MailedCode
        then: {true: success, false: failure}
