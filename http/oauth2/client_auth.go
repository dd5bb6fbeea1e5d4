package oauth2

import (
	"errors"
	"log/slog"
	"net/http"
	"net/url"
	"strings"

	"sojourn/http/api"
	"sojourn/internal/realm"
)

// requireClient authenticates the request's client and records it as the caller for auditing. It
// logs failed authentication.
func (s *Server) requireClient(r *api.Request, params *paramReader) (*realm.Client, error) {
	c, clientID, err := s.authenticateClient(r, params)
	if oauthErr, ok := errors.AsType[oauthError](err); ok {
		s.logClientError(r, oauthErr, clientID, "")
	}
	if err == nil {
		r.CallerID = clientCallerID(c.ID)
	}
	return c, err
}

// clientCallerID returns PingAM's name for a client in the audit log, which cannot be mistaken for a
// user or the operator.
func clientCallerID(clientID string) string { return "id=" + clientID + ",ou=agent" }

// authenticateClient verifies the client's secret or JWT assertion and returns the client. It
// returns the claimed client ID even on failure, for logging. A secret is accepted in the Basic
// header or in the form, but not in both, unless the client is registered for private_key_jwt.
func (s *Server) authenticateClient(r *api.Request, params *paramReader) (c *realm.Client, clientID string, err error) {
	clientID, secret := params.get("client_id", maxParamBytes), params.get("client_secret", maxParamBytes)
	rawSecret := secret
	if params.err != nil {
		return nil, clientID, params.err
	}
	if params.Get("client_assertion") != "" {
		if secret != "" || len(r.HTTP.Header["Authorization"]) > 0 {
			return nil, clientID, errMultipleAuthMethods
		}
		c, err = s.verifyClientAssertion(r.Context(), r.Realm, params.Query, assertionAudiences(s.rootIssuer(r), r.Realm, r.RealmPath()), r.Now)
		return c, clientID, err
	}
	if authHeaders := r.HTTP.Header["Authorization"]; len(authHeaders) > 0 {
		name, password, ok := r.HTTP.BasicAuth()
		rawSecret, name, password = password, decodeBasicCredential(name), decodeBasicCredential(password)
		switch {
		case !ok || len(authHeaders) > 1:
			return nil, clientID, errInvalidClient
		case secret != "" || clientID != "" && clientID != name:
			return nil, clientID, errMultipleAuthMethods
		}
		clientID, secret = name, password
	}
	if clientID == "" {
		return nil, clientID, errInvalidClient
	}
	c, err = s.config.Clients.Client(r.Context(), r.Realm, clientID)
	switch {
	case errors.Is(err, realm.ErrNoClient):
		return nil, clientID, errInvalidClient
	case err != nil:
		return nil, clientID, err
	case c.RequiresAssertion() && !c.Created.IsZero():
		return nil, clientID, errAssertionRequired
	case c.RequiresAssertion(): // release 0.3.0 stored the client and ignored its method, so its application may rely on that
		r.WarnOnce("auth method "+string(r.Realm)+" "+c.ID,
			"private_key_jwt is not enforced for a client that was created before release 0.4.0: to enforce it, remove the client and add it again",
			slog.String("application", c.ID))
	}
	if c.Public { // public clients have no secret to verify
		return c, clientID, nil
	}
	valid, err := s.secretLimiter.verifySecret(c, secret, r.ClientIP(), r.Now)
	if err == nil && !valid && secret != rawSecret {
		secret = rawSecret
		valid, err = s.secretLimiter.verifySecret(c, secret, r.ClientIP(), r.Now)
	}
	switch {
	case err != nil:
		return nil, clientID, err
	case !valid:
		return nil, clientID, errInvalidClient
	}
	s.recordSecret(r, c, secret)
	return c, clientID, nil
}

var (
	errMultipleAuthMethods = invalidRequest("The client must use only one authentication method")
	errAssertionRequired   = oauthError{http.StatusUnauthorized, errInvalidClient.code, "The client is registered for private_key_jwt: send a client_assertion, or change its tokenEndpointAuthMethod"}
)

// decodeBasicCredential URL-decodes a client ID or secret from a Basic header (RFC 6749 section
// 2.3.1). It returns s unchanged if decoding fails, because some clients skip the encoding.
func decodeBasicCredential(s string) string {
	decoded, err := url.QueryUnescape(s)
	if err != nil {
		return s
	}
	return decoded
}

// bearerToken returns the access token from the request's Authorization header or form body (RFC
// 6750).
func bearerToken(r *api.Request) (string, error) {
	if authHeaders := r.HTTP.Header["Authorization"]; len(authHeaders) > 0 {
		scheme, token, _ := strings.Cut(authHeaders[0], " ")
		if len(authHeaders) > 1 || !strings.EqualFold(scheme, "Bearer") || token == "" {
			return "", errInvalidToken
		}
		return strings.TrimSpace(token), nil
	}
	body, err := r.Form()
	if err != nil {
		return "", err
	}
	params := paramReader{Query: body}
	token := params.get("access_token", maxAccessTokenBytes)
	if params.err == nil && token == "" {
		return "", errInvalidToken
	}
	return token, params.err
}
