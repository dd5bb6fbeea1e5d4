journeys:
  - ../journeys/providers.yaml
  - ../journeys/inner/which-provider.yaml
  - ../journeys/inner/confirm-identity.yaml
  - ../journeys/inner/name-and-password.yaml
  - ../journeys/inner/app-code.yaml
  - ../journeys/inner/phone-approval.yaml
journey: Provider
providers: [google, office]
users:
  demo: {password: Secret1!, mail: demo@example.com, sn: Demo}
  carol: {password: Secret1!, devices: [app], aliasList: google-2}
  dora: {mail: dora@example.com, aliasList: google-3}
  emil: {mail: emil@example.com}

cases:
  - name: a linked account
    parameters: {provider: google}
    steps: [provider: {sub: 3}]
    session: {UserId: dora}

  - name: the provider is chosen, and spares nobody the code of the app
    steps: [[google], provider: {sub: 2}, [{use: app}]]

  - name: wrong codes
    steps: [[google], provider: {sub: 2}, [a], [b], [c], [d]]
    end: failure

  - name: the same number at another provider is somebody else
    steps: [[office], provider: {sub: 3}]
    end: {failure: 'That account is not linked to an account on this site. Sign in another way, then link it on your account page.'}

  - name: no at the provider
    steps: [[google], provider: deny]
    end: failure

  - name: the account of the address is linked after its password, and is else as it was
    steps: [[google], provider: {sub: 1, email: demo@example.com, family_name: Other}, [Link them], [Secret1!]]
    session: {UserId: demo}
    stored: {demo: {aliasList: google-1, sn: Demo}}

  - name: the address alone opens no account
    steps: [[google], provider: {sub: 1, email: demo@example.com}, [Link them], [a], [b], [c], [d]]
    end: failure
    stored: {demo: {aliasList: []}}

  - name: nor one without a password
    steps: [[google], provider: {sub: 1, email: emil@example.com}, [Link them], [''], [a], [b], [c], [d]]
    end: failure

  - name: an address that nobody vouches for finds nobody
    steps: [[google], provider: {sub: 1, email: demo@example.com, email_verified: false}]
    end: failure

  - name: who has no password is asked at the provider that is linked
    steps: [[office], provider: {sub: 9, email: dora@example.com}, [Link them], provider: {sub: 3}]
    stored: {dora: {aliasList: [google-3, office-9]}}

  - name: and must be the same there
    steps: [[office], provider: {sub: 9, email: dora@example.com}, [Link them], provider: {sub: 4}]
    end: failure
    stored: {dora: {aliasList: google-3}}

  - name: and say yes
    steps: [[office], provider: {sub: 9, email: dora@example.com}, [Link them], provider: deny]
    end: failure

  - name: a directory that takes no link
    readOnly: true
    steps: [[google], provider: {sub: 1, email: demo@example.com}, [Link them], [Secret1!]]
    end: {failure: The accounts could not be linked. Contact your administrator.}

  - name: nor is one linked against its owner's will
    steps: [[google], provider: {sub: 1, email: demo@example.com}, [Cancel]]
    end: failure
    stored: {demo: {aliasList: []}}

  - name: who is signed in links an account of another address
    journey: AddProvider
    signedIn: demo
    parameters: {provider: office}
    steps: [[Secret1!], provider: {sub: 1, email: dora@example.com}]
    session: {UserId: demo}
    stored: {demo: {aliasList: office-1, mail: demo@example.com}, dora: {aliasList: google-3}}

  - name: a second one, without a password
    journey: AddProvider
    signedIn: dora
    parameters: {provider: office}
    steps: [provider: {sub: 3}, provider: {sub: 9}]
    stored: {dora: {aliasList: [google-3, office-9]}}

  - name: one that is linked already
    journey: AddProvider
    signedIn: carol
    steps: [[Secret1!], [{use: app}], [google], provider: {sub: 2}]

  - name: one that is somebody else's
    journey: AddProvider
    signedIn: demo
    steps: [[Secret1!], [google], provider: {sub: 3}]
    end: error
    stored: {demo: {aliasList: []}}

  - name: no link without the password
    journey: AddProvider
    signedIn: demo
    steps: [[a], [b], [c], [d]]
    end: failure

  - name: no link after a no
    journey: AddProvider
    signedIn: demo
    steps: [[Secret1!], [google], provider: deny]
    end: failure

  - name: no link in a directory that takes none
    journey: AddProvider
    signedIn: demo
    readOnly: true
    steps: [[Secret1!], [google], provider: {sub: 1}]
    end: failure
