---
# Users database
users:
  authelia-plain:
    disabled: false
    displayname: 'Plain Sample'
    password: '$argon2id$v=19$m=64,t=3,p=4$MDEyMzQ1Njc4OWFiY2RlZg$0CZqMZ1QBMaHQj3p+a9jDiwNcLoLHu6N5jg73q6A/M4'
    email: 'authelia-plain@example.com'
    groups:
      - 'staff'
      - 'dev'
  authelia-disabled:
    disabled: true
    displayname: 'Disabled Sample'
    password: '$6$rounds=12000$abc$FRKW52nxw7xmevVEUPPwDrs91DJfo1k0ZGOEDcXw2vfofOyR/pots3N.HqOLILTO18.Z9Zn.IC6YB/7EX3Kfl.'
    email: 'authelia-disabled@example.com'
    groups: []
...
