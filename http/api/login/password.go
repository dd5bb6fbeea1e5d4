package login

import (
	"encoding/base64"
	"maps"

	"sojourn/actors/journey"
	"sojourn/http/api"
	"sojourn/internal/users/identity"
)

// LogInWithPassword runs a journey, or the default one, as a login with credentials in headers and noSession=true does. It is for
// the OAuth password grant, so nodes see neither the request's own credentials and cookies nor its parameters.
func (c Config) LogInWithPassword(r *api.Request, tree, username string, password identity.Secret) (journey.Reply, error) {
	if !c.AdmitLogin(r.Context()) {
		return journey.Reply{}, errTooManyLogins()
	}
	req := buildNodeRequest(r, nil, api.FilterOptions{})
	req.Parameters = nil
	req.Headers = maps.Clone(req.Headers)
	delete(req.Headers, "Authorization")
	delete(req.Headers, "Cookie")
	for name, value := range map[string]string{usernameHeader: username, passwordHeader: string(password)} {
		req.Headers[name] = []string{"=?UTF-8?B?" + base64.StdEncoding.EncodeToString([]byte(value)) + "?="} // for the Zero Page Login Collector node
	}
	reply, err := c.Journeys.Start(r.Context(), journey.StartRequest{Realm: r.Realm, Tree: tree, Request: req, NoSession: true, Username: &username, Password: &password})
	r.Journey = reply.Ref.Journey
	return reply, err
}
