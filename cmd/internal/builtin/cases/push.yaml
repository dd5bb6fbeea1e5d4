journeys:
  - ../journeys/push.yaml
  - ../journeys/inner/confirm-identity.yaml
  - ../journeys/inner/name-and-password.yaml
  - ../journeys/inner/app-code.yaml
  - ../journeys/inner/phone-approval.yaml
journey: Push
users:
  demo: Secret1!
  carol: {password: Secret1!, devices: [app]}
  paul: {password: Secret1!, devices: [phone]}

cases:
  - name: approved after a while
    steps: [[paul, Secret1!], [], [], phone: approve]

  - name: denied
    steps: [[paul, Secret1!], phone: deny]
    end: failure

  - name: another number
    steps: [[paul, Secret1!], phone: wrong number]
    end: failure

  - name: not answered
    steps: [[paul, Secret1!], phone: ignore]
    end: failure

  - name: the phone is lost
    steps: [[paul, Secret1!], answer: {ConfirmationCallback: Use a recovery code}, [recovery-code]]

  - name: and the codes as well
    steps: [[paul, Secret1!], answer: {ConfirmationCallback: Use a recovery code}, [guess]]
    end: failure

  - name: no phone is asked without the password
    steps: [[paul, a], [paul, a], [paul, a], [paul, a]]
    end: failure

  - name: the first time a phone is set up
    steps:
      - [demo, Secret1!]
      - []
      - phone: scan
      - header: Your recovery codes
        answer: []

  - name: no phone scans the code
    steps: [[demo, Secret1!], phone: ignore]
    end: failure

  - name: a phone that cannot be kept
    readOnly: true
    steps: [[demo, Secret1!], phone: scan]
    end: failure

  - name: who has an app adds no phone without it
    steps: [[carol, Secret1!], [a], [b], [c], [d]]
    end: failure

  - name: who is signed in adds one
    journey: AddPhone
    signedIn: demo
    steps: [[Secret1!], phone: scan, []]

  - name: but no thief of a session
    journey: AddPhone
    signedIn: demo
    steps: [[a], [a], [a], [a]]
    end: failure

  - name: and no second one
    journey: AddPhone
    signedIn: paul
    steps: [[Secret1!], phone: approve]
    end: {failure: "Your account already has a phone. Remove it before you add another one."}

  - name: nor one that does not scan
    journey: AddPhone
    signedIn: demo
    steps: [[Secret1!], phone: ignore]
    end: failure

  - name: nor one that cannot be kept
    journey: AddPhone
    signedIn: demo
    readOnly: true
    steps: [[Secret1!], phone: scan]
    end: failure
