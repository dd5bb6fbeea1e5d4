# Other journeys ask here for a code that they mail
journeys:
  MailedCode:
    description: Mails a code to somebody who is known, and asks for it.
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
          en: Look into your mail
          de: Sehen Sie in Ihre E-Mails
          fr: Consultez vos e-mails
          es: Revise su correo
          ar: انظر في بريدك
        pageDescription:
          en: We have sent you a code. It is good for five minutes.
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
          en: That did not match too many times. Please start again.
          de: Das stimmte zu oft nicht überein. Bitte beginnen Sie neu.
          fr: Cela n’a pas correspondu trop de fois. Veuillez recommencer.
          es: No ha coincidido demasiadas veces. Empiece de nuevo.
          ar: لم تتطابق البيانات مرات كثيرة. ابدأ من جديد من فضلك.
        then: failure
