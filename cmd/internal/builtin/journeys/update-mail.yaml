# Change the signed-in user's email address. The new address is verified by a link first
journeys:
  UpdateMail:
    description: Lets a signed-in user change the email address. The new address is stored after the user opens a link sent to it.
    mustRun: true
    accountLink:
      en: Change your email address
      de: E-Mail-Adresse ändern
      fr: Modifier votre adresse e-mail
      es: Cambiar su correo electrónico
      ar: تغيير بريدك الإلكتروني
    nodes:
      Is it you:
        type: InnerTreeEvaluatorNode
        tree: ConfirmIdentity
        then: {true: New address, false: failure}
      New address:
        type: PageNode
        pageHeader:
          en: Your new email address
          de: Ihre neue E-Mail-Adresse
          fr: Votre nouvelle adresse e-mail
          es: Su nuevo correo electrónico
          ar: بريدك الإلكتروني الجديد
        nodes: [{type: AttributeCollectorNode, attributesToCollect: [mail], required: true, validateInputs: true}]
        then: Time for the email
      Time for the email:
        type: UpdateJourneyTimeoutNode
        operation: MODIFY
        value: 60
        then: Send a link
      Send a link:
        type: EmailSuspendNode
        emailTemplateName: confirmAddress
        suspendDuration: 60
        emailSuspendMessage:
          en: We have sent a link to your new address. Open the link to confirm the change.
          de: Wir haben einen Link an Ihre neue Adresse geschickt. Öffnen Sie ihn, dann gilt sie.
          fr: Nous avons envoyé un lien à votre nouvelle adresse. Ouvrez-le pour qu’elle soit prise en compte.
          es: Hemos enviado un enlace a su nueva dirección. Ábralo para que sea válida.
          ar: أرسلنا رابطًا إلى عنوانك الجديد. افتحه ليصبح معتمدًا.
        then: Same browser
      Same browser: # a mistyped address must not give its owner access to the account
        type: ScriptedDecisionNode
        script: |
          var user = typeof existingSession === "undefined" ? null : existingSession.get("UserToken");
          action.goTo(user === nodeState.get("username") ? "true" : "false");
        outcomes: ["true", "false"]
        then: {true: Store it, false: Still you}
      Still you:
        type: InnerTreeEvaluatorNode
        tree: ConfirmIdentity
        then: {true: Store it, false: failure}
      Store it:
        type: PatchObjectNode
        then: {PATCHED: success, FAILURE: Not stored}
      Not stored:
        type: SetFailureDetailsNode
        failureMessage:
          en: Your new email address could not be saved. Your old address is still in use.
          de: Ihre neue Adresse konnte nicht gespeichert werden. Die alte gilt weiter.
          fr: Votre nouvelle adresse n’a pas pu être enregistrée. L’ancienne reste valable.
          es: No se pudo guardar su nueva dirección. La anterior sigue siendo válida.
          ar: تعذّر حفظ عنوانك الجديد. ما زال القديم صالحًا.
        then: failure
emailTemplates:
  confirmAddress:
    mimeType: text/plain
    branded: true
    button:
      en: Confirm email address
      de: E-Mail-Adresse bestätigen
      fr: Confirmer l’adresse e-mail
      es: Confirmar el correo electrónico
      ar: تأكيد البريد الإلكتروني
    subject:
      en: Confirm your new email address
      de: Bestätigen Sie Ihre neue E-Mail-Adresse
      fr: Confirmez votre nouvelle adresse e-mail
      es: Confirme su nuevo correo electrónico
      ar: أكِّد بريدك الإلكتروني الجديد
    message:
      en: |
        We received a request to use this email address for an account at {{object.site}}.

        If you made this request, open this link to confirm. The link works only once:
        {{object.resumeURI}}

        If you did not, you can ignore this email. The address will not be used.
      de: |
        Jemand möchte diese Adresse für ein Konto bei {{object.site}} verwenden.

        Waren Sie das, dann öffnen Sie diesen Link. Er gilt einmal:
        {{object.resumeURI}}

        Wenn nicht, dann tun Sie nichts. Die Adresse wird nicht verwendet.
      fr: |
        Quelqu’un souhaite utiliser cette adresse pour un compte sur {{object.site}}.

        Si c’était vous, ouvrez ce lien. Il ne sert qu’une fois :
        {{object.resumeURI}}

        Sinon, ne faites rien. L’adresse ne sera pas utilisée.
      es: |
        Alguien quiere usar esta dirección para una cuenta en {{object.site}}.

        Si fue usted, abra este enlace. Sirve una sola vez:
        {{object.resumeURI}}

        Si no, no haga nada. La dirección no se usará.
      ar: |
        يريد أحدهم استخدام هذا العنوان لحساب في {{object.site}}.

        إن كنت أنت، فافتح هذا الرابط. يعمل مرة واحدة:
        {{object.resumeURI}}

        وإلا فلا تفعل شيئًا. لن يُستخدم العنوان.
