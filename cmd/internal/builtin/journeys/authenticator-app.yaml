# Sign in with a password and a TOTP code. Signed-in users can add an authenticator app
journeys:
  AuthenticatorApp:
    description: Asks for the user name and password, then for a TOTP code. Users without an authenticator app enroll one.
    nodes:
      Name and password:
        type: InnerTreeEvaluatorNode
        tree: NameAndPassword
        then: {true: Has an app, false: failure}
      Has an app:
        type: AttributePresentDecisionNode
        presentAttribute: oathDeviceProfiles
        then: {true: Code, false: Phone}
      Code:
        type: InnerTreeEvaluatorNode
        tree: AppCode
        then: {true: success, false: failure}
      Phone: # otherwise the password alone could add an app to an account that has a phone
        type: InnerTreeEvaluatorNode
        tree: PhoneApproval
        then: {true: New app, false: failure}
      New app:
        type: InnerTreeEvaluatorNode
        tree: NewApp
        then: {true: success, false: failure}

  AddAuthenticatorApp:
    description: Lets a signed-in user add an authenticator app, and shows recovery codes.
    mustRun: true
    accountLink:
      en: Add an authenticator app
      de: Authenticator-App hinzufügen
      fr: Ajouter une application d’authentification
      es: Añadir una aplicación de autenticación
      ar: إضافة تطبيق مصادقة
    nodes:
      Is it you:
        type: InnerTreeEvaluatorNode
        tree: ConfirmIdentity
        then: {true: New app, false: failure}
      New app:
        type: InnerTreeEvaluatorNode
        tree: NewApp
        then: {true: success, false: failure}

  NewApp:
    description: Shows a QR code, and stores the authenticator app after the user enters a valid TOTP code.
    innerTreeOnly: true
    nodes:
      Scan:
        type: OathRegistrationNode
        issuer: '&{am.server.fqdn|Account}'
        postponeDeviceProfileStorage: true
        scanQRCodeMessage:
          en: Scan this code with your authenticator app.
          de: Scannen Sie diesen Code mit Ihrer Authenticator-App.
          fr: Scannez ce code avec votre application d’authentification.
          es: Escanee este código con su aplicación de autenticación.
          ar: امسح هذا الرمز بتطبيق المصادقة.
        then: {successOutcome: Try it, failureOutcome: Not added}
      Try it:
        type: OathTokenVerifierNode
        then: {successOutcome: Keep it, else: Once more}
      Once more:
        type: RetryLimitDecisionNode
        incrementUserAttributeOnFailure: false
        then: {Retry: Try it, Reject: Not added}
      Keep it:
        type: OathDeviceStorageNode
        then: {successOutcome: Recovery codes, failureOutcome: Not added}
      Recovery codes:
        type: RecoveryCodeDisplayNode
        then: success
      Not added:
        type: SetFailureDetailsNode
        failureMessage:
          en: The app was not added. Please start again.
          de: Die App wurde nicht hinzugefügt. Bitte beginnen Sie neu.
          fr: L’application n’a pas été ajoutée. Veuillez recommencer.
          es: No se ha añadido la aplicación. Empiece de nuevo.
          ar: لم يُضَف التطبيق. ابدأ من جديد من فضلك.
        then: failure
