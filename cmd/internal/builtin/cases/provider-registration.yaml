journeys:
  - ../journeys/provider-registration.yaml
  - ../journeys/inner/which-provider.yaml
  - ../journeys/inner/app-code.yaml
  - ../journeys/inner/phone-approval.yaml
journey: ProviderRegistration
providers: [google]
users:
  demo: {password: Secret1!, mail: demo@example.com}
  taken@example.com: Secret1!
  carol: {devices: [app], aliasList: google-2}

cases:
  - name: a new account
    steps: [provider: {sub: 1, email: ann@example.com, given_name: Ann, family_name: Lee}]
    session: {UserId: ann@example.com}
    stored: {ann@example.com: {aliasList: google-1, mail: ann@example.com, sn: Lee, password: '', sojournUnverifiedMail: []}}

  - name: the provider tells no name
    steps: [provider: {sub: 1, email: ann@example.com}, [Ann, Lee]]
    stored: {ann@example.com: {aliasList: google-1, mail: ann@example.com, sn: Lee}}

  - name: it does not vouch for the address
    steps: [provider: {sub: 1, email: ann@example.com, email_verified: false, preferred_username: ann}]
    end: {failure: The other service did not provide a verified email address. Create your account another way.}

  - name: somebody has the address
    steps: [provider: {sub: 1, email: demo@example.com, given_name: A, family_name: B}]
    end: failure
    stored: {demo: {aliasList: []}}

  - name: somebody has it as a name
    steps: [provider: {sub: 1, email: taken@example.com, given_name: A, family_name: B}]
    end: failure
    stored: {taken@example.com: {aliasList: []}}

  - name: who has an account signs in
    steps: [provider: {sub: 2}, [{use: app}]]

  - name: but not without the code
    steps: [provider: {sub: 2}, [a], [b], [c], [d]]
    end: failure

  - name: no at the provider
    steps: [provider: deny]
    end: failure
