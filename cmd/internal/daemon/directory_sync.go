package daemon

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"sojourn/actors/account"
	"sojourn/cts/session"
	userservice "sojourn/http/service/users"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
	"sojourn/internal/users/userstore"
)

const (
	// sessionCheckInterval is the shortest pause between two checks of a realm's sessions against its
	// LDAP directory.
	sessionCheckInterval = time.Minute
	// pausePerSessionUser lengthens the pause between session checks in large realms, so that they
	// cause at most 20 LDAP searches a second on average.
	pausePerSessionUser = 50 * time.Millisecond
	sessionPageSize     = 500
	// pruneInterval is the pause between two searches for the records of deleted LDAP entries.
	pruneInterval = 24 * time.Hour
)

// syncedSessions is the part of the session service that directorySync needs.
type syncedSessions interface {
	ListByRealm(ctx context.Context, r realm.Name, after session.ID, limit int) ([]session.Session, error)
	End(ctx context.Context, cause session.Cause, list ...session.Session) ([]bool, error)
}

// directorySync applies changes in a realm's LDAP directory, which does not notify Sojourn, to the
// sessions and records in the store.
type directorySync struct {
	realm    realm.Name
	users    userstore.Directory
	lookup   func(ctx context.Context, r realm.Name, name string) (identity.Identity, error)
	records  userstore.Records
	sessions syncedSessions
	log      *slog.Logger
}

func (d *Daemon) newDirectorySync(directory userservice.Directory) directorySync {
	return directorySync{realm: directory.Realm, users: directory.Overlay, lookup: directory.Overlay.Lookup, records: d.store, sessions: d.sessions, log: d.config.Log}
}

// run checks the realm periodically while this member is the leader, until ctx is canceled.
func (s directorySync) run(ctx context.Context, isLeader func() bool) {
	var pruned time.Time
	for checked := 0; ; {
		select {
		case <-time.After(max(sessionCheckInterval, time.Duration(checked)*pausePerSessionUser)):
		case <-ctx.Done():
			return
		}
		if checked = 0; !isLeader() {
			continue
		}
		var err error
		if checked, err = s.endRevokedSessions(ctx); err == nil && time.Since(pruned) > pruneInterval {
			pruned, err = time.Now(), s.pruneRecords(ctx)
		}
		if err != nil && ctx.Err() == nil {
			s.log.Warn("cannot compare sessions and stored second factors with the LDAP directory, so they stay as they are", "realm", s.realm, "err", err)
		}
	}
}

// endRevokedSessions ends the server-side sessions that a change in the LDAP directory has
// invalidated, and returns how many users it looked up.
func (s directorySync) endRevokedSessions(ctx context.Context) (checked int, err error) {
	for after := (session.ID{}); ; {
		page, err := s.sessions.ListByRealm(ctx, s.realm, after, sessionPageSize)
		if err != nil || len(page) == 0 {
			return checked, err
		}
		after = page[len(page)-1].ID
		users := map[string]identity.Identity{} // read after the page, so that no session is newer than its user
		for _, sess := range page {
			user, known := users[sess.Principal.Username]
			if !known {
				if user, err = s.lookup(ctx, s.realm, sess.Principal.Username); err != nil && !errors.Is(err, identity.ErrNotFound) && !errors.Is(err, identity.ErrAmbiguous) {
					return checked, err
				}
				users[sess.Principal.Username] = user
				checked++
			}
			isGone := user.Name == "" && sess.Properties[session.PropertyPasswordChange] != "" // other sessions may belong to users without a profile
			if isGone || account.IsSessionRevoked(user, sess.Properties) {
				if _, err := s.sessions.End(ctx, session.Cause{Reason: session.Destroyed}, sess); err != nil {
					return checked, err
				}
				s.log.Info("ended a session because the user's LDAP entry or password has changed", "realm", s.realm, "user", sess.Principal.Username)
			}
		}
	}
}

// pruneRecords deletes the records of LDAP entries that were deleted long ago.
func (s directorySync) pruneRecords(ctx context.Context) error {
	deleted, err := s.users.PruneRecords(ctx, s.records, s.realm)
	for _, name := range deleted {
		s.log.Info("deleted the second factors and links of a deleted LDAP entry", "realm", s.realm, "user", name)
	}
	return err
}
