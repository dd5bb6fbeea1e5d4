package daemon

import (
	"context"
	"errors"
	"net/url"

	"sojourn/actors/catalog"
	"sojourn/cmd/internal/daemon/audit"
	"sojourn/cts/logout"
	"sojourn/cts/session"
	"sojourn/cts/sessions"
	"sojourn/http/oauth2"
	"sojourn/http/outbound"
	"sojourn/http/wire"
	"sojourn/internal/realm"
)

// sendLogoutToken posts a new logout token to a client, and returns the HTTP status.
func (d *Daemon) sendLogoutToken(ctx context.Context, c *realm.Client, n logout.Notification) (int, error) {
	token, err := oauth2.SignLogoutToken(ctx, d.keys, c, n, d.clock.Now())
	if err != nil {
		return 0, err
	}
	return d.webhooks.PostForm(ctx, c.BackchannelLogout.URI, url.Values{"logout_token": {token}})
}

// reportLogoutAttempt writes each attempt to the audit log, and logs a notification's first failure and
// its abandonment.
func (d *Daemon) reportLogoutAttempt(a logout.Attempt) {
	if a.Outcome == logout.Delivered {
		a.Error = "" // it describes an earlier attempt
	}
	d.audit.LogLogoutAttempt(audit.LogoutAttempt{
		User: a.Realm.UniversalID(a.Username, d.config.UserSuffix), Client: a.Client, Realm: a.Realm, Outcome: string(a.Outcome), Error: a.Error, Status: a.Status,
	})
	details := []any{"realm", string(a.Realm), "client", a.Client, "user", a.Username, "attempts", a.Attempts, "err", a.Error}
	switch {
	case a.Outcome == logout.Abandoned:
		d.config.componentLog("logout").Warn("abandoned a back-channel logout, so the user may still be logged in to the application", details...)
	case a.Outcome == logout.Retrying && a.Attempts == 1:
		d.config.componentLog("logout").Warn("cannot deliver a back-channel logout token, and will retry: check the client's URI and its application", details...)
	}
}

// followEndedSessions queues the logout notifications for evicted and expired sessions until ctx is
// canceled.
func (d *Daemon) followEndedSessions(ctx context.Context, listener *sessions.Listener) {
	d.logouts.Follow(ctx, func() (session.Event, error) {
		for {
			change, err := listener.Next(ctx)
			if !errors.Is(err, sessions.ErrMissed) { // auditSessionEvents logs missed events
				return change.Event, err
			}
		}
	})
}

// logoutReporter implements admin.Logouts.
type logoutReporter struct {
	catalog  *catalog.Catalog
	logouts  *logout.Service
	webhooks *outbound.Webhooks
}

func (l logoutReporter) Clients(ctx context.Context, r realm.Name) (map[string]*realm.Client, error) {
	return l.catalog.LogoutClients(ctx, r)
}

// Status returns the pending and failed notifications of the client c.
func (l logoutReporter) Status(ctx context.Context, r realm.Name, c *realm.Client) (wire.LogoutStatus, error) {
	stored, err := l.logouts.Status(ctx, r, c.ID)
	status := wire.LogoutStatus{Client: c.ID, URI: c.BackchannelLogout.URI, Pending: stored.Pending, Failures: make([]wire.LogoutFailure, len(stored.Failures))}
	for i, n := range stored.Failures {
		status.Failures[i] = wire.LogoutFailure{User: n.Username, EndedAt: n.EndedAt, Attempts: n.Attempts, NextAttempt: n.NextAttempt, Error: n.Error}
	}
	if refusal := l.webhooks.CheckTarget(status.URI); refusal != nil {
		status.Problem = refusal.Error()
	}
	return status, err
}
