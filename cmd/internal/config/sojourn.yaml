# Sojourn server configuration, with every key at its default value.
#
# Unknown keys are errors. "sojourn config check FILE" validates the file, and
# "sojourn config show FILE" lists each value with its source.
#
# Each key outside ldap has an environment variable: http.path is SOJOURN_HTTP_PATH.
# Flags override environment variables, which override this file.
# Durations accept the units ms, s, m, h, d and w. Sizes accept KiB, MiB and GiB.

# Name of this member (server process) in listings and logs. If empty, the host
# name is used.
name: ""

# Data directory, where the server stores everything. Required, except with --dev.
data: ""

# File with the cluster secret, as created by "sojourn keys new FILE". Required,
# unless you pass the secret itself in the environment variable SOJOURN_SECRET.
secretFile: ""

# Accept a secret file that other users of this machine can read. Some container
# platforms mount secrets that way.
secretShared: false

# Directory to serve realms from, instead of the stored realms (configuration as
# code). "sojourn realms export --to DIR" writes such a directory. Changes to its
# files apply within seconds, and the REST API cannot change these realms. Users
# stay in the data directory.
realmsDir: ""

# PEM file with custom CA certificates, trusted in addition to the system's. The
# server uses them for all outgoing TLS connections, such as LDAP, SMTP, webhooks
# and scripts. Connections between members use cluster.tlsCA instead. The file is
# read at startup.
ca: ""

# Suffix of the universal IDs in the AM REST API, as in id=demo,ou=user,ou=am-config.
userSuffix: ou=am-config

# HTTP listener, HTTPS and reverse proxies.
http:
  # Listen address and port, as HOST:PORT. Use 0.0.0.0 to listen on all interfaces.
  # Port 0 selects a free port, which the server prints on standard output.
  addr: 127.0.0.1:8080
  # Deployment path (context path), the prefix of all URLs.
  path: /am
  # PEM file with the TLS certificate chain. Set both http.tlsCert and http.tlsKey
  # to serve HTTPS. The server reloads a renewed certificate without a restart.
  tlsCert: ""
  # PEM file with the private key for http.tlsCert.
  tlsKey: ""
  # Public base URL without a path, such as https://login.example.com. Links in
  # emails and other absolute URLs start with it, and its host name is used in the
  # SMTP greeting. It overrides the URL that is stored in the cluster. Without
  # either, the URL is derived from http.addr.
  publicURL: ""
  # max-age of the Strict-Transport-Security (HSTS) header. The default is one year,
  # and 0s omits the header.
  hsts: 8760h
  # CORS: web origins that may call the API with credentials, such as
  # https://app.example.com, or capacitor://localhost for an app in a web view.
  origins: []
  # IP addresses or CIDR networks of trusted reverse proxies. For their requests,
  # the client IP is read from X-Forwarded-For, or from Forwarded if that is absent.
  # A proxy that sets only Forwarded must remove X-Forwarded-For from requests.
  proxies: []
  # Use the request header X-ForgeRock-TransactionId as the transaction ID in logs
  # and audit events.
  trustTransactionID: false

# Automatic HTTPS with a certificate from Let's Encrypt or another ACME certificate
# authority (CA). Use the same values on all members.
acme:
  # Serve HTTPS with a certificate for the host name in http.publicURL, and renew it
  # automatically. The CA must reach the members at port 443 of that name.
  enabled: false
  # Agree to the CA's terms of service, which acme.enabled requires. Those of
  # Let's Encrypt are at https://letsencrypt.org/repository/.
  acceptTerms: false
  # Directory URL of the CA.
  directory: https://acme-v02.api.letsencrypt.org/directory
  # Contact email address, which the CA stores when it creates the account.
  email: ""

