# Sign in with a passkey, without a user name. Signed-in users can add a passkey
journeys:
  Passkey:
    description: Identifies the user by a passkey. Users without a passkey enter their password.
    loginLink:
      en: Sign in with a passkey
      de: Mit einem Passkey anmelden
      fr: Se connecter avec une clé d’accès
      es: Iniciar sesión con una llave de acceso
      ar: تسجيل الدخول بمفتاح مرور
    nodes:
      Use a passkey:
        type: WebAuthnAuthenticationNode
        requiresResidentKey: true # the passkey stores the user name
        userVerificationRequirement: REQUIRED
        then: {success: success, else: Name and password}
      Name and password:
        type: PageNode
        pageHeader:
          en: Sign in
          de: Anmelden
          fr: Se connecter
          es: Iniciar sesión
          ar: تسجيل الدخول
        pageDescription:
          en: If you do not have your passkey, enter your password. If you have none, set one with “Forgot your password?”. You can then use a recovery code.
          de: Wenn Sie Ihren Passkey nicht haben, geben Sie Ihr Passwort ein. Wenn Sie keines haben, legen Sie über „Passwort vergessen?“ eines fest. Danach können Sie einen Wiederherstellungscode verwenden.
          fr: Si vous n’avez pas votre clé d’accès, saisissez votre mot de passe. Si vous n’en avez pas, créez-en un avec « Mot de passe oublié ? ». Vous pourrez ensuite utiliser un code de récupération.
          es: Si no tiene su llave de acceso, escriba su contraseña. Si no tiene ninguna, cree una con «¿Olvidó su contraseña?». Después podrá usar un código de recuperación.
          ar: إن لم يكن معك مفتاح المرور فأدخل كلمة المرور. وإن لم تكن لديك كلمة مرور فأنشئها عبر «هل نسيت كلمة المرور؟». يمكنك بعد ذلك استخدام رمز استرداد.
        nodes: [UsernameCollectorNode, PasswordCollectorNode]
        then: Find by address
      Find by address:
        type: IdentifyExistingUserNode
        identityAttribute: mail
        then: {else: Check}
      Check:
        type: IdentityStoreDecisionNode
        then: {TRUE: App, else: Try again}
      Try again:
        type: RetryLimitDecisionNode
        incrementUserAttributeOnFailure: false
        then: {Retry: Name and password, Reject: Too often}
      Too often:
        type: SetFailureDetailsNode
        failureMessage:
          en: Too many failed attempts. Please start again.
          de: Zu viele Fehlversuche. Bitte beginnen Sie neu.
          fr: Trop de tentatives infructueuses. Veuillez recommencer.
          es: Demasiados intentos fallidos. Empiece de nuevo.
          ar: محاولات فاشلة كثيرة. ابدأ من جديد من فضلك.
        then: failure
      App:
        type: InnerTreeEvaluatorNode
        tree: AppCode
        then: {true: success, false: failure}

  AddPasskey:
    description: Lets a signed-in user add a passkey, and shows recovery codes.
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
