# The configuration of one Sojourn process. Every key stands here with its
# default; a key that is not known is an error. "sojourn config check FILE"
# reports all faults at once, "sojourn config show" tells where each value
# comes from. Each key has an environment variable: http.path is
# SOJOURN_HTTP_PATH. Flags win over the environment, which wins over this file.

# How the member calls itself in listings and logs; empty: the host's name.
name: ""

# The folder that holds everything the member keeps. Required.
data: ""

# The file with the cluster secret, as "sojourn keys new FILE" writes it.
# Required. Platforms that hand secrets over in the environment use
# SOJOURN_SECRET instead.
secretFile: ""

# Accept a secret file that others on this machine may read.
secretShared: false

# A folder of realms in frodo's JSON that takes the place of the stored ones.
realmsDir: ""

# PEM file of your own authorities, which are believed beside the system's wherever this
# program calls others over TLS. Between members cluster.tlsCA counts.
ca: ""

# Where AM's universal ids stand: id=demo,ou=user,<userSuffix>.
userSuffix: ou=am-config

http:
  # Port 0 lets the kernel choose; the ready line on stdout tells.
  addr: 127.0.0.1:8080
  # The deployment path before /json.
  path: /am
  # PEM files. Both or neither.
  tlsCert: ""
  tlsKey: ""
  # How clients reach the cluster, such as https://login.example.com. Links that
  # leave the server start with it, and mail servers are greeted with its host.
  # Empty: made from addr.
  publicURL: ""
  # For how long browsers that came by https come by nothing else to this host
  # (Strict-Transport-Security); 0s: that is not said.
  hsts: 8760h
  # Web origins whose pages may call with credentials, such as
  # https://app.example.com, or capacitor://localhost for an app in a web view.
  origins: []
  # Addresses or networks of reverse proxies whose X-Forwarded-For is believed,
  # or Forwarded where that is absent.
  proxies: []
  # Take X-ForgeRock-TransactionId of a request for audit and logs.
  trustTransactionID: false

cookie:
  name: iPlanetDirectoryPro
  # true or false; empty: true where clients come by https, by http.publicURL or
  # http.tlsCert.
  secure:
  httpOnly: true
  # off, lax, strict or none; none needs secure.
  sameSite: "off"
  # One cookie for each domain; none: the host alone.
  domains: []
  lbName: amlbcookie
  lbValue: "01"

# A cluster: every member has the same secret, and one port, TCP and UDP, for
# the others.
cluster:
  # HOST:PORT to listen on for other members; empty: a member alone.
  addr: ""
  # HOST:PORT under which the others reach this member; empty: addr. Needed
  # when addr is 0.0.0.0 or [::].
  advertise: ""
  # Members to meet, HOST:PORT each; the same list will do for all members.
  join: []
  # How many members found a new cluster together: more than half of those that
  # are planned, at most 9. 1 without join founds a cluster at once, 1 with join
  # waits for one that is there.
  expect: 1
  # Multiplies all timings between members, 1 to 10, where hosts or networks
  # stall. The same for all members.
  slow: 1
  # PEM files of your own PKI: this member's certificate and key, and the
  # authorities of the others'. All or none; empty: derived from the secret.
  tlsCert: ""
  tlsKey: ""
  tlsCA: ""

journeys:
  # How many members hold a journey in memory: 1, 3 or 5, and never more than
  # there are. With 1 it is lost with its member, as with AM. The same for all
  # members; a realm's service "sojourn" can say otherwise.
  replicas: 3

encryption:
  # Encrypt the data folder. Cannot be changed once the folder exists.
  enabled: false
  # 32 random bytes in base64; empty: a key derived from the cluster secret.
  keyFile: ""

webhooks:
  # Hosts (name or name:port) that logout webhooks may call without TLS, and at
  # addresses of this machine and of its link.
  hosts: []

scripts:
  # Servers that scripts of journeys may call, and identity providers that have no
  # template: name, name:port, *.example.com, or * for all. This machine and its link
  # need an entry without a star.
  hosts: []
  # A folder with a file for each variable (esv.mail.host) and secret that scripts
  # ask for, and each placeholder of a node. Variables may stand in the environment
  # instead: ESV_MAIL_HOST.
  values: ""

# Sessions that an AM keeps with its clients go on here: its tokens are taken
# until a date. The same for all members.
migration:
  # A day such as 2027-01-31, or an instant in RFC 3339; empty: none is taken.
  until: ""
  # AM's statelessSigningType and statelessEncryptionType.
  signing: HS256
  encryption: DIRECT
  # Files, at most four each. To verify: the HMAC secret as AM exports it, or
  # the public key (PEM). To decrypt: the AES secret in base64, or the RSA
  # private key (PEM).
  signingKeys: []
  encryptionKeys: []
  # AM's realms that have another name here, such as /customers=/alpha.
  realms: []

