# Sign in with a password, and approve that on a phone, by a gateway. Who is signed in can add one
journeys:
  Push:
    description: Name and password, then a number to choose on the phone. Who has none sets one up.
    nodes:
      Name and password:
        type: InnerTreeEvaluatorNode
        tree: NameAndPassword
        then: {true: Has a phone, false: failure}
      Has a phone:
        type: AttributePresentDecisionNode
        presentAttribute: pushDeviceProfiles
        then: {true: Phone, false: App}
      Phone:
        type: InnerTreeEvaluatorNode
        tree: PhoneApproval
        then: {true: success, false: failure}
      App: # else who knows the password of somebody with an app adds a phone
        type: InnerTreeEvaluatorNode
        tree: AppCode
        then: {true: Scan, false: failure}
      Scan: &scan
        type: PushRegistrationNode
        issuer: '&{am.server.fqdn|Account}'
        timeout: 120
        scanQRCodeMessage:
          en: Scan this code with your authenticator app.
          de: Scannen Sie diesen Code mit Ihrer Authenticator-App.
          fr: Scannez ce code avec votre application d’authentification.
          es: Escanee este código con su aplicación de autenticación.
          ar: امسح هذا الرمز بتطبيق المصادقة.
        then: {successOutcome: Recovery codes, else: failure}
      Recovery codes: &codes
        type: RecoveryCodeDisplayNode
        then: success

  AddPhone:
    description: Who is signed in adds a phone, and gets recovery codes.
    mustRun: true
    accountLink:
      en: Approve sign-ins on your phone
      de: Anmeldungen am Telefon bestätigen
      fr: Approuver les connexions sur votre téléphone
      es: Aprobar los inicios de sesión en su teléfono
      ar: الموافقة على تسجيل الدخول من هاتفك
    nodes:
      Is it you:
        type: InnerTreeEvaluatorNode
        tree: ConfirmIdentity
        then: {true: Has a phone, false: failure}
      Has a phone:
        type: AttributePresentDecisionNode
        presentAttribute: pushDeviceProfiles
        then: {true: One is enough, false: Scan}
      One is enough:
        type: SetFailureDetailsNode
        failureMessage:
          en: Your account has a phone already. To use another, remove that one first.
          de: Ihr Konto hat schon ein Telefon. Entfernen Sie es zuerst, um ein anderes zu verwenden.
          fr: Votre compte a déjà un téléphone. Pour en utiliser un autre, retirez d’abord celui-ci.
          es: Su cuenta ya tiene un teléfono. Para usar otro, quite antes ese.
          ar: لحسابك هاتف بالفعل. لاستخدام هاتف آخر أزِل ذلك الهاتف أولًا.
        then: failure
      Scan: *scan
      Recovery codes: *codes