# Session cookie and load balancer cookie.
cookie:
  # Name of the session cookie.
  name: iPlanetDirectoryPro
  # Set the Secure attribute: true or false. If empty, it is true when
  # http.publicURL is an https URL, or when there is no public URL and http.tlsCert is set.
  secure:
  # Set the HttpOnly attribute.
  httpOnly: true
  # SameSite attribute: off (omit it), lax, strict or none. The value none requires
  # a secure cookie.
  sameSite: "off"
  # Cookie domains. The server sets one cookie for each domain. They override
  # those that are stored in the cluster. Without either, it sets a host-only cookie.
  domains: []
  # Name of the load balancer cookie. Sojourn does not need sticky sessions, but AM
  # clients expect this cookie.
  lbName: amlbcookie
  # Value of the load balancer cookie.
  lbValue: "01"

# Clustering for high availability. All members share the cluster secret. Each
# member uses one port, with both TCP and UDP, for traffic between members.
cluster:
  # Listen address for traffic between members, as HOST:PORT. If empty, the server
  # runs alone.
  addr: ""
  # Address at which other members reach this one, as HOST:PORT. If empty,
  # cluster.addr is used. Required if cluster.addr is 0.0.0.0 or [::].
  advertise: ""
  # Cluster addresses of the members to join, each as HOST:PORT. The list may include
  # this member, so all members can use the same list. Unreachable members are retried.
  join: []
  # Number of members required to bootstrap a new cluster, from 1 to 9. All initial
  # members need the same value, which must be more than half of the planned members.
  # With 1 and an empty cluster.join, the member bootstraps a cluster immediately.
  # With 1 and a cluster.join list, it waits to join an existing cluster. A member
  # that already belongs to a cluster never bootstraps a new one.
  expect: 1
  # Names of the members that bootstrap a new cluster together, instead of
  # cluster.expect. Members with other names only join. Use it if members that are
  # added later have the same configuration, as with autoscaling.
  initialMembers: []
  # Availability zone of this member, such as eu-west-1a. With members in three or
  # more zones, the cluster survives the loss of one zone.
  zone: ""
  # File that contains the zone, read at startup if cluster.zone is empty.
  zoneFile: ""
  # Run this member in a standby site for disaster recovery. It receives all stored
  # data, but does not vote or serve logins.
  standby: false
  # Set to 0.4.0 to keep a rollback to that release possible after all members are
  # upgraded. Features that need the new release stay off until no member sets it.
  compatibleWith: ""
  # Multiplier for all timeouts between members, from 1 to 10. Raise it for slow
  # hosts or networks; failures are then detected later. Use the same value on all members.
  slow: 1
  # PEM file with this member's certificate, for mutual TLS with your own PKI. Set
  # all of cluster.tlsCert, cluster.tlsKey and cluster.tlsCA, or none. By default,
  # certificates are derived from the cluster secret.
  tlsCert: ""
  # PEM file with the private key for cluster.tlsCert.
  tlsKey: ""
  # PEM file with the CA certificates that sign the members' certificates.
  tlsCA: ""

# Replication of logins in progress.
journeys:
  # Number of members that hold each login in progress in memory: 1, 3 or 5, limited
  # by the size of the cluster. With 3, a login survives the failure of one member,
  # and with 5 of two. With 1, the user must start again, as in AM. Use the same
  # value on all members. The realm setting journeys.replicas overrides it.
  replicas: 3

# Encryption at rest.
encryption:
  # Encrypt the data directory. You cannot change this for an existing data directory.
  enabled: false
  # File with the encryption key: 32 random bytes in base64. If empty, the key is
  # derived from the cluster secret.
  keyFile: ""

# Outgoing requests of logout webhooks and back-channel logout.
webhooks:
  # Hosts, as NAME or NAME:PORT, that webhooks and back-channel logout may call
  # without TLS or at loopback and link-local addresses. All other hosts require
  # HTTPS and cannot have such an address, which protects against server-side
  # request forgery (SSRF).
  hosts: []

# Hosts that journey scripts and nodes may call, and variables that they can read.
scripts:
  # Allowlist of hosts that scripts, nodes and custom identity providers may call.
  # An entry is NAME, NAME:PORT, *.example.com, or * for all hosts. Loopback,
  # link-local and cloud metadata addresses need an entry without a wildcard.
  hosts: []
  # Directory with one file for each variable or secret that scripts and node
  # placeholders use, such as esv.mail.host. Names that start with esv. or am. can
  # also be environment variables, such as ESV_MAIL_HOST.
  values: ""

