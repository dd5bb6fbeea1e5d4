# Create an account through an identity provider. Open to anyone with a verified email address
journeys:
  ProviderRegistration:
    description: Creates an account without a password. The user name is the email address that the identity provider has verified.
    loginLink:
      en: Create an account with {{provider}}
      de: Konto mit {{provider}} anlegen
      fr: Créer un compte avec {{provider}}
      es: Crear una cuenta con {{provider}}
      ar: إنشاء حساب باستخدام {{provider}}
    nodes:
      Which:
        type: InnerTreeEvaluatorNode
        tree: WhichProvider
        then: {true: Ask it, false: failure}
      Ask it:
        type: SocialProviderHandlerNodeV2
        then: {ACCOUNT_EXISTS: App, NO_ACCOUNT: What has it told, SOCIAL_AUTH_INTERRUPTED: failure}
      App:
        type: InnerTreeEvaluatorNode
        tree: AppCode
        then: {true: success, false: failure}
      What has it told:
        type: ScriptedDecisionNode
        script: |
          var told = nodeState.getObject("objectAttributes");
          action.goTo(!told.mail ? "no address" : told.givenName && told.sn ? "all" : "no name");
        outcomes: [all, no name, no address]
        then: {all: Find by address, no name: Who are you, no address: No address}
      Who are you:
        type: PageNode
        pageHeader:
          en: Create an account
          de: Konto anlegen
          fr: Créer un compte
          es: Crear una cuenta
          ar: إنشاء حساب
        nodes:
          - type: AttributeCollectorNode
            attributesToCollect: [givenName, sn]
            required: true
        then: Find by address
      Find by address:
        type: IdentifyExistingUserNode
        identityAttribute: mail
        then: {true: Not created, false: Create}
      Create:
        type: CreateObjectNode
        then: {CREATED: success, FAILURE: Not created}
      No address:
        type: SetFailureDetailsNode
        failureMessage:
          en: The other service did not provide a verified email address. Create your account another way.
          de: Der andere Dienst hat keine E-Mail-Adresse von Ihnen bestätigt. Legen Sie Ihr Konto anders an.
          fr: L’autre service n’a confirmé aucune de vos adresses e-mail. Créez votre compte autrement.
          es: El otro servicio no ha confirmado ningún correo suyo. Cree su cuenta de otra forma.
          ar: لم تؤكد الخدمة الأخرى أي بريد إلكتروني لك. أنشئ حسابك بطريقة أخرى.
        then: failure
      Not created:
        type: SetFailureDetailsNode
        failureMessage:
          en: Your account could not be created. If you already have an account, sign in.
          de: Ihr Konto konnte nicht angelegt werden. Wenn Sie schon eines haben, melden Sie sich an.
          fr: Votre compte n’a pas pu être créé. Si vous en avez déjà un, connectez-vous.
          es: No se pudo crear su cuenta. Si ya tiene una, inicie sesión.
          ar: تعذّر إنشاء حسابك. إن كان لديك حساب فسجِّل الدخول.
        then: failure
