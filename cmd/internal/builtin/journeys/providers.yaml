# Sign in through an identity provider, such as Google. Signed-in users can link an account
journeys:
  Provider:
    description: Authenticates the user through an identity provider. The first time, the user signs in to the account with the same email address to link it.
    loginLink:
      en: Sign in with {{provider}}
      de: Mit {{provider}} anmelden
      fr: Se connecter avec {{provider}}
      es: Iniciar sesión con {{provider}}
      ar: تسجيل الدخول باستخدام {{provider}}
    nodes:
      Which:
        type: InnerTreeEvaluatorNode
        tree: WhichProvider
        then: {true: Ask it, false: failure}
      Ask it:
        type: SocialProviderHandlerNodeV2
        then: {ACCOUNT_EXISTS: App, NO_ACCOUNT: Find by address, SOCIAL_AUTH_INTERRUPTED: failure}
      App:
        type: InnerTreeEvaluatorNode
        tree: AppCode
        then: {true: success, false: failure}
      Find by address:
        type: IdentifyExistingUserNode
        identityAttribute: mail
        then: {true: Shall we link, false: Nobody}
      Shall we link: # otherwise users may enter their identity provider's password on the next page
        type: MessageNode
        message:
          en: An account on this site already has your email address. Sign in to that account once to link the two accounts.
          de: Ein Konto hier hat Ihre E-Mail-Adresse. Melden Sie sich einmal bei diesem Konto an, dann sind beide verknüpft.
          fr: Un compte de ce site a déjà votre adresse e-mail. Connectez-vous une fois à ce compte, et les deux seront liés.
          es: Una cuenta de este sitio ya tiene su correo. Inicie sesión una vez en esa cuenta y las dos quedarán vinculadas.
          ar: يوجد هنا حساب يحمل بريدك الإلكتروني. سجِّل الدخول إليه مرة واحدة ليُربط الحسابان.
        messageYes: {en: Link them, de: Verknüpfen, fr: Les lier, es: Vincularlas, ar: اربطهما}
        messageNo: {en: Cancel, de: Abbrechen, fr: Annuler, es: Cancelar, ar: إلغاء}
        then: {true: Is it you, false: Nobody}
      Nobody:
        type: SetFailureDetailsNode
        failureMessage:
          en: That account is not linked to an account on this site. Sign in another way, then link it on your account page.
          de: Mit diesem Konto ist hier keines verknüpft. Melden Sie sich anders an, und verknüpfen Sie es dann in Ihrem Konto.
          fr: Ce compte n’est lié à aucun compte de ce site. Connectez-vous autrement, puis liez-le dans votre compte.
          es: Esa cuenta no está vinculada a ninguna cuenta de este sitio. Inicie sesión de otra forma y vincúlela después en su cuenta.
          ar: لا يوجد هنا حساب مرتبط بذلك الحساب. سجِّل الدخول بطريقة أخرى، ثم اربطه من حسابك.
        then: failure
      Is it you: # an email address is not proof enough: identity providers reassign addresses
        type: InnerTreeEvaluatorNode
        tree: ConfirmIdentity
        then: {true: Link, false: failure}
      Link: &link
        type: PatchObjectNode
        ignoredFields: [userName, password, mail, givenName, sn, telephoneNumber, postalAddress, city, stateProvince, postalCode, country]
        then: {PATCHED: success, FAILURE: Not linked}
      Not linked: &notLinked
        type: SetFailureDetailsNode
        failureMessage:
          en: The accounts could not be linked. Contact your administrator.
          de: Die Konten konnten nicht verknüpft werden. Fragen Sie Ihren Administrator.
          fr: Les comptes n’ont pas pu être liés. Adressez-vous à votre administrateur.
          es: No se han podido vincular las cuentas. Consulte a su administrador.
          ar: تعذّر ربط الحسابين. اسأل المسؤول.
        then: failure

  AddProvider:
    description: Lets a signed-in user link an account at an identity provider.
    mustRun: true
    accountLink:
      en: Link your account at {{provider}}
      de: Konto bei {{provider}} verknüpfen
      fr: Lier votre compte {{provider}}
      es: Vincular su cuenta de {{provider}}
      ar: ربط حسابك لدى {{provider}}
    nodes:
      Is it you:
        type: InnerTreeEvaluatorNode
        tree: ConfirmIdentity
        then: {true: Which, false: failure}
      Which:
        type: InnerTreeEvaluatorNode
        tree: WhichProvider
        then: {true: Ask it, false: failure}
      Ask it:
        type: SocialProviderHandlerNodeV2
        then: {ACCOUNT_EXISTS: success, NO_ACCOUNT: Link, SOCIAL_AUTH_INTERRUPTED: failure}
      Link: *link
      Not linked: *notLinked
