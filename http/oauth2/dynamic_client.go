package oauth2

import (
	"errors"
	"net/http"

	"sojourn/http/api"
	"sojourn/http/oauth2/dynamic"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// This file has the rules that the endpoints apply only to dynamic clients.

// describeClient completes f.client from its metadata document, if it has one.
func (f *authorizeFlow) describeClient() error {
	if !f.client.Dynamic {
		return nil
	}
	c, err := f.config.Dynamic.Describe(f.r.Context(), f.r.Settings.Provider, f.client, identity.RateLimitKey(f.r.ClientIP()))
	if invalid, ok := errors.AsType[*dynamic.MetadataError](err); ok {
		return newOAuthError(errInvalidClient.code, "The client's metadata document is not valid. "+invalid.Description)
	}
	if err == nil {
		f.client = c
	}
	return err
}

// mayRedirectError reports whether an error may be sent to the redirect URI. A dynamic client chooses
// its own redirect URI, so a redirect to another device requires that the user has seen
// the consent page. Otherwise this endpoint would be an open redirector (RFC 9700 section 4.11.2).
func (f *authorizeFlow) mayRedirectError() bool {
	return !f.client.Dynamic || f.hasDecided || dynamic.IsLoopbackURI(f.redirectURI)
}

// recordClientUse extends the registration of a client that is about to get tokens for u.
func (tr tokenRequest) recordClientUse(u user) error {
	err := tr.config.Dynamic.RecordUse(tr.r.Context(), tr.r.Realm, &tr.provider, tr.client, u.Name)
	if errors.Is(err, realm.ErrNoClient) {
		return errInvalidClient
	}
	return err
}

// handlePublicCORS lets pages of any origin call an endpoint without cookies, if the realm admits
// anonymous clients and such clients need the endpoint. It does nothing if the origin is already
// allowed with cookies. It returns true if it has responded to a preflight request.
func handlePublicCORS(r *api.Request, path string) bool {
	if r.Settings == nil || r.Settings.Provider == nil || !r.Settings.Provider.DynamicClients.AdmitsAnonymous() {
		return false
	}
	h := r.Writer.Header()
	if !isNeededByDynamicClients(path) || len(r.HTTP.Header["Origin"]) == 0 || len(h["Access-Control-Allow-Origin"]) > 0 {
		return false
	}
	h.Set("Access-Control-Allow-Origin", "*")
	if r.HTTP.Method != http.MethodOptions || len(r.HTTP.Header["Access-Control-Request-Method"]) == 0 {
		h.Set("Access-Control-Expose-Headers", "Retry-After, WWW-Authenticate")
		return false
	}
	h.Set("Access-Control-Allow-Methods", "GET, POST")
	h.Set("Access-Control-Allow-Headers", "Authorization, Content-Type, MCP-Protocol-Version, *")
	h.Set("Access-Control-Max-Age", "600")
	r.Write(http.StatusNoContent, nil)
	return true
}

func isNeededByDynamicClients(path string) bool {
	switch path {
	case pathDiscovery, pathServerMetadata, pathJWKS, pathRegister, pathToken, pathRevoke, pathUserinfo:
		return true
	}
	return false
}
