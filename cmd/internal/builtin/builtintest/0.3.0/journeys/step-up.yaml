# Ask who is signed in for a second factor, which lifts the session to level 10
journeys:
  StepUp:
    description: A passkey, a code of an app, a phone or a code by mail lifts a session to level 10.
    mustRun: true
    nodes:
      Do we know who:
        type: IdentifyExistingUserNode
        identityAttribute: userName
        then: {true: Passkey, false: Name and password}
      Name and password:
        type: InnerTreeEvaluatorNode
        tree: NameAndPassword
        then: {true: Passkey, false: failure}
      Passkey:
        type: WebAuthnAuthenticationNode
        then: {success: Level 10, else: Has an app}
      Has an app:
        type: AttributePresentDecisionNode
        presentAttribute: oathDeviceProfiles
        then: {true: App, false: Has a phone}
      Has a phone:
        type: AttributePresentDecisionNode
        presentAttribute: pushDeviceProfiles
        then: {true: Phone, false: Mail}
      Phone:
        type: InnerTreeEvaluatorNode
        tree: PhoneApproval
        then: {true: Level 10, false: failure}
      App:
        type: InnerTreeEvaluatorNode
        tree: AppCode
        then: {true: Level 10, false: failure}
      Mail:
        type: InnerTreeEvaluatorNode
        tree: MailedCode
        then: {true: Level 10, false: failure}
      Level 10:
        type: ModifyAuthLevelNode
        authLevelIncrement: 10
        then: success
