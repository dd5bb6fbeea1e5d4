# Inner journey: asks for a TOTP code or push approval, if the user has enrolled either
journeys:
  AppCode:
    description: Asks users with an authenticator app for a TOTP code or a recovery code. Users with only a phone get a push notification. Other users continue.
    innerTreeOnly: true
    nodes:
      Code:
        type: OathTokenVerifierNode
        isRecoveryCodeAllowed: true
        then: {successOutcome: success, notRegisteredOutcome: Phone, failureOutcome: Once more, recoveryCodeOutcome: Recovery code}
      Phone:
        type: InnerTreeEvaluatorNode
        tree: PhoneApproval
        then: {true: success, false: failure}
      Recovery code:
        type: RecoveryCodeCollectorDecisionNode
        recoveryCodeType: OATH
        then: {true: success, false: Once more}
      Once more:
        type: RetryLimitDecisionNode
        then: {Retry: Code, Reject: Too often}
      Too often:
        type: SetFailureDetailsNode
        failureMessage:
          en: Too many failed attempts. Please start again.
          de: Zu viele Fehlversuche. Bitte beginnen Sie neu.
          fr: Trop de tentatives infructueuses. Veuillez recommencer.
          es: Demasiados intentos fallidos. Empiece de nuevo.
          ar: محاولات فاشلة كثيرة. ابدأ من جديد من فضلك.
        then: failure
