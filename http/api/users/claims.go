package users

import (
	"errors"

	"sojourn/http/api"
	"sojourn/internal/realm"
)

// previewClaims responds with the claims that the OAuth client in the parameter "client" would get about the user in
// the path.
func (c Config) previewClaims(r *api.Request) error {
	user, err := c.Service.Identity(r.Context(), r.Realm, r.Path[0])
	if err != nil {
		return err
	}
	client, err := c.Client(r.Context(), r.Realm, r.Query.Get("client"))
	if errors.Is(err, realm.ErrNoClient) {
		return api.BadRequest("The parameter client must name an active OAuth client")
	}
	if err != nil {
		return err
	}
	preview, err := c.PreviewClaims(r, client, user, r.Query.Get("scope"))
	if err != nil {
		return err
	}
	return api.WriteJSON(r, preview)
}
