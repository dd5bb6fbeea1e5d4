# Other journeys ask here for a code of the app or approval on the phone, if somebody has one
journeys:
  AppCode:
    description: Asks who has an authenticator app for a code of it, or for a recovery code. Who has a phone for push instead is asked there. Others go on.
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
          en: That did not match too many times. Please start again.
          de: Das stimmte zu oft nicht überein. Bitte beginnen Sie neu.
          fr: Cela n’a pas correspondu trop de fois. Veuillez recommencer.
          es: No ha coincidido demasiadas veces. Empiece de nuevo.
          ar: لم تتطابق البيانات مرات كثيرة. ابدأ من جديد من فضلك.
        then: failure
