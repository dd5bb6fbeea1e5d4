journeys:
  - ../journeys/update-mail.yaml
  - ../journeys/inner/confirm-identity.yaml
  - ../journeys/inner/name-and-password.yaml
  - ../journeys/inner/app-code.yaml
  - ../journeys/inner/phone-approval.yaml
journey: UpdateMail
users: {bjensen: {password: Secret1!, mail: barbara@example.com}, demo: Secret1!}

cases:
  - name: a new address is stored after its link is opened
    signedIn: bjensen
    steps:
      - [Secret1!]
      - [babs@example.com]
      - resume
    mails:
      - {template: confirmAddress, to: babs@example.com, subject: Confirm your new email address}
    stored: {bjensen: {mail: babs@example.com}}

  - name: the first address of somebody
    signedIn: demo
    steps: [[Secret1!], [demo@example.com], resume]
    mails: [{to: demo@example.com}]
    stored: {demo: {mail: demo@example.com}}

  - name: it is not stored before
    signedIn: bjensen
    steps: [[Secret1!], [babs@example.com]]
    end: suspended
    stored: {bjensen: {mail: barbara@example.com}}

  - name: on another device the link asks again
    signedIn: bjensen
    steps: [[Secret1!], [babs@example.com], resume elsewhere, [Secret1!]]
    stored: {bjensen: {mail: babs@example.com}}

  - name: and a stranger who gets it by mistake comes no further
    signedIn: bjensen
    steps: [[Secret1!], [babs@example.com], resume elsewhere, [a], [a], [a], [a]]
    end: failure
    stored: {bjensen: {mail: barbara@example.com}}

  - name: nor does a thief of a session
    signedIn: bjensen
    steps: [[a], [a], [a], [a]]
    end: failure

  - name: an address that cannot be stored
    signedIn: bjensen
    readOnly: true
    steps: [[Secret1!], [babs@example.com], resume]
    end: {failure: Your new email address could not be saved. Your old address is still in use.}
