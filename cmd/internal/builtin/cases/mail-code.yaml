journeys:
  - ../journeys/mail-code.yaml
  - ../journeys/inner/mailed-code.yaml
  - ../journeys/inner/name-and-password.yaml
  - ../journeys/inner/app-code.yaml
  - ../journeys/inner/phone-approval.yaml
journey: MailCode
users:
  bjensen: {password: Secret1!, mail: barbara@example.com}
  carol: {password: Secret1!, mail: carol@example.com, devices: [app]}

cases:
  - name: password and code
    steps:
      - [bjensen, Secret1!]
      - header: Check your email
        answer: [{state: oneTimePassword}]
    mails: [{to: barbara@example.com, subject: Your one-time code}]

  - name: who has an app is asked for its code
    steps: [[carol, Secret1!], [{use: app}]]
    mails: []
  - name: and gets in by no other
    steps: [[carol, Secret1!], [a], [b], [c], [d]]
    end: failure

  - name: a wrong code can be corrected
    steps:
      - [bjensen, Secret1!]
      - ["000000"]
      - [{state: oneTimePassword}]

  - name: but not for ever
    steps: [[bjensen, Secret1!], [a], [b], [c], [d]]
    end: {failure: Too many failed attempts. Please start again.}

  - name: nobody gets a code without the password
    steps: [[bjensen, a], [bjensen, b], [bjensen, c], [bjensen, d]]
    end: {failure: Too many failed attempts. Please start again.}
    mails: []
