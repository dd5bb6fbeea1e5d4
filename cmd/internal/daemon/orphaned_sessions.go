package daemon

import (
	"context"
	"errors"
	"time"

	"sojourn/actors/account"
	"sojourn/cluster/placement"
	"sojourn/cts/session"
	"sojourn/internal/realm"
	"sojourn/internal/unavailable"
	"sojourn/internal/users/identity"
)

const (
	// orphanCheckInterval is how often a member checks whether it is its turn to look for orphaned sessions.
	orphanCheckInterval = 30 * time.Second
	// orphanPagePause limits the load of that search to 5,000 sessions a second.
	orphanPagePause = 100 * time.Millisecond
	// orphanSweepID is the ID of the document of kind realm.KindMigration that records a complete search.
	orphanSweepID = "orphaned-sessions"
)

// runOrphanSweep calls sweepOrphansOnce when this member is the leader and no member of release 0.4.0 can
// create more orphaned sessions. It returns after one complete pass, or when ctx is done.
func (d *Daemon) runOrphanSweep(ctx context.Context, isLeader func() bool) {
	for sleepContext(ctx, orphanCheckInterval) {
		if !isLeader() || !d.store.Supports(placement.FeatureTransactions) {
			continue
		}
		err := d.sweepOrphansOnce(ctx)
		if err == nil || ctx.Err() != nil {
			return
		}
		if _, isOutage := errors.AsType[*unavailable.Error](err); !isOutage { // an outage is logged elsewhere
			d.config.Log.Warn("cannot look for sessions of deleted or disabled users: the leader tries again", "err", err)
		}
	}
}

// sweepOrphansOnce calls endOrphanedSessions unless the cluster has done so. A later pass would only find
// sessions that must stay, such as those of a realm whose files are briefly missing.
func (d *Daemon) sweepOrphansOnce(ctx context.Context) error {
	done := realm.Document{Kind: realm.KindMigration, Realm: realm.Root, ID: orphanSweepID, Body: []byte("{}")}
	if _, err := d.store.Document(ctx, done.Kind, done.Realm, done.ID); !errors.Is(err, realm.ErrNoDocument) {
		return err
	}
	if err := d.endOrphanedSessions(ctx); err != nil {
		return err
	}
	_, _, err := d.store.PutDocument(ctx, done, realm.Precondition{})
	return err
}

// endOrphanedSessions ends the server-side sessions that an interrupted request to release 0.4.0 has left
// without their account or realm. directorySync covers the realms with an LDAP directory.
func (d *Daemon) endOrphanedSessions(ctx context.Context) error {
	isEmbedded := func(name realm.Name) bool {
		_, isLDAP := d.directories.find(name)
		return !isLDAP
	}
	for after := (session.ID{}); ; {
		page, err := d.store.ListSessions(ctx, isEmbedded, after, sessionPageSize)
		if err != nil {
			return err
		}
		for _, sess := range page {
			if err := d.endIfOrphaned(ctx, sess); err != nil {
				return err
			}
			after = sess.ID
		}
		if len(page) < sessionPageSize {
			return nil
		}
		if !sleepContext(ctx, orphanPagePause) {
			return ctx.Err()
		}
	}
}

func (d *Daemon) endIfOrphaned(ctx context.Context, sess session.Session) error {
	if isOrphaned, err := d.isOrphaned(ctx, sess); err != nil || !isOrphaned {
		return err
	}
	_, err := d.sessions.End(ctx, session.Cause{Reason: session.Destroyed}, sess)
	if err == nil {
		d.config.Log.Info("ended a session whose user or realm was deleted or disabled", "realm", sess.Principal.Realm, "user", sess.Principal.Username)
	}
	return err
}

func (d *Daemon) isOrphaned(ctx context.Context, sess session.Session) (bool, error) {
	p := sess.Principal
	if p.Realm != realm.Root {
		if _, err := d.store.Document(ctx, realm.KindRealm, realm.Root, string(p.Realm)); errors.Is(err, realm.ErrNoDocument) {
			return true, nil
		} else if err != nil {
			return false, err
		}
	}
	if sess.Properties[session.PropertyAccount] == "" || sess.Properties[session.PropertyPasswordChange] != "" { // no profile, or one in LDAP
		return false, nil
	}
	user, err := d.store.Identity(ctx, p.Realm, p.Username)
	if errors.Is(err, identity.ErrNotFound) {
		return true, nil
	} else if err != nil {
		return false, err
	}
	settings, err := d.changes.realms.SettingsIncludingInactive(ctx, p.Realm)
	return err == nil && (account.ReplacedSince(user, sess) || user.Disabled(settings.Lockout)), err
}
