package oauth2

import (
	"errors"
	"net/url"
	"strings"

	"sojourn/http/api"
	"sojourn/internal/realm"
)

// caller is the client that a request shows itself to be of.
func (s *Server) caller(r *api.Request, f *fields) (*realm.Client, error) {
	c, id, err := s.shown(r, f)
	if told, ok := errors.AsType[refusal](err); ok {
		warn(r, told, id)
	}
	if err == nil {
		r.CallerID = "id=" + c.ID + ",ou=agent" // as AM calls clients, and never as a user or an operator
	}
	return c, err
}

// shown finds the client, and the id by which it has called itself. Its secret may be in the header
// or in the body, whatever its configuration says, and never in two places.
func (s *Server) shown(r *api.Request, f *fields) (c *realm.Client, id string, err error) {
	id, secret := f.get("client_id", maxField), f.get("client_secret", maxField)
	asSent := secret
	if f.fault != nil {
		return nil, id, f.fault
	}
	if f.Get("client_assertion") != "" {
		if secret != "" || len(r.HTTP.Header["Authorization"]) > 0 {
			return nil, id, errTwoWays
		}
		c, err = s.asserted(r.Context(), r.Realm, f.Query, addresses(s.base(r), r.Realm, r.RealmPath()), r.Now)
		return c, id, err
	}
	if sent := r.HTTP.Header["Authorization"]; len(sent) > 0 {
		name, password, ok := r.HTTP.BasicAuth()
		asSent, name, password = password, decoded(name), decoded(password)
		switch {
		case !ok || len(sent) > 1:
			return nil, id, errClient
		case secret != "" || id != "" && id != name:
			return nil, id, errTwoWays
		}
		id, secret = name, password
	}
	if id == "" {
		return nil, id, errClient
	}
	c, err = s.config.Clients.Client(r.Context(), r.Realm, id)
	switch {
	case errors.Is(err, realm.ErrNoClient):
		return nil, id, errClient
	case err != nil:
		return nil, id, err
	case c.Public: // and can keep no secret
		return c, id, nil
	}
	proved, err := s.guesses.proves(c, secret, r.Now)
	if err == nil && !proved && secret != asSent {
		proved, err = s.guesses.proves(c, asSent, r.Now)
	}
	switch {
	case err != nil:
		return nil, id, err
	case !proved:
		return nil, id, errClient
	}
	return c, id, nil
}

var errTwoWays = invalid("The client must use only one authentication method")

// decoded is a part of the header, which is encoded as in a form (RFC 6749 section 2.3.1). Some
// clients leave that out.
func decoded(text string) string {
	plain, err := url.QueryUnescape(text)
	if err != nil {
		return text
	}
	return plain
}

// bearer is the access token that a request shows, in its header or its body.
func bearer(r *api.Request) (string, error) {
	if sent := r.HTTP.Header["Authorization"]; len(sent) > 0 {
		scheme, token, _ := strings.Cut(sent[0], " ")
		if len(sent) > 1 || !strings.EqualFold(scheme, "Bearer") || token == "" {
			return "", errBearer
		}
		return strings.TrimSpace(token), nil
	}
	body, err := r.Form()
	if err != nil {
		return "", err
	}
	f := fields{Query: body}
	token := f.get("access_token", maxToken)
	if f.fault == nil && token == "" {
		return "", errBearer
	}
	return token, f.fault
}
