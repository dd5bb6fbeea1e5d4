journeys:
  - ../journeys/registration.yaml
  - ../journeys/inner/confirm-identity.yaml
  - ../journeys/inner/name-and-password.yaml
  - ../journeys/inner/app-code.yaml
  - ../journeys/inner/phone-approval.yaml
journey: Registration
users:
  bjensen: {password: Secret1!, mail: barbara@example.com}
  old@example.com: {password: Secret1!, mail: new@example.com}

cases:
  - name: a new account
    steps:
      - answer: {First Name: Alice, Last Name: Liddell, Email Address: alice@example.com}
      - resume
      - [a new and long one]
    mails: [{template: registration, to: alice@example.com, text: We received a request to create an account with this email address at login.example.com}]
    stored: {alice@example.com: {password: a new and long one, mail: alice@example.com, givenName: Alice, sn: Liddell}}

  - name: a wrong address is asked for again
    steps:
      - [Alice, Liddell, alice]
      - ask: [StringAttributeInputCallback, StringAttributeInputCallback, StringAttributeInputCallback]

  - name: the page of who has an account is the same, and the mail lets them sign in
    steps:
      - [Barbara, Jensen, barbara@example.com]
      - ask: {SuspendedTextOutputCallback: We have sent you a link by email. Open it to continue.}
      - resume
      - ask: {PasswordCallback: Password}
        answer: [wrong]
      - [Secret1!]
    mails: [{template: alreadyRegistered, to: barbara@example.com, subject: You already have an account}]

  - name: so it is for who has changed the address since
    steps:
      - [Barbara, Jensen, old@example.com]
      - resume
      - [wrong]
      - [wrong]
      - [wrong]
      - [wrong]
    mails: [{template: alreadyRegistered, to: old@example.com}]
    end: {failure: Too many failed attempts. Please start again.}

  - name: an account that cannot be stored
    readOnly: true
    steps: [[Alice, Liddell, alice@example.com], resume, [a new and long one]]
    end: {failure: 'Your account could not be created. If you already have an account, sign in.'}
