package oauth2

import (
	"net/http"
	"strings"
)

// WellKnownPrefixes returns the URL paths, relative to the host and not to the context path, that
// are followed by an issuer's path to request its metadata (RFC 8414 sections 3 and 5).
func WellKnownPrefixes() []string {
	return []string{"/" + pathServerMetadata + "/", "/" + pathDiscovery + "/"}
}

// WellKnownHandler returns the handler for the URLs under prefix, which is one of WellKnownPrefixes.
// It moves the prefix behind the issuer's path, and passes the request to the result of
// Server.Handler, so that it supports the same issuer forms.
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
