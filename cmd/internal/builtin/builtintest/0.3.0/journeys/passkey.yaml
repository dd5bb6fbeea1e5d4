# Sign in by a passkey, without a name. Who is signed in can add one
journeys:
  Passkey:
    description: A passkey says who signs in. Who has none uses the password.
    loginLink:
      en: Sign in with a passkey
      de: Mit einem Passkey anmelden
      fr: Se connecter avec une clé d’accès
      es: Iniciar sesión con una llave de acceso
      ar: تسجيل الدخول بمفتاح مرور
    nodes:
      Use a passkey:
        type: WebAuthnAuthenticationNode
        requiresResidentKey: true # it has the name
        userVerificationRequirement: REQUIRED
        then: {success: success, else: Name and password}
      Name and password:
        type: InnerTreeEvaluatorNode
        tree: NameAndPassword
        then: {true: App, false: failure}
      App:
        type: InnerTreeEvaluatorNode
        tree: AppCode
        then: {true: success, false: failure}

  AddPasskey:
    description: Who is signed in adds a passkey, and gets recovery codes.
    mustRun: true
    accountLink:
      en: Add a passkey
      de: Passkey hinzufügen
      fr: Ajouter une clé d’accès
      es: Añadir una llave de acceso
      ar: إضافة مفتاح مرور
    nodes:
      Is it you:
        type: InnerTreeEvaluatorNode
        tree: ConfirmIdentity
        then: {true: Make a passkey, false: failure}
      Make a passkey:
        type: WebAuthnRegistrationNode
        relyingPartyName: '&{am.server.fqdn|Account}'
        requiresResidentKey: true
        userVerificationRequirement: REQUIRED
        excludeCredentials: true
        then: {success: Recovery codes, else: No passkey}
      Recovery codes:
        type: RecoveryCodeDisplayNode
        then: success
      No passkey:
        type: SetFailureDetailsNode
        failureMessage:
          en: No passkey was added. You can try again, or use another device.
          de: Es wurde kein Passkey hinzugefügt. Versuchen Sie es noch einmal, oder nehmen Sie ein anderes Gerät.
          fr: Aucune clé d’accès n’a été ajoutée. Réessayez ou utilisez un autre appareil.
          es: No se ha añadido ninguna llave de acceso. Inténtelo de nuevo o use otro dispositivo.
          ar: لم يُضَف أي مفتاح مرور. حاول مرة أخرى أو استخدم جهازًا آخر.
        then: failure
