package daemon

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"sojourn/actors/account"
	"sojourn/cts/job"
	"sojourn/cts/session"
	"sojourn/cts/token"
	"sojourn/http/service/config"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
	"sojourn/internal/users/ldap"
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

// syncDirectories runs a directorySync for each LDAP directory while that is in effect, until ctx is canceled. By reading
// the directories after each change, it also closes the connections of replaced ones on an idle member.
func (d *Daemon) syncDirectories(ctx context.Context, isLeader func() bool) {
	var wg sync.WaitGroup
	defer wg.Wait()
	running := map[*ldap.Repository]context.CancelFunc{}
	for firstPause := sessionCheckInterval; ; firstPause = 0 { // a changed directory may have other users
		stale := maps.Clone(running)
		for _, directory := range d.directories.all() {
			if delete(stale, directory.Repository); running[directory.Repository] == nil {
				ctx, cancel := context.WithCancel(ctx)
				running[directory.Repository] = cancel
				s := directorySync{realm: directory.Realm, users: directory.Overlay, lookup: directory.Overlay.Lookup, records: d.store, sessions: d.sessions, log: d.config.Log}
				wg.Go(func() { s.run(ctx, isLeader, firstPause) })
			}
		}
		for repository, cancel := range stale {
			cancel()
			delete(running, repository)
		}
		select {
		case <-d.hosts.changed:
		case <-ctx.Done():
			return
		}
	}
}

// userStoreChangeKind is the job that ends the sessions of a realm's former users, after the realm has gained or lost its
// stored LDAP directory.
const userStoreChangeKind job.Kind = "user-store-change"

// prepareUserStoreChanges implements config.Environment.PrepareJobs.
func (d *Daemon) prepareUserStoreChanges(writes []config.Write) (jobs []token.Put, err error) {
	for _, w := range writes {
		if w.Kind != realm.KindLDAPDirectory || (w.Before == nil) == (w.After == nil) {
			continue
		}
		put, err := d.jobs.Prepare(job.Job{Kind: userStoreChangeKind, Realm: w.Realm, Destination: string(w.Realm), Subject: string(w.Realm)})
		if err != nil {
			return nil, err
		}
		jobs = append(jobs, put)
	}
	return jobs, nil
}

// endSessionsOfFormerUsers needs no LDAP server, because a session records which store its account is in.
func (d *Daemon) endSessionsOfFormerUsers(ctx context.Context, j job.Job) error {
	for after := (session.ID{}); ; {
		page, err := d.sessions.ListByRealm(ctx, j.Realm, after, sessionPageSize)
		if err != nil || len(page) == 0 {
			return err
		}
		after = page[len(page)-1].ID
		all, err := d.directories.current.get() // after the page, so that no session is newer
		if err != nil {
			return err
		}
		_, hasDirectory := all[j.Realm.Key()]
		former := slices.DeleteFunc(page, func(sess session.Session) bool {
			isLDAP := sess.Properties[session.PropertyPasswordChange] != ""
			return isLDAP == hasDirectory || !isLDAP && sess.Properties[session.PropertyAccount] == "" // such a user has no profile
		})
		if len(former) == 0 {
			continue
		}
		if _, err := d.sessions.End(ctx, session.Cause{Reason: session.Destroyed}, former...); err != nil {
			return err
		}
	}
}

// run checks the realm after a pause and then periodically, while this member is the leader, until ctx is canceled.
func (s directorySync) run(ctx context.Context, isLeader func() bool, pause time.Duration) {
	var pruned time.Time
	for {
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return
		}
		if pause = sessionCheckInterval; !isLeader() {
			continue
		}
		checked, err := s.endRevokedSessions(ctx)
		pause = max(pause, time.Duration(checked)*pausePerSessionUser)
		if err == nil && time.Since(pruned) > pruneInterval {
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
