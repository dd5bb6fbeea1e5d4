# Sojourn server configuration. "sojourn config sample" prints all keys with their defaults
# and descriptions. Run "sojourn config check FILE" to validate this file before a restart.

data: /var/lib/sojourn

# The cluster secret, created at the first start. All members of a cluster need the same secret.
secretFile: /etc/sojourn/secret

# Additional CA certificates (PEM) to trust for outgoing connections, such as LDAP and SMTP.
# ca: /etc/sojourn/ca.pem

http:
  addr: 127.0.0.1:8080

# The audit log of logins and changes: four JSON files, each about 1 GiB at most with rotation.
audit:
  folder: /var/log/sojourn
