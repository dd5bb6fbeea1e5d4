journeys:
  - ../journeys/authenticator-app.yaml
  - ../journeys/inner/confirm-identity.yaml
  - ../journeys/inner/name-and-password.yaml
  - ../journeys/inner/app-code.yaml
  - ../journeys/inner/phone-approval.yaml
journey: AuthenticatorApp
users:
  paul: {password: Secret1!, mail: paul@example.com, devices: [phone]}
  demo: Secret1!
  carol: {password: Secret1!, devices: [app]}
  mallory: {password: Secret1!, mail: mallory@example.com}

cases:
  - name: password and code
    steps: [[carol, Secret1!], [{use: app}]]

  - name: the phone is lost
    steps: [[carol, Secret1!], ['', Use Recovery Code], [recovery-code]]

  - name: an account without an app, named before, spares nobody the code
    steps: [[mallory@example.com, wrong], [carol, Secret1!], [{use: app}]]

  - name: wrong codes
    steps: [[carol, Secret1!], [a], [b], [c], [d]]
    end: {failure: Too many failed attempts. Please start again.}

  - name: wrong passwords
    steps: [[carol, a], [carol, a], [carol, a], [carol, a]]
    end: failure

  - name: the first time an app is set up
    steps:
      - [demo, Secret1!]
      - ask: [TextOutputCallback, TextOutputCallback, HiddenValueCallback, ConfirmationCallback]
        answer: []
      - ["000000"]
      - [{use: app}]
      - header: Your recovery codes
        answer: []

  - name: who has a phone approves a new app there
    steps: [[paul, Secret1!], phone: approve, [], [{use: app}], []]

  - name: or there is none
    steps: [[paul, Secret1!], phone: deny]
    end: failure

  - name: an app that shows wrong codes is not kept
    steps: [[demo, Secret1!], [], ["1"], ["2"], ["3"], ["4"]]
    end: {failure: The app was not added. Please start again.}

  - name: an app that cannot be stored
    readOnly: true
    steps: [[demo, Secret1!], [], [{use: app}]]
    end: {failure: The app was not added. Please start again.}

  - name: who is signed in adds one
    journey: AddAuthenticatorApp
    signedIn: demo
    steps: [[Secret1!], [], [{use: app}], []]

  - name: but no thief of a session
    journey: AddAuthenticatorApp
    signedIn: demo
    steps: [[a], [a], [a], [a]]
    end: failure

  - name: nor one who has failed to set it up
    journey: AddAuthenticatorApp
    signedIn: demo
    steps: [[Secret1!], [], ["1"], ["2"], ["3"], ["4"]]
    end: failure
