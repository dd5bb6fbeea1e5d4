# Step-up authentication: a second factor raises the session to authentication level 10
journeys:
  StepUp:
    description: Raises the session to authentication level 10 with a passkey, a TOTP code, push approval or a code sent by email.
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
