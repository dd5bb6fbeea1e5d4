package admin

import (
	"context"

	"sojourn/http/api"
	"sojourn/http/wire"
)

// Standby promotes a standby site for disaster recovery.
type Standby interface {
	// Promote makes this member's standby site the primary site, and returns once the site serves
	// requests. It returns an *api.ConflictError if this member is not in a standby site. Unless
	// force is true, it also returns that error if the current primary site is still alive.
	Promote(ctx context.Context, force bool) (wire.Promotion, error)
}

// promoteStandby handles the request to make this member's standby site the primary site. The
// response reports how far the standby site's data lagged behind the former primary site.
func (c Cluster) promoteStandby(r *api.Request) error {
	force := r.Query.Get("force")
	if force != "" && force != "true" && force != "false" {
		return api.BadRequest("force must be true or false")
	}
	promotion, err := c.Standby.Promote(r.Context(), force == "true")
	if err != nil {
		return err
	}
	return api.WriteJSON(r, promotion)
}
