# Inner journey: sends a one-time code by email and asks for it
journeys:
  MailedCode:
    description: Sends a one-time code to the email address of the identified user, and asks for the code.
    innerTreeOnly: true
    nodes:
      Make a code:
        type: OneTimePasswordGeneratorNode
        length: 6
        then: Mail it
      Mail it:
        type: OneTimePasswordSmtpSenderNode
        then: Ask for it
      Ask for it:
        type: PageNode
        pageHeader:
          en: Check your email
          de: Prüfen Sie Ihren Posteingang
          fr: Consultez vos e-mails
          es: Revise su correo
          ar: تحقَّق من بريدك الإلكتروني
        pageDescription:
          en: We have sent you a code. It is valid for five minutes.
          de: Wir haben Ihnen einen Code geschickt. Er gilt fünf Minuten.
          fr: Nous vous avons envoyé un code. Il est valable cinq minutes.
          es: Le hemos enviado un código. Sirve durante cinco minutos.
          ar: أرسلنا إليك رمزًا صالحًا لخمس دقائق.
        nodes: [OneTimePasswordCollectorDecisionNode]
        then: {true: success, false: Once more}
      Once more:
        type: RetryLimitDecisionNode
        then: {Retry: Ask for it, Reject: Too often}
      Too often:
        type: SetFailureDetailsNode
        failureMessage:
          en: Too many failed attempts. Please start again.
          de: Zu viele Fehlversuche. Bitte beginnen Sie neu.
          fr: Trop de tentatives infructueuses. Veuillez recommencer.
          es: Demasiados intentos fallidos. Empiece de nuevo.
          ar: محاولات فاشلة كثيرة. ابدأ من جديد من فضلك.
        then: failure
