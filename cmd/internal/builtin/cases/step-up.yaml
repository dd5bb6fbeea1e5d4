journeys:
  - ../journeys/step-up.yaml
  - ../journeys/inner/name-and-password.yaml
  - ../journeys/inner/app-code.yaml
  - ../journeys/inner/phone-approval.yaml
  - ../journeys/inner/mailed-code.yaml
journey: StepUp
users:
  paul: {password: Secret1!, mail: paul@example.com, devices: [phone]}
  bjensen: {password: Secret1!, devices: [passkey]}
  carol: {password: Secret1!, devices: [app]}
  demo: {password: Secret1!, mail: demo@example.com}
  mallory: {password: Secret1!, mail: mallory@example.com}

cases:
  - name: by the passkey
    signedIn: bjensen
    steps: [[{use: passkey}]]
    session: {AuthLevel: "10"}
  - name: by the app
    signedIn: carol
    steps: [[{use: app}]]
    session: {AuthLevel: "10"}
  - name: by the phone
    signedIn: paul
    steps: [phone: approve]
    session: {AuthLevel: "10"}
  - name: whose no is not made up for by a mail
    signedIn: paul
    steps: [phone: deny]
    end: failure
    mails: []
  - name: by mail
    signedIn: demo
    steps: [[{state: oneTimePassword}]]
    session: {AuthLevel: "10"}
  - name: who is not signed in begins with the password
    steps: [[demo, Secret1!], [{state: oneTimePassword}]]
    session: {AuthLevel: "10"}
  - name: an account without an app, named before, spares nobody the code
    steps: [[mallory@example.com, wrong], [carol, Secret1!], [{use: app}]]
    session: {AuthLevel: "10"}
  - name: a passkey that is not at hand, and wrong codes by mail
    signedIn: bjensen
    steps: [[unsupported], [a], [a], [a], [a]]
    end: failure
  - name: a code by mail does not replace a passkey that was refused
    signedIn: bjensen
    steps: [['{}::1::2::AAAA'], [{state: oneTimePassword}], [{use: passkey}]]
    session: {AuthLevel: "10"}
  - name: the dialog is closed
    signedIn: bjensen
    steps: [['ERROR::NotAllowedError:cancelled'], [{state: oneTimePassword}], ['', Use Recovery Code], [recovery-code]]
    session: {AuthLevel: "10"}
  - name: wrong codes of the app
    signedIn: carol
    steps: [[a], [a], [a], [a]]
    end: failure
  - name: wrong passwords
    steps: [[demo, a], [demo, a], [demo, a], [demo, a]]
    end: failure
