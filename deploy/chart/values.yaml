# Number of cluster members: 3 tolerate one failure, 5 tolerate two. See docs/guides/containers.md.
replicas: 3

image:
  repository: sojourn
  # Defaults to the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
  # Names of image pull Secrets for a private registry.
  pullSecrets: []

# URL at which users and applications reach Sojourn, such as https://login.example.com.
# Required for OpenID Connect and for links in emails.
publicURL: ""

# Trusted proxies: IP addresses or networks of the ingress controller. Sojourn reads the client
# IP address from X-Forwarded-For only in requests from these addresses.
proxies: []

# Mark cookies as Secure. Set to false only if browsers connect over plain HTTP.
secureCookie: true

# Additional configuration as environment variables, such as SOJOURN_LOG_FORMAT: json.
# See docs/reference/configuration.md for all variables.
settings: {}

# Name of an existing Secret whose key "secret" holds the cluster secret, as written by
# "sojourn keys new". If empty, the chart generates a secret at the first installation and
# preserves it. Required for tools that render the chart offline, such as Argo CD.
existingSecret: ""

# Name of a ConfigMap whose key "ca.crt" holds additional CA certificates to trust for outgoing
# connections, such as LDAP and SMTP.
authorities: ""

# The persistent volume of each member.
storage:
  size: 10Gi
  # Defaults to the default StorageClass.
  class: ""

resources:
  requests:
    cpu: 500m
    memory: 512Mi
  limits:
    memory: 2Gi

service:
  type: ClusterIP
  port: 80

# DNS domain of the Kubernetes cluster.
clusterDomain: cluster.local