# Forward proxy for outgoing HTTP requests, such as those of identity providers,
# webhooks and scripts. SMTP and LDAP always connect directly.
outboundProxy:
  # URL of the proxy, such as http://proxy.example.com:3128. If empty, requests
  # connect directly.
  url: ""
  # Use the variables HTTPS_PROXY, HTTP_PROXY and NO_PROXY instead of
  # outboundProxy.url.
  fromEnvironment: false
  # User name for Basic authentication at the proxy.
  user: ""
  # File with the password for outboundProxy.user.
  passwordFile: ""
  # Hosts to reach directly. An entry is NAME (with its subdomains), NAME:PORT,
  # .example.com (only subdomains), an IP address or a range such as 10.0.0.0/8.
  noProxy: []

# Accept client-side session tokens from PingAM during a migration, so that users
# stay logged in. Use the same values on all members.
migration:
  # Last day on which AM's tokens are accepted, such as 2027-01-31 (UTC), or an
  # RFC 3339 timestamp. If empty, AM's tokens are not accepted.
  until: ""
  # AM's statelessSigningType: NONE, HS256, HS384, HS512, RS256, ES256, ES384 or ES512.
  signing: HS256
  # AM's statelessEncryptionType: NONE, DIRECT, AES_KEYWRAP or RSA.
  encryption: DIRECT
  # Up to four key files for verifying AM's tokens. Each contains the HMAC secret as
  # AM exports it, or a public key or certificate in PEM.
  signingKeys: []
  # Up to four key files for decrypting AM's tokens. Each contains the AES secret in
  # base64, or an RSA private key in PEM.
  encryptionKeys: []
  # AM realms that have another path in Sojourn, each in the form /customers=/alpha.
  realms: []

# SMTP server for outgoing email.
mail:
  # Host name of the SMTP server. It overrides the server that is stored in the cluster.
  host: ""
  # Port of the SMTP server. With 0, the port depends on mail.tls: 587 for starttls,
  # 465 for tls and 25 for none.
  port: 0
  # Encryption of the SMTP connection: starttls, tls (implicit TLS) or none. The
  # server never falls back to an unencrypted connection.
  tls: starttls
  # Limit on the emails that the cluster sends to one SMTP server in a minute, not
  # counting login codes and links. Set it below the server's rate limit to leave
  # room for those. With 0, the cluster slows down only when the server refuses an
  # email.
  maxPerMinute: 0
  # PEM file with the CA certificates for the SMTP server. If set, it replaces both
  # the system's certificates and the top-level key ca.
  caFile: ""
  # User name for SMTP authentication. If empty, the server does not authenticate.
  user: ""
  # File with the password for mail.user.
  passwordFile: ""
  # Client ID for SMTP authentication with OAuth (XOAUTH2) instead of a password.
  oauthClientID: ""
  # File with the client secret for mail.oauthClientID. It is read again for each
  # access token.
  oauthClientSecretFile: ""
  # Tenant ID for Microsoft 365. It selects Microsoft's token endpoint and scope.
  oauthTenant: ""
  # File with a refresh token, as Gmail requires. If empty, the server uses the
  # client credentials grant.
  oauthRefreshTokenFile: ""
  # Token endpoint. If empty, it is Microsoft's with mail.oauthTenant, and otherwise
  # Google's.
  oauthTokenURL: ""
  # Scope for the client credentials grant. If empty, it is that of Exchange Online
  # with mail.oauthTenant.
  oauthScope: ""
  # Sender address, such as Accounts <no-reply@example.com>. An email template can
  # override it. Required if mail.host is set.
  from: ""

