# Inner journey: asks for push approval, if the user has enrolled a phone
journeys:
  PhoneApproval:
    description: Asks users with an enrolled phone to select a number on it or to enter a recovery code. Other users continue.
    innerTreeOnly: true
    nodes:
      Ask the phone:
        type: PushAuthenticationSenderNode
        pushType: CHALLENGE # number matching protects against MFA fatigue attacks
        mandatory: true
        contextInfo: true
        userMessage:
          en: Are you signing in as {{user}} at {{issuer}}?
          de: Melden Sie sich gerade als {{user}} bei {{issuer}} an?
          fr: Est-ce vous qui vous connectez en tant que {{user}} sur {{issuer}} ?
          es: ¿Está iniciando sesión como {{user}} en {{issuer}}?
          ar: هل أنت من يسجِّل الدخول باسم {{user}} في {{issuer}}؟
        captureFailure: true
        then: {SENT: Wait, NOT_REGISTERED: success, FAILURE: Not reached}
      Wait:
        type: PushWaitNode
        secondsToWait: 2
        exitMessage:
          en: Use a recovery code
          de: Wiederherstellungscode verwenden
          fr: Utiliser un code de récupération
          es: Usar un código de recuperación
          ar: استخدام رمز استرداد
        then: {DONE: Has it answered, EXITED: Recovery code}
      Has it answered:
        type: PushResultVerifierNode
        then: {TRUE: success, WAITING: Wait, else: failure}
      Recovery code:
        type: RecoveryCodeCollectorDecisionNode
        recoveryCodeType: PUSH
        then: {true: success, false: failure}
      Not reached:
        type: PageNode
        pageHeader:
          en: We cannot reach your phone
          de: Wir erreichen Ihr Telefon nicht
          fr: Nous ne pouvons pas joindre votre téléphone
          es: No podemos contactar con su teléfono
          ar: تعذّر الوصول إلى هاتفك
        pageDescription:
          en: Enter one of your recovery codes, or try again in a few minutes.
          de: Geben Sie einen Ihrer Wiederherstellungscodes ein, oder versuchen Sie es in ein paar Minuten noch einmal.
          fr: Saisissez l’un de vos codes de récupération, ou réessayez dans quelques minutes.
          es: Escriba uno de sus códigos de recuperación o vuelva a intentarlo en unos minutos.
          ar: أدخل أحد رموز الاسترداد، أو حاول مرة أخرى بعد بضع دقائق.
        nodes: [{type: RecoveryCodeCollectorDecisionNode, recoveryCodeType: PUSH}]
        then: {true: success, false: failure}
