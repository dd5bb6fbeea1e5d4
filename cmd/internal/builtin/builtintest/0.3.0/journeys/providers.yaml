# Sign in to an account at an identity provider, such as Google. Who is signed in can link one
journeys:
  Provider:
    description: An identity provider says who signs in. The first time, the account of that address is asked for, and linked.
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
      Shall we link: # else people take the next page for the provider's, and give its password
        type: MessageNode
        message:
          en: An account here has your email address. Sign in to that account once, and the two are linked.
          de: Ein Konto hier hat Ihre E-Mail-Adresse. Melden Sie sich einmal bei diesem Konto an, dann sind beide verknüpft.
          fr: Un compte d’ici a votre adresse e-mail. Connectez-vous une fois à ce compte, et les deux seront liés.
          es: Una cuenta de aquí tiene su correo. Inicie sesión una vez en esa cuenta y las dos quedarán vinculadas.
          ar: يوجد هنا حساب يحمل بريدك الإلكتروني. سجِّل الدخول إليه مرة واحدة ليُربط الحسابان.
        messageYes: {en: Link them, de: Verknüpfen, fr: Les lier, es: Vincularlas, ar: اربطهما}
        messageNo: {en: Cancel, de: Abbrechen, fr: Annuler, es: Cancelar, ar: إلغاء}
        then: {true: Is it you, false: Nobody}
      Nobody:
        type: SetFailureDetailsNode
        failureMessage:
          en: No account here is linked to that one. Sign in another way, then link it in your account.
          de: Mit diesem Konto ist hier keines verknüpft. Melden Sie sich anders an, und verknüpfen Sie es dann in Ihrem Konto.
          fr: Aucun compte d’ici n’est lié à celui-là. Connectez-vous autrement, puis liez-le dans votre compte.
          es: Ninguna cuenta de aquí está vinculada a esa. Inicie sesión de otra forma y vincúlela después en su cuenta.
          ar: لا يوجد هنا حساب مرتبط بذلك الحساب. سجِّل الدخول بطريقة أخرى، ثم اربطه من حسابك.
        then: failure
      Is it you: # an address alone opens no account: providers hand them out again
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
          en: The accounts could not be linked. Ask your administrator.
          de: Die Konten konnten nicht verknüpft werden. Fragen Sie Ihren Administrator.
          fr: Les comptes n’ont pas pu être liés. Adressez-vous à votre administrateur.
          es: No se han podido vincular las cuentas. Consulte a su administrador.
          ar: تعذّر ربط الحسابين. اسأل المسؤول.
        then: failure

  AddProvider:
    description: Who is signed in links an account at an identity provider.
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