# Password hashing.
argon2:
  # CPU instruction sets not to use for hashing: avx512, avx2 or both. The hashes
  # stay the same but take longer to compute.
  without: []
  # Leave imported password hashes unchanged, so that you can return to the previous
  # system. By default, hashes with little or no work factor are hashed again on
  # import, and weaker hashes are upgraded at the user's next login. Use the same
  # value on all members.
  keepImported: false

# Size limits, timeouts and overload protection. Each limit applies to one member.
limits:
  # Maximum size of a request body. Larger requests get 413.
  body: 256KiB
  # Maximum size of a request body for the configuration API and for user imports.
  adminBody: 8MiB
  # Maximum total size of a request's headers. Larger requests get 431.
  header: 32KiB
  # Timeout for reading a request's headers.
  headerTime: 5s
  # Timeout for reading a request's body.
  readTime: 15s
  # Timeout for the whole exchange, until the client has received the response.
  writeTime: 30s
  # Keep-alive timeout for idle connections. Keep it longer than your load
  # balancer's idle timeout (often 60s), or the load balancer may return 502.
  idleTime: 2m
  # Timeout for processing one request. Slower requests get 503.
  requestTime: 10s
  # During a graceful shutdown, the time that running requests get to finish.
  drainTime: 15s
  # During a graceful shutdown, the time for handing logins in progress over to
  # other members. Your process manager must wait longer than limits.handoverTime plus
  # limits.drainTime before it kills the server. limits.noticeTime runs during the
  # handover and adds nothing to that sum.
  handoverTime: 30s
  # During a graceful shutdown, the minimum time that the member keeps serving after
  # its readiness check starts returning 503. Set it to the time that your load
  # balancer needs to notice. It cannot exceed limits.handoverTime.
  noticeTime: 0s
  # Maximum number of open connections. At the limit, a new connection replaces the
  # one that has been idle longest, or gets 503 if none is idle.
  connections: 20000
  # Maximum number of concurrent requests. Further requests get 503.
  requests: 2048
  # Part of limits.requests that new logins cannot use. Under overload, logins in
  # progress and existing sessions therefore keep working.
  reserved: 512
  # Maximum number of open notification streams. A quarter of them is reserved for
  # administrators and for holders of the cluster secret.
  streams: 1000
  # Number of concurrent password checks. 0 means one per CPU.
  hashWorkers: 0
  # Maximum number of queued password checks. Further logins get 503.
  hashQueue: 256
  # Maximum number of logins in progress in memory. Further logins get 503.
  journeys: 250000
  # Maximum number of sessions cached in memory. Other sessions are read from disk.
  # If memory is limited, the cache uses at most a quarter of it.
  sessions: 1000000
  # Minimum free disk space. Below it, the server stores nothing new. Below half of
  # it, the server rejects all writes. Both cases return 503.
  minFreeDisk: 512MiB

# Server log, written to standard error.
log:
  # Log level: debug, info, warn or error.
  level: info
  # Log format: text or json.
  format: text
  # Access log: write one line for each request.
  access: false

# Audit log.
audit:
  # File that gets one JSON line for each session that this member creates, changes
  # or ends. If empty, these lines go to the server log at level debug.
  file: ""
  # Directory for the four audit files in AM's format: access.audit.json,
  # activity.audit.json, authentication.audit.json and config.audit.json.
  folder: ""
  # Size in MiB at which a file in audit.folder is rotated.
  size: 100
  # Number of rotated audit files to retain.
  keep: 10
  # Write the audit events in AM's format to standard output.
  output: false
  # Send the audit events in AM's format to syslog: local, udp://HOST:PORT or
  # tcp://HOST:PORT.
  syslog: ""

# Sojourn serves Prometheus metrics at /am/metrics and at the paths that PingAM uses
# for metrics.
metrics:
  # User name for HTTP basic authentication of metrics requests.
  user: prometheus
  # File with the password for metrics.user. If empty, http.addr serves no metrics,
  # except to local requests with --dev.
  passwordFile: ""
  # Separate listen address that serves only metrics, as HOST:PORT.
  addr: ""
  # Serve metrics at metrics.addr without authentication.
  withoutPassword: false

