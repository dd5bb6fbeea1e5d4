# Envoy example: the HTTP filters of a listener that protects an application with forward auth.
# Define an Envoy cluster named "sojourn" that contains the Sojourn members.
http_filters:
  # Remove forged identity headers, in every spelling that an application may read as
  # Remote-User.
  - name: forged
    typed_config:
      "@type": type.googleapis.com/envoy.extensions.filters.http.lua.v3.Lua
      default_source_code:
        inline_string: |
          function envoy_on_request(request)
            local forged = {}
            for name in pairs(request:headers()) do
              if name:lower():find("^remote%W") then forged[#forged + 1] = name end
            end
            for _, name in ipairs(forged) do request:headers():remove(name) end
          end
  - name: envoy.filters.http.ext_authz
    typed_config:
      "@type": type.googleapis.com/envoy.extensions.filters.http.ext_authz.v3.ExtAuthz
      # Return 503 if Sojourn is unavailable. Envoy's default is 403.
      status_on_error: {code: ServiceUnavailable}
      allowed_headers:
        patterns: [{exact: cookie}, {exact: accept}, {exact: x-requested-with}, {exact: x-forwarded-proto},
          {prefix: x-http-method}, {exact: x-method-override}, {exact: x-original-url}, {exact: x-rewrite-url}]
      http_service:
        server_uri: {uri: sojourn:8080, cluster: sojourn, timeout: 1s}
        # Envoy appends the path and query of the original request.
        path_prefix: /am/forward-auth/envoy;realm=root
        authorization_response:
          allowed_upstream_headers:
            # The cookie header contains the visitor's cookies without Sojourn's session cookie.
            patterns: [{prefix: remote-}, {exact: cookie}]
  - name: envoy.filters.http.router
    typed_config:
      "@type": type.googleapis.com/envoy.extensions.filters.http.router.v3.Router
