# Sign in with a password, with the option to stay signed in on this device
journeys:
  RememberMe:
    description: Asks for the user name and password, and can remember the browser for up to 30 days.
    nodes:
      Is it remembered:
        type: PersistentCookieDecisionNode
        idleTimeout: &week 168 # hours
        then: {true: success, false: Name and password}
      Name and password:
        type: InnerTreeEvaluatorNode
        tree: NameAndPassword
        then: {true: App, false: failure}
      App:
        type: InnerTreeEvaluatorNode
        tree: AppCode
        then: {true: Ask, false: failure}
      Ask:
        type: MessageNode
        message:
          en: Stay signed in on this device? Choose No on a shared device.
          de: Auf diesem Gerät angemeldet bleiben? Wählen Sie Nein, wenn andere es benutzen.
          fr: Rester connecté sur cet appareil ? Répondez non si d’autres l’utilisent.
          es: ¿Mantener la sesión iniciada en este dispositivo? Diga que no si otros lo usan.
          ar: هل تبقى مسجَّل الدخول على هذا الجهاز؟ اختر «لا» إن كان آخرون يستخدمونه.
        messageYes: {en: "Yes", de: Ja, fr: Oui, es: Sí, ar: نعم}
        messageNo: {en: "No", de: Nein, fr: Non, es: "No", ar: لا}
        then: {true: Remember, false: success}
      Remember:
        type: SetPersistentCookieNode
        idleTimeout: *week
        maxLife: 720
        then: success
