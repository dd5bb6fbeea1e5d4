journeys:
  - ../journeys/remember-me.yaml
  - ../journeys/inner/name-and-password.yaml
  - ../journeys/inner/app-code.yaml
  - ../journeys/inner/phone-approval.yaml
journey: RememberMe
users:
  bjensen: Secret1!
  carol: {password: Secret1!, devices: [app]}

cases:
  - name: this browser is remembered
    steps: [[bjensen, Secret1!], ["Yes"]]
  - name: it is not
    steps: [[bjensen, Secret1!], ["No"]]
  - name: with an app, its code as well
    steps: [[carol, Secret1!], [{use: app}], ["Yes"]]
  - name: nobody is remembered without it
    steps: [[carol, Secret1!], [a], [b], [c], [d]]
    end: failure
  - name: a wrong password
    steps: [[bjensen, a], [bjensen, b], [bjensen, c], [bjensen, d]]
    end: failure
