# Other journeys ask here for a passkey or the password, and for the name only if nobody is known
journeys:
  ConfirmIdentity:
    description: Asks for a passkey, or for the password or else an identity provider, and a code of the authenticator app of who has one.
    innerTreeOnly: true
    nodes:
      Do we know who:
        type: IdentifyExistingUserNode
        identityAttribute: userName
        then: {true: Passkey, false: Name and password}
      Passkey:
        type: WebAuthnAuthenticationNode
        userVerificationRequirement: REQUIRED # a key that is left in a machine is not enough
        isRecoveryCodeAllowed: true
        then: {success: success, recoveryCode: Recovery code, else: Has a password}
      Has a password:
        type: AttributePresentDecisionNode
        presentAttribute: password
        then: {true: Password, false: Has a provider}
      Has a provider: # which may let anybody in who sits at this browser: so only for who has no other way
        type: SelectIdPNode
        offerOnlyExisting: true
        identityAttribute: userName
        then: {socialAuthentication: Ask it, localAuthentication: Password}
      Ask it:
        type: SocialProviderHandlerNodeV2
        then: {ACCOUNT_EXISTS: App, else: failure}
      Recovery code:
        type: RecoveryCodeCollectorDecisionNode
        recoveryCodeType: WEB_AUTHN
        then: {true: success, false: Password}
      Password:
        type: PageNode
        pageHeader:
          en: Is it you?
          de: Sind Sie es?
          fr: Est-ce bien vous ?
          es: ¿Es usted?
          ar: هل هذا أنت؟
        pageDescription:
          en: Enter your password to go on.
          de: Geben Sie Ihr Passwort ein, um weiterzugehen.
          fr: Saisissez votre mot de passe pour continuer.
          es: Escriba su contraseña para continuar.
          ar: أدخل كلمة المرور للمتابعة.
        nodes: [PasswordCollectorNode]
        then: Check
      Check:
        type: IdentityStoreDecisionNode
        then: {TRUE: App, else: Once more}
      App:
        type: InnerTreeEvaluatorNode
        tree: AppCode
        then: {true: success, false: failure}
      Once more:
        type: RetryLimitDecisionNode
        incrementUserAttributeOnFailure: false
        then: {Retry: Password, Reject: Too often}
      Name and password:
        type: InnerTreeEvaluatorNode
        tree: NameAndPassword
        then: {true: App, false: failure}
      Too often:
        type: SetFailureDetailsNode
        failureMessage:
          en: That did not match too many times. Please start again.
          de: Das stimmte zu oft nicht überein. Bitte beginnen Sie neu.
          fr: Cela n’a pas correspondu trop de fois. Veuillez recommencer.
          es: No ha coincidido demasiadas veces. Empiece de nuevo.
          ar: لم تتطابق البيانات مرات كثيرة. ابدأ من جديد من فضلك.
        then: failure
