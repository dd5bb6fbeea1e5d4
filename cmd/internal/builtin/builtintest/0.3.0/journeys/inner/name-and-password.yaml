# Other journeys ask here for name and password. An email address is as good as the name
journeys:
  NameAndPassword:
    description: Asks for name and password, and again if they are wrong. Other journeys begin with it.
    innerTreeOnly: true
    nodes:
      Name and password:
        type: PageNode
        pageHeader:
          en: Sign in
          de: Anmelden
          fr: Se connecter
          es: Iniciar sesión
          ar: تسجيل الدخول
        nodes: [UsernameCollectorNode, PasswordCollectorNode]
        then: Find by address
      Find by address:
        type: IdentifyExistingUserNode
        identityAttribute: mail
        then: {else: Check} # which takes the name as it is, if nobody has this address
      Check:
        type: IdentityStoreDecisionNode
        then: {TRUE: success, else: Once more}
      Once more:
        type: RetryLimitDecisionNode
        incrementUserAttributeOnFailure: false
        then: {Retry: Name and password, Reject: Too often}
      Too often:
        type: SetFailureDetailsNode
        failureMessage:
          en: That did not match too many times. Please start again.
          de: Das stimmte zu oft nicht überein. Bitte beginnen Sie neu.
          fr: Cela n’a pas correspondu trop de fois. Veuillez recommencer.
          es: No ha coincidido demasiadas veces. Empiece de nuevo.
          ar: لم تتطابق البيانات مرات كثيرة. ابدأ من جديد من فضلك.
        then: failure
