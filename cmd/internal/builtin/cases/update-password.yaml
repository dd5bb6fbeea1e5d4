journeys:
  - ../journeys/update-password.yaml
  - custom/confirm.yaml
  - ../journeys/inner/confirm-identity.yaml
  - ../journeys/inner/name-and-password.yaml
  - ../journeys/inner/app-code.yaml
  - ../journeys/inner/phone-approval.yaml
journey: UpdatePassword
users:
  bjensen: {password: Secret1!, mail: barbara@example.com}
  paul: {password: Secret1!, devices: [phone]}

cases:
  - name: who is signed in gives the old password and a new one
    signedIn: bjensen
    steps:
      - ask: {PasswordCallback: Password}
        answer: [Secret1!]
      - ask: [ValidatedCreatePasswordCallback]
        answer: [a new and long one]
    stored: {bjensen: {password: a new and long one}}

  - name: a wrong password changes nothing
    signedIn: bjensen
    steps: [[wrong], [wrong], [wrong], [wrong]]
    end: {failure: Too many failed attempts. Please start again.}
    stored: {bjensen: {password: Secret1!}}

  - name: the journey needs a session
    end: {error: the request has no session}

  - name: in another journey, ConfirmIdentity asks a user without a session for the name or the email address
    journey: Confirm
    steps:
      - ask: {NameCallback: User Name, PasswordCallback: Password}
        answer: [bjensen, wrong]
      - [barbara@example.com, Secret1!]
    session: {UserToken: bjensen}

  - name: a stranger stays outside
    journey: Confirm
    steps: [[bjensen, a], [bjensen, b], [bjensen, c], [nobody, d]]
    end: {failure: Too many failed attempts. Please start again.}

  - name: a password that cannot be stored
    signedIn: bjensen
    readOnly: true
    steps: [[Secret1!], [a new and long one]]
    end: {failure: Your new password could not be saved. Your old password is still valid.}

  - name: who has a phone is asked there as well
    signedIn: paul
    steps: [[Secret1!], phone: deny]
    end: failure
