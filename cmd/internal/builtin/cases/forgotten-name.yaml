journeys:
  - ../journeys/forgotten-name.yaml
  - ../journeys/inner/confirm-identity.yaml
  - ../journeys/inner/name-and-password.yaml
  - ../journeys/inner/app-code.yaml
  - ../journeys/inner/phone-approval.yaml
journey: ForgottenUsername
users: {bjensen: {password: Secret1!, mail: barbara@example.com}}

cases:
  - name: the name comes by mail, and the password is enough then
    steps:
      - [barbara@example.com]
      - resume
      - ask: {PasswordCallback: Password}
        answer: [Secret1!]
    mails: [{template: forgottenUsername, to: barbara@example.com, subject: Your username, text: bjensen}]

  - name: nobody learns that there is no such account
    steps:
      - [nobody@example.com]
      - ask: {SuspendedTextOutputCallback: 'If an account has this email address, we have sent the username to it.'}
    mails: []

  - name: a wrong password
    steps: [[barbara@example.com], resume, [a], [a], [a], [a]]
    end: failure
