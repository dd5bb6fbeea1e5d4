journeys:
  - ../journeys/passkey.yaml
  - ../journeys/inner/confirm-identity.yaml
  - ../journeys/inner/name-and-password.yaml
  - ../journeys/inner/app-code.yaml
  - ../journeys/inner/phone-approval.yaml
journey: Passkey
users:
  bjensen: {password: Secret1!, devices: [passkey]}
  demo: {password: Secret1!, mail: demo@example.com}
  gone: {password: Secret1!, status: inactive}
  newhere: {password: Given1!, pwdReset: "TRUE"}
  carol: {password: Secret1!, devices: [app]}

cases:
  - name: the passkey says who it is
    steps: [[{use: passkey}]]

  - name: without one, name and password
    steps: [[unsupported], [demo, Secret1!]]

  - name: nor does a passkey count that is none
    steps: [['{}::1::2::AAAA'], [demo@example.com, Secret1!]]

  - name: the password does not replace a passkey
    steps: [[unsupported], [bjensen, Secret1!], ['', Use Recovery Code], [recovery-code]]

  - name: a disabled account
    steps: [[unsupported], [gone, Secret1!], ask: [NameCallback, PasswordCallback]]

  - name: a password that must be changed, and is not
    steps: [[unsupported], [newhere, Given1!], ["", "", "", CANCEL], ask: [NameCallback, PasswordCallback]]

  - name: with the code of the app, where there is one
    steps: [['ERROR::NotAllowedError:cancelled'], [carol, Secret1!], [{use: app}]]

  - name: a recovery code in its place, which is good once
    steps: [[unsupported], [carol, Secret1!], ['', Use Recovery Code], [recovery-code]]

  - name: wrong codes end it
    steps:
      - [unsupported]
      - [carol, Secret1!]
      - ["000000"]
      - ['', Use Recovery Code]
      - [wrong]
      - ["000000"]
      - ["000000"]
    end: {failure: Too many failed attempts. Please start again.}

  - name: wrong passwords as well
    steps: [[unsupported], [a, a], [a, a], [a, a], [a, a]]
    end: {failure: Too many failed attempts. Please start again.}

  - name: a new passkey
    journey: AddPasskey
    signedIn: demo
    steps:
      - ask: {PasswordCallback: Password}
        answer: [Secret1!]
      - [{use: passkey}]
      - header: Your recovery codes
        answer: []

  - name: none without the password
    journey: AddPasskey
    signedIn: demo
    steps: [[a], [a], [a], [a]]
    end: failure

  - name: nor without the code of the app
    journey: AddPasskey
    signedIn: carol
    steps: [[Secret1!], [a], [a], [a], [a]]
    end: failure

  - name: another one, shown by the one that is there
    journey: AddPasskey
    signedIn: bjensen
    steps:
      - [{use: passkey}]
      - ['ERROR::InvalidStateError:it is there already']
    end: {failure: 'No passkey was added. You can try again, or use another device.'}

  - name: the passkey is lost, and a recovery code of it is there
    journey: AddPasskey
    signedIn: bjensen
    steps: [['', Use Recovery Code], [recovery-code], [{use: passkey}], []]

  - name: a wrong one leads to the password, which is not enough
    journey: AddPasskey
    signedIn: bjensen
    steps: [['', Use Recovery Code], [wrong], [Secret1!], ['', Use Recovery Code], [recovery-code], [{use: passkey}], []]

  - name: a passkey that is none
    journey: AddPasskey
    signedIn: bjensen
    steps: [['{}::1::2::AAAA'], [Secret1!], [{use: passkey}], ['{}::1::AAAA']]
    end: {failure: 'No passkey was added. You can try again, or use another device.'}

  - name: the dialog is closed
    journey: AddPasskey
    signedIn: bjensen
    steps: [['ERROR::NotAllowedError:cancelled'], [Secret1!], [{use: passkey}], ['ERROR::NotAllowedError:cancelled']]
    end: failure

  - name: a browser that has none
    journey: AddPasskey
    signedIn: bjensen
    steps: [[unsupported], [Secret1!], [unsupported], [Use a recovery code], [recovery-code], [unsupported]]
    end: {failure: 'No passkey was added. You can try again, or use another device.'}

  - name: no new passkey without the one that is there
    journey: AddPasskey
    signedIn: bjensen
    steps:
      - [unsupported]
      - [Secret1!]
      - [unsupported]
      - [Use a recovery code]
      - [a]
      - [Use a recovery code]
      - [a]
      - [Use a recovery code]
      - [a]
      - [Use a recovery code]
      - [a]
    end: {failure: Login failure}
