// Package forwardauth implements forward auth: a reverse proxy asks whether a request may reach an
// application, and receives the user's identity in response headers.
//
// The path determines which headers describe the original request. The headers cannot be detected
// automatically, because proxies pass on client headers that they do not set themselves:
//
//	/forward-auth            X-Forwarded-Method, -Proto, -Host, -Uri: Traefik, Caddy, HAProxy, Apache
//	/forward-auth/nginx      X-Original-URL and -Method
//	/forward-auth/envoy/...  the request's own method, host and rest of the path
//
// The proxy states its requirements for the session in the query, as in "?realm=/&group=staff", or
// names a stored application that has them, as in "?realm=/&application=wiki". Envoy
// forwards the application's query, so its requirements precede the original path instead:
// "/forward-auth/envoy;realm=root;acr=2/...".
//
// An application's path rules add to the access decision, and the policy set in "?realm=/&policySet=NAME" or in the
// application is evaluated after it. Both need the original method and URL, and refuse a request without them.
package forwardauth
