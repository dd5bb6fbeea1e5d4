journeys: ../journeys/login.yaml
journey: Login
users:
  bjensen: Secret1!
  newhere: {password: Given1!, pwdReset: "TRUE"}
  gone: {password: Secret1!, status: inactive}
  carol: {password: Secret1!, devices: [app]}
  pat: {password: Secret1!, devices: [passkey]}
  paul: {password: Secret1!, devices: [phone]}

cases:
  - name: the right password
    steps: [[bjensen, Secret1!]]
  - name: a wrong one
    steps: [[bjensen, wrong]]
    end: failure

  - name: with an app, its code as well
    steps: [[carol, Secret1!], [{use: app}]]
  - name: a wrong code is asked for again
    steps: [[carol, Secret1!], ["000000"], [{use: app}]]
  - name: five wrong codes
    steps: [[carol, Secret1!], ["000000"], ["000000"], ["000000"], ["000000"], ["000000"]]
    end: failure
  - name: the phone is lost
    steps: [[carol, Secret1!], ['', Use Recovery Code], [recovery-code]]
  - name: and so are the recovery codes
    steps: [[carol, Secret1!], ['', Use Recovery Code], [wrong], ["000000"], ["000000"], ["000000"], ["000000"]]
    end: failure

  - name: the server asks for a passkey
    steps: [[pat, Secret1!], [{use: passkey}]]
  - name: or for its recovery code
    steps: [[pat, Secret1!], ['', Use Recovery Code], [recovery-code]]
  - name: the server asks for the phone
    steps: [[paul, Secret1!], phone: approve]
  - name: which may deny the login
    steps: [[paul, Secret1!], phone: deny]
    end: failure

  - name: one that must be changed
    steps:
      - [newhere, Given1!]
      - [Given1!, Another-Horse-1, Another-Horse-1, SUBMIT]

  - name: who does not change it stays out
    steps:
      - [newhere, Given1!]
      - ["", "", "", CANCEL]
    end: failure

  - name: a closed account
    steps: [[gone, Secret1!]]
    end: failure
