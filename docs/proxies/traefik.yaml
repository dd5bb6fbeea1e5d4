# Traefik example (dynamic configuration) for versions 2.11 and 3. It balances
# login.example.com over three Sojourn members, and protects app.example.com with forward auth.
#
# forwardAuth accepts only one address. To fail over between members, it calls Traefik itself
# on an internal entry point. Add that entry point to the static configuration:
#
#   entryPoints:
#     members:
#       address: 127.0.0.1:8079
#       forwardedHeaders: {trustedIPs: [127.0.0.1/32]}
#
# The members then see 127.0.0.1 as an additional proxy, so list it in http.proxies.
http:
  routers:
    login:
      rule: Host(`login.example.com`)
      service: sojourn
      middlewares: [again]
    question:
      entryPoints: [members]
      rule: PathPrefix(`/am/forward-auth`)
      service: sojourn
      middlewares: [again]
    application:
      rule: Host(`app.example.com`)
      service: application
      middlewares: [signed-in]
  middlewares:
    again:
      retry: {attempts: 3, initialInterval: 50ms}
    signed-in:
      forwardAuth:
        address: http://127.0.0.1:8079/am/forward-auth?realm=/
        # Replace matching request headers with Sojourn's. This removes forged identity
        # headers, in every spelling that an application may read as Remote-User.
        authResponseHeadersRegex: (?i)^Remote[^a-z0-9]
        # Forward the visitor's cookies without Sojourn's session cookie.
        authResponseHeaders: [Cookie]
        # Enable the next line on Traefik 3.6.9 or later, which warns if the option is missing.
        # Older versions reject the whole file if it is set.
        # maxResponseBodySize: 65536
  services:
    sojourn:
      loadBalancer:
        healthCheck: {path: /am/json/health/ready, interval: 2s, timeout: 1s}
        servers:
          - url: http://10.0.0.1:8080
          - url: http://10.0.0.2:8080
          - url: http://10.0.0.3:8080
    application:
      loadBalancer:
        servers:
          - url: http://127.0.0.1:3000
