journeys: login.json
journey: Login
users: {bjensen: Secret1!}
variables: {esv.api: https://api.example.com}

cases:
  - name: accepts the correct password
    steps:
      - [bjensen, Secret1!]
    calls:
      - POST https://api.example.com/check: {body: {risk: low}, sent: {user: bjensen}}
    session: {risk: low}

  - name: refuses a wrong password
    steps:
      - ask: {NameCallback: User Name, PasswordCallback: Password}
        answer: [bjensen, wrong]
    end: failure

  - name: denies access if the risk service is down
    steps:
      - [bjensen, Secret1!]
    calls:
      - POST https://api.example.com/check: {status: 503}
    end: {failure: Try again later}
