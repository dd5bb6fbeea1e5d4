package oauth2

import (
	"net/http"
	"strings"
)

// WellKnownPrefixes returns the /.well-known/ paths under which clients request an issuer's metadata
// (RFC 8414 sections 3 and 5). A client appends the issuer's path to such a prefix. The prefixes are
// relative to the host, not to the context path.
func WellKnownPrefixes() []string {
	return []string{"/" + pathServerMetadata + "/", "/" + pathDiscovery + "/"}
}

// WellKnownHandler returns the handler for the URLs under prefix, which is one of WellKnownPrefixes. It
// rewrites the URL so that the prefix follows the issuer's path, and passes the request to handler,
// which is the result of Server.Handler. Both URL forms therefore support the same issuers.
func WellKnownHandler(prefix string, handler http.Handler) http.Handler {
	wellKnown := strings.TrimSuffix(prefix, "/")
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		r = r.Clone(r.Context())
		for _, path := range []*string{&r.URL.Path, &r.URL.RawPath} {
			if issuerPath, ok := strings.CutPrefix(*path, wellKnown); ok {
				*path = issuerPath + wellKnown
			}
		}
		handler.ServeHTTP(w, r)
	})
}
