package daemon

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"time"

	"sojourn/actors/catalog"
	"sojourn/actors/journey"
	"sojourn/cmd/internal/daemon/audit"
	"sojourn/cts/grant"
	"sojourn/http/server"
	"sojourn/internal/realm"
)

// newGrantService creates the service that issues and revokes OAuth codes and tokens.
func (d *Daemon) newGrantService(catalog *catalog.Catalog) *grant.Service {
	return grant.New(grant.Config{
		Store: d.store, Keys: d.keys.GrantKeys, CheckKeysCurrent: d.keys.Sync, OnGrantChange: d.auditGrantChange, Now: d.clock.Now, Rand: rand.Reader,
		MaxLifetime: func(ctx context.Context, r realm.Name) (time.Duration, error) {
			if r == "" { // the realm is unknown when a client-side session is revoked by its handle
				return realm.MaxGrantLifetime, nil
			}
			lifetime, err := catalog.MaxTokenLifetime(ctx, r)
			if errors.Is(err, journey.ErrNoRealm) {
				return 0, nil
			}
			return lifetime, err
		},
	})
}

// auditGrantChange writes an audit event for the creation or revocation of an OAuth grant.
func (d *Daemon) auditGrantChange(ctx context.Context, g grant.Grant, revoked bool) {
	if !d.audit.Enabled() {
		return
	}
	d.audit.LogGrantChange(audit.GrantChange{
		Transaction: server.TransactionID(ctx), User: g.Realm.UniversalID(g.Username, d.config.UserSuffix), ID: hex.EncodeToString(g.ID[:]),
		Client: g.Client, Realm: g.Realm, Scopes: g.Scopes, Revoked: revoked,
	})
}
