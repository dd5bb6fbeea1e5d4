existingSecret: primary
clusterDomain: standby.example
standby: true
otherSite: ["login-members.apps.svc.primary.example:7946"]
zone: {name: eu-central-1}
platformAssignsUser: true
topologySpreadConstraints:
  - maxSkew: 1
    topologyKey: example.com/rack
    whenUnsatisfiable: ScheduleAnyway
    labelSelector: {matchLabels: {app.kubernetes.io/instance: login}}
