replicas: 5
image: {repository: registry.example.com/sojourn, pullSecrets: [registry]}
publicURL: https://login.example.com
proxies: [10.0.0.0/8, 192.168.0.1]
secureCookie: false
settings: {SOJOURN_LOG_FORMAT: json}
authorities: company
storage: {size: 20Gi, class: fast}
service: {type: NodePort, port: 8080}
