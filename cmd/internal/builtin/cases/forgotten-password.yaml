journeys:
  - ../journeys/forgotten-password.yaml
  - ../journeys/inner/app-code.yaml
  - ../journeys/inner/phone-approval.yaml
journey: ResetPassword
users:
  paul: {password: Secret1!, mail: paul@example.com, devices: [phone]}
  bjensen: {password: Secret1!, mail: barbara@example.com}
  carol: {password: Secret1!, mail: carol@example.com, devices: [app]}
  dora: {mail: dora@example.com, aliasList: google-3}

cases:
  - name: a new password for who gives the name
    steps:
      - ask: {NameCallback: User Name}
        answer: [bjensen]
      - resume
      - ask: [ValidatedCreatePasswordCallback]
        answer: [a new and long one]
    mails: [{template: resetPassword, to: barbara@example.com, subject: Choose a new password, text: the account bjensen at login.example.com}]
    stored: {bjensen: {password: a new and long one, mail: barbara@example.com}}

  - name: and for who gives the email address
    steps: [[Barbara@example.com], resume, [a new and long one]]
    mails: [{to: barbara@example.com}]
    stored: {bjensen: {password: a new and long one}}

  - name: a poor password is asked for again
    steps: [[bjensen], resume, [short], [a new and long one]]
    stored: {bjensen: {password: a new and long one}}

  - name: nobody learns that there is no such account
    steps: [[nobody@example.com]]
    end: suspended
    mails: []
    stored: {bjensen: {password: Secret1!}}

  - name: who has an authenticator app needs it as well
    steps: [[carol], resume, [{use: app}], [a new and long one]]
    stored: {carol: {password: a new and long one}}

  - name: who has a phone approves it there
    steps: [[paul], resume, phone: approve, [a new and long one]]
    stored: {paul: {password: a new and long one}}

  - name: or keeps the password
    steps: [[paul], resume, phone: deny]
    end: failure
    stored: {paul: {password: Secret1!}}

  - name: the mail alone is not enough
    steps: [[carol], resume, [a], [a], [a], [a]]
    end: failure
    stored: {carol: {password: Secret1!}}

  - name: a password that cannot be stored
    readOnly: true
    steps: [[bjensen], resume, [a new and long one]]
    end: {failure: Your new password could not be saved. Your old password is still valid.}

  - name: a first one for who has come by an identity provider
    steps: [[dora], resume, [a new and long one]]
    stored: {dora: {password: a new and long one, aliasList: google-3}}
