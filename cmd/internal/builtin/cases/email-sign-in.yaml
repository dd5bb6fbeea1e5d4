journeys:
  - ../journeys/email-sign-in.yaml
  - ../journeys/inner/mailed-code.yaml
  - ../journeys/inner/app-code.yaml
  - ../journeys/inner/phone-approval.yaml
journey: EmailSignIn
users:
  bjensen: {mail: barbara@example.com}
  carol: {password: Secret1!, mail: carol@example.com, devices: [app]}

cases:
  - name: by email address
    steps: [[barbara@example.com], [{state: oneTimePassword}]]
    mails: [{to: barbara@example.com, subject: Your one-time code}]
    session: {UserId: bjensen}

  - name: by name, with the second factor
    steps: [[carol], [{state: oneTimePassword}], [{use: app}]]
    session: {UserId: carol}

  - name: the email alone does not replace the second factor
    steps: [[carol], [{state: oneTimePassword}], [a], [b], [c], [d]]
    end: failure

  - name: an unknown user gets the same pages
    steps:
      - [nobody]
      - {header: Check your email, answer: [a]}
      - [b]
      - [c]
      - [d]
    mails: []
    end: failure