# Login history, as shown by "sojourn logins".
logins:
  # Retention period of the login history. The default is 30 days.
  keep: 720h
  # Maximum number of retained records of each kind: logins that succeeded, that
  # failed, and that were never finished or started. A record takes about 100
  # bytes in the data directory.
  most: 2000000

# OpenTelemetry tracing.
traces:
  # URL of a collector that accepts OTLP over HTTP, such as http://collector:4318.
  collector: ""
  # Sampling rate in percent, for requests that are not already part of a trace.
  share: 100

# The link for the first administrator. "sojourn init --domain" writes these keys.
# They have an effect only at the first start of a new cluster, so you can remove
# them afterwards.
setup:
  # Username of the first administrator.
  administrator: ""
  # Hash of the link's secret. It does not reveal the link.
  linkHash: ""
  # Time at which the link expires.
  expires: ""

# LDAP directories, such as OpenLDAP or Active Directory. Each replaces the built-in
# user store of one realm, and overrides its directory that is stored in the cluster.
# These keys have no environment variables or flags.
ldap: []
#  - # Path of the realm, such as / or /alpha. Required. A realm can have one entry.
#    realm: /alpha
#    # Kind of server: generic or active-directory. With active-directory, userAttribute
#    # defaults to sAMAccountName and groupNames to short.
#    type: generic
#    # Server URLs, tried in order, such as ldaps://ldap.example.com:636. Required.
#    servers: [ldaps://ldap1.example.com:636, ldaps://ldap2.example.com:636]
#    # Encrypt ldap:// connections with StartTLS.
#    startTLS: false
#    # Allow ldap:// without StartTLS. Passwords are then sent unencrypted.
#    plaintext: false
#    # PEM file with the CA certificates for the LDAP servers. If set, it replaces
#    # both the system's certificates and the top-level key ca.
#    caFile: /etc/sojourn/ldap-ca.pem
#    # DN of the service account that searches for users. If empty, searches are anonymous.
#    # Active Directory also accepts a name such as sojourn@corp.example.com.
#    bindDN: cn=sojourn,dc=example,dc=com
#    # File with the password for bindDN.
#    passwordFile: /etc/sojourn/ldap-password
#    # Base DN of the search for users. Required.
#    baseDN: ou=people,dc=example,dc=com
#    # Attribute that contains the user name.
#    userAttribute: uid
#    # Attributes that an entered name may match if it is not a user name. An empty
#    # list turns off login by email address.
#    loginAttributes: [mail]
#    # LDAP filter that a user's entry must also match.
#    filter: (objectClass=person)
#    # Additional attributes to read. The server always reads names, email address,
#    # phone number, groups, authenticators, identity provider links and the
#    # attributes in writable.
#    attributes: [employeeType]
#    # Attributes that are never read and count as absent. Users whose authenticators
#    # are stored in such an attribute log in without them.
#    ignoredAttributes: []
#    # Whether users also get the groups that their groups are members of: true,
#    # false, or auto, which means only in Active Directory.
#    nestedGroups: auto
#    # How applications see groups: dn for distinguished names, or short.
#    groupNames: dn
#    # Only the groups directly below this entry get short names. In Active Directory,
#    # the key is optional and covers the whole subtree.
#    groupBaseDN: ou=groups,dc=example,dc=com
#    # The pwdLockoutDuration of OpenLDAP's password policy. With 0s, a locked account
#    # counts as locked until it is unlocked or logs in with its password.
#    lockoutDuration: 0s
#    # Attributes that the server may change. To lock accounts, list the directory's
#    # lock attribute: inetUserStatus, nsAccountLock, pwdAccountLockedTime or
#    # userAccountControl. To unlock accounts in Active Directory, list lockoutTime.
#    # To allow password changes in any directory, list userPassword.
#    writable: [inetUserStatus]
#    # Maximum number of connections in each of two pools, for searches and for password checks.
#    connections: 8
#    # Timeout for connecting and for each operation.
#    timeout: 5s
