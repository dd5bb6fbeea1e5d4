package admin

import (
	"context"

	"sojourn/http/api"
	"sojourn/http/wire"
)

// Standby promotes a standby site for disaster recovery.
type Standby interface {
	// Promote makes this member's standby site the primary site, and returns once it serves
	// requests. It returns an *api.ConflictError if this is not a standby member, or if the primary
	// site is alive and force is false.
	Promote(ctx context.Context, force bool) (wire.Promotion, error)
}

// promoteStandby promotes the standby site and responds with how far behind it was.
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