mail:
  # The server that mails of journeys are sent through; empty: none, and trees
  # that send mail fail.
  host: ""
  # 0: 587, with tls "tls" 465, with "none" 25.
  port: 0
  # starttls, tls (from the first byte on) or none. Nothing is sent over less.
  tls: starttls
  # PEM file of the authorities of its certificate; empty: the system's.
  caFile: ""
  # The account that sends; empty: the server asks for none.
  user: ""
  passwordFile: ""
  # The sender, unless a template names one: Accounts <no-reply@example.com>
  from: ""

argon2:
  # Code for the processor's vector instructions that password hashes are not computed
  # with, avx512 or avx2. The hashes are the same without it, and take longer.
  without: []
  # Leave imported hashes as they are, for who may go back to the system that made them.
  # Else those without a work factor are hashed again as they are imported, and each that
  # is weaker than a new one is replaced when its user logs in.
  keepImported: false

limits:
  # Bytes of a request's body, of one to the configuration API, and of all
  # header lines together.
  body: 256KiB
  adminBody: 8MiB
  header: 32KiB
  # Time for the header lines, the body, the whole exchange, waiting for the
  # next request (longer than a load balancer waits, mostly 60s), and the work
  # for one request.
  headerTime: 5s
  readTime: 15s
  writeTime: 30s
  idleTime: 2m
  requestTime: 10s
  # How long a stopping member lets running requests end.
  drainTime: 15s
  # How long it may take before that to give its journeys to other members.
  handoverTime: 30s
  # How long it answers requests at least when health/ready has turned 503: as
  # long as your load balancer may take to see that.
  noticeTime: 0s
  # Open connections; one more takes the place of the one idle longest.
  connections: 20000
  # Requests worked on at one time, and how many of these places are kept from
  # requests that begin a journey, so that journeys and sessions go on.
  requests: 2048
  reserved: 512
  # Streams of notifications that are open; a quarter is for administrators and the operator.
  streams: 1000
  # Password checks at one time (0: one for each processor), and waiting.
  hashWorkers: 0
  hashQueue: 256
  # Journeys and sessions held in memory.
  journeys: 250000
  sessions: 1000000
  # Free space on the disk under which nothing new is stored.
  minFreeDisk: 512MiB

log:
  # debug, info, warn or error.
  level: info
  # text or json.
  format: text
  # Add a line for each request.
  access: false

audit:
  # Takes one JSON line for each session that is made, ended or changed at this
  # member. Without a file the lines are in the log at level debug.
  file: ""
  # Gets AM's four files: access.audit.json, activity.audit.json,
  # authentication.audit.json and config.audit.json.
  folder: ""
  # MiB at which a file of the folder is put aside, and how many of these are kept.
  size: 100
  keep: 10
  # Write the same lines to the standard output.
  output: false
  # Send them to the system's log: local, udp://HOST:PORT or tcp://HOST:PORT.
  syslog: ""

# What monitoring reads, at /am/metrics and at AM's paths.
metrics:
  # What a request must bring. Without a file there are no metrics beside the API.
  user: prometheus
  passwordFile: ""
  # HOST:PORT that answers requests for metrics and nothing else.
  addr: ""
  # Whoever reaches that address may read them.
  withoutPassword: false

logins:
  # For how long a member remembers a login, and how many of each: those that
  # succeeded, that failed, and that came to no end or could not begin. Each takes
  # about 100 bytes of the data folder.
  keep: 720h
  most: 2000000

traces:
  # Takes spans by OTLP over HTTP, such as http://collector:4318.
  collector: ""
  # How many of 100 requests begin a trace, of those that belong to none.
  share: 100

# Directories that hold a realm's identities in place of the embedded store:
#
#   - realm: /alpha
#     servers: [ldaps://ldap1.example.com:636, ldaps://ldap2.example.com:636]
#     startTLS: false
#     plaintext: false
#     caFile: /etc/sojourn/ldap-ca.pem
#     bindDN: cn=sojourn,dc=example,dc=com
#     passwordFile: /etc/sojourn/ldap-password
#     baseDN: ou=people,dc=example,dc=com
#     userAttribute: uid
#     filter: (objectClass=person)
#     attributes: [employeeType]
#     ignoredAttributes: []
#     writable: [inetUserStatus]
#     connections: 8
#     timeout: 5s
ldap: []
