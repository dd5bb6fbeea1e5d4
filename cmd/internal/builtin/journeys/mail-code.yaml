# Sign in with a password and a one-time code from an email or an authenticator app
journeys:
  MailCode:
    description: Asks for the user name and password, then for a TOTP code. Users without an authenticator app get a code by email.
    nodes:
      Name and password:
        type: InnerTreeEvaluatorNode
        tree: NameAndPassword
        then: {true: Has an app, false: failure}
      Has an app: # otherwise access to the mailbox would bypass the app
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
