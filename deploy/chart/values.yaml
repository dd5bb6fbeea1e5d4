# Members of the cluster: 3 go on without one, 5 without two. See docs/guides/cluster.md.
replicas: 3

image:
  repository: sojourn
  # Empty: the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
  # Names of secrets for a private registry.
  pullSecrets: []

# How clients reach the cluster, such as https://login.example.com.
publicURL: ""

# Addresses or networks of the ingress, whose X-Forwarded-For is believed.
proxies: []

# Clients come by https alone: cookies are for https then.
secureCookie: true

# More settings by their variables, such as SOJOURN_LOG_FORMAT: json. "sojourn config
# sample" has all of them.
settings: {}

# A secret of your own with the key "secret", as "sojourn keys new" writes it. Empty: one is
# made at the first installation and kept from then on. Tools that render charts without
# looking into the cluster need their own.
existingSecret: ""

# A config map of your own with the key "ca.crt": authorities that members believe beside the
# system's, wherever they call others.
authorities: ""

storage:
  size: 10Gi
  # Empty: the cluster's default class.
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

# The domain of the Kubernetes cluster's own names.
clusterDomain: cluster.local
