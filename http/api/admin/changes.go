package admin

import (
	"context"
	"encoding/json"

	"sojourn/http/api"
	"sojourn/http/changelog"
	"sojourn/http/wire"
	"sojourn/internal/amjson"
)

// Changes reads the history of configuration changes.
type Changes interface {
	Changes(ctx context.Context, q changelog.Query) (changelog.Page, error)
}

// listChanges responds with a page of the configuration changes in the request's realm and its
// sub-realms. The differences reveal the configuration, so only administrators may read them.
func (c Config) listChanges(r *api.Request) error {
	q, err := changelog.ParseQuery(r.Query.Get)
	if err != nil {
		return api.BadRequest(err.Error())
	}
	q.Within = string(r.Realm)
	page, err := c.Changes.Changes(r.Context(), q)
	if err != nil {
		return err
	}
	bodies := make([]json.RawMessage, len(page.Changes))
	for i, change := range page.Changes {
		if bodies[i], err = amjson.Marshal(change); err != nil {
			return err
		}
	}
	return r.WriteOK(wire.AppendPage(r.Buf[:0], len(bodies), page.Next, func(b []byte, i int) []byte { return append(b, bodies[i]...) }))
}
