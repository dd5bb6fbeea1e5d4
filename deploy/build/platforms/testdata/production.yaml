replicas: 6
publicURL: https://login.example.com
proxies: [10.0.0.0/8]
zone: {fromNode: true}
spread: {zones: DoNotSchedule}
nodeSelector: {pool: login}
tolerations: [{key: dedicated, operator: Equal, value: login, effect: NoSchedule}]
affinity:
  nodeAffinity:
    requiredDuringSchedulingIgnoredDuringExecution:
      nodeSelectorTerms: [{matchExpressions: [{key: spot, operator: DoesNotExist}]}]
priorityClassName: system-cluster-critical
podAnnotations: {prometheus.io/scrape: true, prometheus.io/port: 8080}
podLabels: {team: identity, app.kubernetes.io/name: other}
service: {annotations: {example.com/internal: "true"}, labels: {team: identity}}
membersService: {annotations: {example.com/export: "true"}}
authorities: company
secretFiles: [smtp, ldap]
settings:
  SOJOURN_LIMITS_SESSIONS: 1000000
  ESV_TOKEN: {valueFrom: {secretKeyRef: {name: api, key: token}}}
config:
  mail: {host: smtp.example.com, from: login@example.com, user: login, passwordFile: /secrets/smtp/password}
  ldap:
    - realm: /corp
      servers: [ldaps://ldap.example.com]
      bindDN: cn=sojourn,dc=example,dc=com
      passwordFile: /secrets/ldap/password
      baseDN: ou=people,dc=example,dc=com
extraEnv: [{name: GOMAXPROCS, value: "4"}]
extraEnvFrom: [{configMapRef: {name: scripts}}]
extraVolumes: [{name: audit, emptyDir: {}}]
extraVolumeMounts: [{name: audit, mountPath: /audit}]
backup:
  schedule: 0 3 * * *
  timeZone: Europe/Paris
  keep: 7
  volume: {persistentVolumeClaim: {claimName: login-backups}}
  podAnnotations: {sidecar.istio.io/inject: "false"}
  resources: {requests: {memory: 128Mi}}
