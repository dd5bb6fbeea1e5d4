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

// makeGrants makes what gives applications tokens.
func (d *Daemon) makeGrants(catalog *catalog.Catalog) *grant.Service {
	return grant.New(grant.Config{
		Store: d.store, Keys: d.keys.Grants, CheckKeysCurrent: d.keys.Current, OnGrantChange: d.granted, Now: time.Now, Rand: rand.Reader,
		MaxLifetime: func(ctx context.Context, r realm.Name) (time.Duration, error) {
			if r == "" { // of a session that its holder keeps and that is ended by its handle
				return realm.MaxGrantLifetime, nil
			}
			life, err := catalog.MaxTokenLifetime(ctx, r)
			if errors.Is(err, journey.ErrNoRealm) {
				return 0, nil
			}
			return life, err
		},
	})
}

// granted notes for the audit what a user lets an application have.
func (d *Daemon) granted(ctx context.Context, g grant.Grant, ended bool) {
	if !d.audit.Wanted() {
		return
	}
	d.audit.Granted(audit.GrantChange{
		Transaction: server.TransactionID(ctx), User: g.Realm.UniversalID(g.Username, d.config.UserSuffix), ID: hex.EncodeToString(g.ID[:]),
		Client: g.Client, Realm: g.Realm, Scopes: g.Scopes, Ended: ended,
	})
}
