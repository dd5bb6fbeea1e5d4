# Sign in with a password, and approve that on a phone. It needs a gateway
journeys:
  Push:
    description: Name and password, then a number to choose on the phone. Who has none sets one up.
    nodes:
      Name and password:
        type: InnerTreeEvaluatorNode
        tree: NameAndPassword
        then: {true: Ask the phone, false: failure}
      Ask the phone:
        type: PushAuthenticationSenderNode
        pushType: CHALLENGE # who is tired of being asked cannot just say yes
        mandatory: true
        contextInfo: true
        userMessage:
          en: Is it you who signs in as {{user}} at {{issuer}}?
          de: Melden Sie sich gerade als {{user}} bei {{issuer}} an?
          fr: Est-ce vous qui vous connectez en tant que {{user}} sur {{issuer}} ?
          es: ¿Está iniciando sesión como {{user}} en {{issuer}}?
          ar: هل أنت من يسجِّل الدخول باسم {{user}} في {{issuer}}؟
        captureFailure: true
        then: {SENT: Wait, NOT_REGISTERED: App, FAILURE: Recovery code}
      Wait:
        type: PushWaitNode
        secondsToWait: 2
        exitMessage:
          en: Use a recovery code
          de: Wiederherstellungscode verwenden
          fr: Utiliser un code de récupération
          es: Usar un código de recuperación
          ar: استخدام رمز استرداد
        then: {DONE: Has it answered, EXITED: Recovery code}
      Has it answered:
        type: PushResultVerifierNode
        then: {TRUE: success, WAITING: Wait, else: failure}
      Recovery code:
        type: RecoveryCodeCollectorDecisionNode
        recoveryCodeType: PUSH
        then: {true: success, false: failure}
      App: # else who knows the password of somebody with an app adds a phone
        type: InnerTreeEvaluatorNode
        tree: AppCode
        then: {true: Scan, false: failure}
      Scan:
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
      Recovery codes:
        type: RecoveryCodeDisplayNode
        then: success
