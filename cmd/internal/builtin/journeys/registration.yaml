# Create an account (self-registration). The user name is the email address, verified by a link
journeys:
  Registration:
    description: Creates an account. The user name is the email address, which the user first verifies by opening a link.
    loginLink: &create
      en: Create an account
      de: Konto anlegen
      fr: Créer un compte
      es: Crear una cuenta
      ar: إنشاء حساب
    nodes:
      Who are you:
        type: PageNode
        pageHeader: *create
        nodes:
          - type: AttributeCollectorNode
            attributesToCollect: [givenName, sn, mail]
            required: true
            validateInputs: true
        then: Time for the email
      Time for the email:
        type: UpdateJourneyTimeoutNode
        operation: MODIFY
        value: 60
        then: Address as name
      Address as name:
        type: ScriptedDecisionNode
        script: |
          var mail = nodeState.get("objectAttributes").mail;
          nodeState.mergeShared({username: mail, objectAttributes: {userName: mail}});
          action.goTo("outcome");
        outcomes: [outcome]
        then: Find by address
      Find by address:
        type: IdentifyExistingUserNode
        identityAttribute: mail
        then: {true: Tell the owner, false: Find by name}
      Find by name:
        type: IdentifyExistingUserNode
        identityAttribute: userName
        then: {true: Tell the owner, false: Send a link}

      # Both nodes show the same page. Only the email reveals whether the account exists.
      Tell the owner:
        type: EmailSuspendNode
        emailTemplateName: alreadyRegistered
        suspendDuration: 60
        emailSuspendMessage: &sent
          en: We have sent you a link by email. Open it to continue.
          de: Wir haben Ihnen einen Link geschickt. Öffnen Sie ihn, um fortzufahren.
          fr: Nous vous avons envoyé un lien. Ouvrez-le pour continuer.
          es: Le hemos enviado un enlace. Ábralo para continuar.
          ar: أرسلنا إليك رابطًا. افتحه للمتابعة.
        then: Sign in
      Sign in:
        type: InnerTreeEvaluatorNode
        tree: ConfirmIdentity
        then: {true: success, false: failure}
      Send a link:
        type: EmailSuspendNode
        emailTemplateName: registration
        suspendDuration: 60
        emailSuspendMessage: *sent
        then: Password
      Password:
        type: PageNode
        pageHeader:
          en: Choose a password
          de: Wählen Sie ein Passwort
          fr: Choisissez un mot de passe
          es: Elija una contraseña
          ar: اختر كلمة مرور
        nodes: [{type: ValidatedPasswordNode, validateInput: true}]
        then: Create
      Create:
        type: CreateObjectNode
        then: {CREATED: success, FAILURE: Not created}
      Not created:
        type: SetFailureDetailsNode
        failureMessage:
          en: Your account could not be created. If you already have an account, sign in.
          de: Ihr Konto konnte nicht angelegt werden. Wenn Sie schon eines haben, melden Sie sich an.
          fr: Votre compte n’a pas pu être créé. Si vous en avez déjà un, connectez-vous.
          es: No se pudo crear su cuenta. Si ya tiene una, inicie sesión.
          ar: تعذّر إنشاء حسابك. إن كان لديك حساب فسجِّل الدخول.
        then: failure
emailTemplates:
  registration:
    mimeType: text/plain
    branded: true
    button:
      en: Confirm email address
      de: E-Mail-Adresse bestätigen
      fr: Confirmer l’adresse e-mail
      es: Confirmar el correo electrónico
      ar: تأكيد البريد الإلكتروني
    subject:
      en: Confirm your email address
      de: Bestätigen Sie Ihre E-Mail-Adresse
      fr: Confirmez votre adresse e-mail
      es: Confirme su correo electrónico
      ar: أكِّد بريدك الإلكتروني
    message:
      en: |
        We received a request to create an account with this email address at {{object.site}}.

        Open this link to continue. The link works only once:
        {{object.resumeURI}}

        If you did not make this request, you can ignore this email. No account will be created.
      de: |
        Jemand hat begonnen, mit dieser Adresse ein Konto bei {{object.site}} anzulegen.

        Waren Sie das, dann öffnen Sie diesen Link, um fortzufahren. Er gilt einmal:
        {{object.resumeURI}}

        Wenn nicht, dann tun Sie nichts. Es wird kein Konto angelegt.
      fr: |
        Quelqu’un a commencé à créer un compte avec cette adresse sur {{object.site}}.

        Si c’était vous, ouvrez ce lien pour continuer. Il ne sert qu’une fois :
        {{object.resumeURI}}

        Sinon, ne faites rien. Aucun compte ne sera créé.
      es: |
        Alguien ha empezado a crear una cuenta con esta dirección en {{object.site}}.

        Si fue usted, abra este enlace para continuar. Sirve una sola vez:
        {{object.resumeURI}}

        Si no, no haga nada. No se creará ninguna cuenta.
      ar: |
        بدأ أحدهم إنشاء حساب بهذا العنوان في {{object.site}}.

        إن كنت أنت، فافتح هذا الرابط للمتابعة. يعمل الرابط مرة واحدة:
        {{object.resumeURI}}

        وإلا فلا تفعل شيئًا. لن يُنشأ أي حساب.
  alreadyRegistered:
    mimeType: text/plain
    branded: true
    button:
      en: Sign in
      de: Anmelden
      fr: Se connecter
      es: Iniciar sesión
      ar: تسجيل الدخول
    subject:
      en: You already have an account
      de: Sie haben schon ein Konto
      fr: Vous avez déjà un compte
      es: Ya tiene una cuenta
      ar: لديك حساب بالفعل
    message:
      en: |
        We received a request to create an account with this email address at {{object.site}}, but you already have one.

        Open this link to sign in. The link works only once:
        {{object.resumeURI}}

        If you did not make this request, you can ignore this email. Your account will not change.
      de: |
        Jemand hat begonnen, mit dieser Adresse ein Konto bei {{object.site}} anzulegen. Es gibt schon eines.

        Waren Sie das, dann öffnen Sie diesen Link, um sich anzumelden. Er gilt einmal:
        {{object.resumeURI}}

        Wenn nicht, dann tun Sie nichts. Ihr Konto bleibt, wie es ist.
      fr: |
        Quelqu’un a commencé à créer un compte avec cette adresse sur {{object.site}}. Il en existe déjà un.

        Si c’était vous, ouvrez ce lien pour vous connecter. Il ne sert qu’une fois :
        {{object.resumeURI}}

        Sinon, ne faites rien. Votre compte reste le même.
      es: |
        Alguien ha empezado a crear una cuenta con esta dirección en {{object.site}}. Ya existe una.

        Si fue usted, abra este enlace para iniciar sesión. Sirve una sola vez:
        {{object.resumeURI}}

        Si no, no haga nada. Su cuenta no cambia.
      ar: |
        بدأ أحدهم إنشاء حساب بهذا العنوان في {{object.site}}، ويوجد حساب به بالفعل.

        إن كنت أنت، فافتح هذا الرابط لتسجيل الدخول. يعمل الرابط مرة واحدة:
        {{object.resumeURI}}

        وإلا فلا تفعل شيئًا. يبقى حسابك كما هو.
