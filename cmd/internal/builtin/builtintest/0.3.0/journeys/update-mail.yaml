# Change the email address of who is signed in. The new one counts once a link has proven it
journeys:
  UpdateMail:
    description: Who is signed in gives a new email address. It is stored once a link there was opened.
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
        then: Send a link
      Send a link:
        type: EmailSuspendNode
        emailTemplateName: confirmAddress
        emailSuspendMessage:
          en: We have sent a link to your new address. Open it, and the address is yours.
          de: Wir haben einen Link an Ihre neue Adresse geschickt. Öffnen Sie ihn, dann gilt sie.
          fr: Nous avons envoyé un lien à votre nouvelle adresse. Ouvrez-le pour qu’elle soit prise en compte.
          es: Hemos enviado un enlace a su nueva dirección. Ábralo para que sea válida.
          ar: أرسلنا رابطًا إلى عنوانك الجديد. افتحه ليصبح معتمدًا.
        then: Same browser
      Same browser: # else the address may be a stranger's, who must not get into the account
        type: ScriptedDecisionNode
        script: |
          var user = typeof existingSession === "undefined" ? null : existingSession.get("UserToken");
          action.goTo(user === nodeState.get("username") ? "true" : "false");
        outcomes: ["true", "false"]
        then: {true: Tell the old address, false: Still you}
      Still you:
        type: InnerTreeEvaluatorNode
        tree: ConfirmIdentity
        then: {true: Tell the old address, false: failure}
      Tell the old address:
        type: EmailTemplateNode
        emailTemplateName: addressChanged
        then: {else: Store it}
      Store it:
        type: PatchObjectNode
        then: {PATCHED: success, FAILURE: Not stored}
      Not stored:
        type: SetFailureDetailsNode
        failureMessage:
          en: Your new address could not be stored. The old one is still good.
          de: Ihre neue Adresse konnte nicht gespeichert werden. Die alte gilt weiter.
          fr: Votre nouvelle adresse n’a pas pu être enregistrée. L’ancienne reste valable.
          es: No se pudo guardar su nueva dirección. La anterior sigue siendo válida.
          ar: تعذّر حفظ عنوانك الجديد. ما زال القديم صالحًا.
        then: failure
emailTemplates:
  confirmAddress:
    mimeType: text/plain
    subject:
      en: Confirm your new email address
      de: Bestätigen Sie Ihre neue E-Mail-Adresse
      fr: Confirmez votre nouvelle adresse e-mail
      es: Confirme su nuevo correo electrónico
      ar: أكِّد بريدك الإلكتروني الجديد
    message:
      en: |
        Somebody wants to use this address for an account at {{object.site}}.

        If that was you, open this link. It works once:
        {{object.resumeURI}}

        If not, do nothing. The address is not used.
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
  addressChanged:
    mimeType: text/plain
    subject:
      en: Your email address was changed
      de: Ihre E-Mail-Adresse wurde geändert
      fr: Votre adresse e-mail a été modifiée
      es: Su correo electrónico ha cambiado
      ar: تغيَّر بريدك الإلكتروني
    message:
      en: |
        The account {{object.userName}} at {{object.site}} has another email address now. This one gets no more mails.

        If that was not you, change your password at once, and tell your administrator.
      de: |
        Das Konto {{object.userName}} bei {{object.site}} hat jetzt eine andere E-Mail-Adresse. Diese hier bekommt keine Nachrichten mehr.

        Waren Sie das nicht, dann ändern Sie sofort Ihr Passwort, und sagen Sie es Ihrem Administrator.
      fr: |
        Le compte {{object.userName}} sur {{object.site}} a désormais une autre adresse e-mail. Celle-ci ne recevra plus de messages.

        Si ce n’était pas vous, changez tout de suite votre mot de passe et prévenez votre administrateur.
      es: |
        La cuenta {{object.userName}} en {{object.site}} tiene ahora otro correo electrónico. Este ya no recibirá mensajes.

        Si no fue usted, cambie enseguida su contraseña y avise a su administrador.
      ar: |
        أصبح للحساب {{object.userName}} في {{object.site}} بريد إلكتروني آخر. لن تصل رسائل إلى هذا العنوان بعد الآن.

        إن لم تكن أنت من غيّره فغيِّر كلمة المرور فورًا وأخبر المسؤول.
