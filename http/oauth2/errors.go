package oauth2

import (
	"cmp"
	"errors"
	"net/http"
	"net/url"

	"sojourn/cts/grant"
	"sojourn/http/api"
	"sojourn/http/wire"
)

// oauthError is an OAuth 2.0 error response (RFC 6749 section 5.2).
type oauthError struct {
	status            int
	code, description string
}

func (e oauthError) Error() string { return e.description }

// hintedError adds advice to an oauthError whose description must match PingAM's. The advice is
// returned in the error_hint field.
type hintedError struct {
	cause oauthError
	hint  string
}

func (e hintedError) Error() string { return e.cause.description }
func (e hintedError) Unwrap() error { return e.cause }

// Errors that several endpoints return. The descriptions match PingAM's.
var (
	errInvalidClient = oauthError{http.StatusUnauthorized, "invalid_client", "Client authentication failed"}
	errInvalidGrant  = newOAuthError("invalid_grant", "The provided access grant is invalid, expired, or revoked.")
	errInvalidToken  = oauthError{http.StatusUnauthorized, "invalid_token", "The access token provided is expired, revoked, malformed, or invalid for other reasons."}
)

const codeInsufficientScope = "insufficient_scope"

func newOAuthError(code, description string) oauthError {
	return oauthError{http.StatusBadRequest, code, description}
}

func invalidRequest(description string) oauthError {
	return newOAuthError("invalid_request", description)
}

// toOAuthError converts any error to an OAuth 2.0 error code, description and HTTP status.
func toOAuthError(r *api.Request, err error) oauthError {
	if known, ok := errors.AsType[oauthError](err); ok {
		return known
	}
	if errors.Is(err, grant.ErrInvalidToken) || errors.Is(err, grant.ErrAlreadyUsed) {
		return errInvalidGrant
	}
	apiErr := r.PrepareError(err)
	oauthErr := oauthError{apiErr.Status, "invalid_request", cmp.Or(apiErr.Message, api.ReasonPhrase(apiErr.Status))}
	switch {
	case apiErr.Status == http.StatusServiceUnavailable:
		oauthErr.code = "temporarily_unavailable"
	case apiErr.Status >= http.StatusInternalServerError:
		oauthErr.code = "server_error"
	case apiErr.Status == http.StatusNotFound:
		oauthErr.code = "not_found"
	}
	return oauthErr
}

// writeError writes err as an OAuth JSON error response. A 401 response gets a WWW-Authenticate
// header only for an invalid bearer token or if the request had an Authorization header, because
// some clients display that header instead of the body.
func writeError(r *api.Request, err error) {
	oauthErr := toOAuthError(r, err)
	if oauthErr.status == http.StatusUnauthorized {
		scheme := "Basic"
		if oauthErr.code == errInvalidToken.code {
			scheme = "Bearer"
		}
		if scheme == "Bearer" || len(r.HTTP.Header["Authorization"]) > 0 {
			r.Writer.Header()["Www-Authenticate"] = []string{scheme + ` realm="` + string(r.Realm) + `", error="` + oauthErr.code + `"`}
		}
	}
	if oauthErr.code == codeInsufficientScope { // RFC 6750 section 3
		r.Writer.Header()["Www-Authenticate"] = []string{`Bearer realm="` + string(r.Realm) + `", error="` + oauthErr.code + `"`}
	}
	r.Buf = append(wire.AppendString(append(r.Buf[:0], `{"error_description":`...), oauthErr.description), `,"error":"`...)
	r.Buf = append(append(r.Buf, oauthErr.code...), '"')
	if hinted, ok := errors.AsType[hintedError](err); ok {
		r.Buf = wire.AppendString(append(r.Buf, `,"error_hint":`...), hinted.hint)
	}
	r.Buf = append(r.Buf, '}')
	r.Write(oauthErr.status, r.Buf)
}

// showErrorPage renders err as an HTML page instead of redirecting to the client. After a server
// error, the page lets the user retry the request with params.
func (s *Server) showErrorPage(r *api.Request, err error, params url.Values) {
	oauthErr, ok := errors.AsType[oauthError](err)
	if !ok {
		apiErr, _ := r.ToAPIError(err)
		oauthErr = oauthError{status: apiErr.Status, description: cmp.Or(apiErr.Message, api.ReasonPhrase(apiErr.Status))}
	}
	if oauthErr.status < http.StatusInternalServerError {
		s.config.Pages.ShowAuthorizeError(r, oauthErr.description)
		return
	}
	s.config.Pages.ShowUnavailable(r, err, params)
}
