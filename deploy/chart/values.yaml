# Number of cluster members: 3 tolerate one failure, 5 tolerate two. Changing it restarts no pod.
# See docs/guides/kubernetes.md.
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
# A value can also be a reference, such as {valueFrom: {secretKeyRef: {name: api, key: token}}}.
settings: {}

# Content of the configuration file, for keys that have no environment variable, such as ldap.
# Environment variables take precedence. Changing it restarts the pods one at a time.
config: {}

# Names of existing Secrets to mount. Each key becomes the file /secrets/NAME/KEY, for settings
# such as mail.passwordFile and ldap.caFile.
secretFiles: []

# Additions to the members' pods, in the format of the Kubernetes API.
extraEnv: []
extraEnvFrom: []
extraVolumes: []
extraVolumeMounts: []

# How each member learns its availability zone. By default, it reads the pod label
# topology.kubernetes.io/zone, which Kubernetes 1.35 and later copy from the node.
zone:
  # Read the node's label in an init container, for older Kubernetes versions. This creates a
  # ServiceAccount, and a ClusterRole that allows it to get nodes.
  fromNode: false
  # A fixed zone for all members of this release.
  name: ""

# Spread the members evenly over zones and nodes. ScheduleAnyway is a preference, and
# DoNotSchedule is a requirement.
spread:
  zones: ScheduleAnyway
  nodes: ScheduleAnyway

# If not empty, replaces the constraints that "spread" creates.
topologySpreadConstraints: []

nodeSelector: {}
affinity: {}
tolerations: []
priorityClassName: ""
podAnnotations: {}
podLabels: {}

# Omit the user and group ID 65532, for platforms that assign their own, such as OpenShift.
platformAssignsUser: false

# Scheduled backups. The backup pods use the members' nodeSelector and tolerations.
backup:
  # A cron schedule, such as "0 3 * * *". If empty, there are no backups.
  schedule: ""
  # Time zone of the schedule, such as Europe/Paris. Defaults to that of the Kubernetes controller.
  timeZone: ""
  # Number of backups to retain.
  keep: 14
  # The volume for the backups, such as {persistentVolumeClaim: {claimName: login-backups}}.
  volume: {}
  podAnnotations: {}
  podLabels: {}
  resources: {}

# Run this release as a standby site for disaster recovery. Requires existingSecret, with the
# cluster secret of the primary site.
standby: false

# Cluster addresses of the other site, as HOST:PORT: of the primary site for a standby site, and
# the reverse. Members read them at their next start.
otherSite: []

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
  annotations: {}
  labels: {}

# The headless Service through which the members find each other.
membersService:
  annotations: {}
  labels: {}

# DNS domain of the Kubernetes cluster.
clusterDomain: cluster.local
