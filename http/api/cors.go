package api

import (
	"fmt"
	"net/http"
	"strings"

	"golang.org/x/net/http/httpguts"

	"sojourn/http/wire"
)

// corsPolicy lets web pages from the listed origins call the API with cookies. Responses to other
// origins have no CORS headers.
type corsPolicy struct{ origins map[string]struct{} }

//nolint:gochecknoglobals // built once, never changed
var (
	varyOrigin  = []string{"Origin"}
	corsTrue    = []string{"true"}
	corsMethods = []string{"GET, POST, PUT, PATCH, DELETE, OPTIONS"}
	corsMaxAge  = []string{"600"}
	corsExposed = []string{"Content-API-Version, ETag, Retry-After, WWW-Authenticate, X-ForgeRock-TransactionId"}
)

const corsDefaultHeaders = "Accept-API-Version, Content-Type, X-Requested-With, X-Requested-Platform, Authorization, " +
	"Accept-Language, If-Match, If-None-Match, X-OpenAM-Username, X-OpenAM-Password"

// maxAllowHeadersBytes limits the size of Access-Control-Allow-Headers in a preflight response.
const maxAllowHeadersBytes = 4 << 10

// newCORSPolicy returns a policy that allows cross-origin requests from the given origins, or an
// error if one of them is malformed.
func newCORSPolicy(origins []string) (corsPolicy, error) {
	policy := corsPolicy{origins: make(map[string]struct{}, len(origins))}
	for _, origin := range origins {
		parsed, err := wire.ParseOrigin(origin)
		if err != nil {
			return corsPolicy{}, fmt.Errorf("api: Origins: %w", err)
		}
		policy.origins[parsed] = struct{}{}
	}
	return policy, nil
}

// allowsOrigin reports whether the request's Origin header is in the allowlist. The comparison
// ignores case, because apps and browser extensions may send uppercase origins.
func (p corsPolicy) allowsOrigin(r *http.Request) bool {
	sent := r.Header["Origin"]
	if len(sent) != 1 || len(p.origins) == 0 {
		return false
	}
	origin := strings.ToLower(sent[0])
	_, listed := p.origins[origin]
	if port := strings.LastIndexByte(origin, ':'); !listed && port > 0 {
		_, listed = p.origins[wire.AnyPortOf(origin[:port])]
	}
	return listed
}

// isCacheable reports whether responses to an HTTP method can be cached. OPTIONS counts because
// browsers cache preflight responses.
func isCacheable(method string) bool {
	return method == http.MethodGet || method == http.MethodHead || method == http.MethodOptions
}

// handle adds CORS headers to the response if the request's origin is in the allowlist or is
// accepted by the optional function allowExtra. It returns true if it has responded to a preflight
// request. "Vary: Origin" is set only if the response is cacheable or the request has an Origin
// header. Other responses omit it to save allocations: one more header would make net/http grow its
// header map twice.
func (p corsPolicy) handle(w http.ResponseWriter, r *http.Request, allowExtra func(origin string) bool) bool {
	if len(p.origins) == 0 && allowExtra == nil {
		return false
	}
	h := w.Header()
	origin := r.Header["Origin"]
	if len(origin) > 0 || isCacheable(r.Method) {
		h["Vary"] = varyOrigin
	}
	if !p.allowsOrigin(r) && (allowExtra == nil || len(origin) != 1 || !allowExtra(origin[0])) {
		return false
	}
	h["Access-Control-Allow-Origin"] = origin[:1:1] // echo the origin exactly, because browsers compare it byte for byte
	h["Access-Control-Allow-Credentials"] = corsTrue
	if r.Method == http.MethodOptions && len(r.Header["Access-Control-Request-Method"]) > 0 {
		h["Access-Control-Allow-Methods"] = corsMethods
		h["Access-Control-Allow-Headers"] = []string{allowedHeaders(r.Header["Access-Control-Request-Headers"])}
		h["Access-Control-Max-Age"] = corsMaxAge
		w.WriteHeader(http.StatusNoContent)
		return true
	}
	h["Access-Control-Expose-Headers"] = corsExposed
	return false
}

// allowedHeaders returns the value of Access-Control-Allow-Headers: the headers that PingAM's
// clients use, plus every header that the preflight requested. Monitoring tools add headers such as
// traceparent, baggage and sentry-trace to every request. Allowing them is safe because an allowed
// origin can already send the user's cookies.
func allowedHeaders(requested []string) string {
	all := corsDefaultHeaders
	for _, line := range requested {
		for name := range strings.SplitSeq(line, ",") {
			if name = strings.TrimSpace(name); httpguts.ValidHeaderFieldName(name) && len(all)+len(name) < maxAllowHeadersBytes {
				all += ", " + name
			}
		}
	}
	return all
}

// checkCSRF implements PingAM's CSRF protection. A state-changing request that authenticates with
// the session cookie must have an X-Requested-With or Accept-API-Version header, which a cross-site
// form cannot send.
func (h *Handler) checkCSRF(r *Request) error {
	switch r.HTTP.Method {
	case http.MethodGet, http.MethodHead, http.MethodOptions:
		return nil
	}
	if len(r.HTTP.Header["X-Requested-With"]) > 0 || len(r.HTTP.Header["Accept-Api-Version"]) > 0 {
		return nil
	}
	if len(r.HTTP.Header["Cookie"]) == 0 || r.globalSettings().NoCSRFFilter || len(r.CookieTokens()) == 0 {
		return nil
	}
	if _, from := r.Token(); from == InHeader {
		return nil
	}
	return errCSRF
}
