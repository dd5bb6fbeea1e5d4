package oauth2

import (
	"errors"
	"fmt"
	"math"
	"net/http"
	"strconv"

	"sojourn/http/api"
	"sojourn/http/oauth2/dynamic"
	"sojourn/internal/amjson"
	"sojourn/internal/users/identity"
)

// register serves the client registration endpoint (RFC 7591).
func (s *Server) register(r *api.Request) error {
	response, err := s.registerClient(r)
	if invalid, ok := errors.AsType[*dynamic.MetadataError](err); ok {
		err = newOAuthError(invalid.Code, invalid.Description)
	}
	if limited, ok := errors.AsType[*dynamic.RateLimitError](err); ok {
		r.Writer.Header().Set("Retry-After", strconv.Itoa(int(math.Ceil(limited.RetryAfter.Seconds()))))
		err = oauthError{http.StatusTooManyRequests, "too_many_requests", limited.Error()}
	}
	if oauthErr, ok := errors.AsType[oauthError](err); ok {
		s.logClientError(r, oauthErr, "", "")
	}
	if err != nil {
		return err
	}
	s.config.OnRegistered(r, response.Metadata)
	body, err := amjson.Marshal(response)
	if err != nil {
		return err
	}
	r.Write(http.StatusCreated, body)
	return nil
}

// registerClient checks that the caller may register a client, and stores the client in the request
// body.
func (s *Server) registerClient(r *api.Request) (dynamic.Response, error) {
	body, err := r.Body()
	if err != nil {
		return dynamic.Response{}, err
	}
	settings, err := r.RealmSettings(r.Realm) // not r.Settings, because the caller decides when the body ends
	if err != nil {
		return dynamic.Response{}, err
	}
	if settings.Provider == nil {
		return dynamic.Response{}, api.NotFound("register")
	}
	policy := &settings.Provider.DynamicClients
	if !policy.OpenRegistration {
		if err := s.authorizeRegistration(r, policy.RegistrationScope); err != nil {
			return dynamic.Response{}, err
		}
	}
	return s.config.Dynamic.Register(r.Context(), r.Realm, policy, identity.RateLimitKey(r.ClientIP()), body)
}

// authorizeRegistration checks that the request has a service's access token with the given scope
// (the initial access token of RFC 7591).
func (s *Server) authorizeRegistration(r *api.Request, scope string) error {
	clientID, err := s.AuthorizeService(r, scope)
	refusal, isRefusal := errors.AsType[api.Error](err)
	switch {
	case err == nil:
		r.CallerID = clientCallerID(clientID)
	case isRefusal && refusal.Status == http.StatusForbidden:
		return oauthError{refusal.Status, codeInsufficientScope, refusal.Message}
	case isRefusal && refusal.Status == http.StatusUnauthorized:
		return oauthError{refusal.Status, errInvalidToken.code, fmt.Sprintf(
			"Open client registration is turned off: send an access token with the scope %s, or run sojourn clients registration enable", scope)}
	}
	return err
}
