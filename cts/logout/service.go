package logout

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"sojourn/cts/session"
	"sojourn/cts/token"
	"sojourn/internal/realm"
)

// Store is the part of the replicated store that this package uses.
type Store interface {
	// Token returns a stored token once this member has applied the raft log up to index.
	Token(ctx context.Context, kind token.Kind, id token.ID, index uint64) (token.Token, error)
	// PutToken creates or replaces a stored token by compare-and-set, and returns the token that is
	// now stored.
	PutToken(ctx context.Context, put token.Put) (current token.Token, swapped bool, err error)
	// ListTokens returns up to limit tokens whose IDs start with prefix, from this member's copy.
	ListTokens(ctx context.Context, kind token.Kind, prefix []byte, limit int) ([]token.Token, error)
	// CatchUp waits until this member has applied every acknowledged write.
	CatchUp(ctx context.Context) error
}

// Config holds the dependencies of a Service. All fields are required.
type Config struct {
	Store Store
	// Clients returns a realm's active OAuth clients that have a back-channel logout URI, by ID. The
	// result is empty if the realm does not exist.
	Clients func(context.Context, realm.Name) (map[string]*realm.Client, error)
	Now     func() time.Time
	Rand    io.Reader
}

// Service tracks the sessions of applications, and queues a notification for each one that ends. It
// is safe for concurrent use.
type Service struct{ config Config }

// New returns a Service with the dependencies in config.
func New(config Config) *Service { return &Service{config} }

const (
	// minRetention is how long after its last ID token an application is assumed to keep its session.
	minRetention = 31 * 24 * time.Hour
	// renewalInterval is added to the retention, so that refreshes extend a record at most once a day.
	renewalInterval = 24 * time.Hour
	// pendingLifetime removes notifications that no leader has delivered or abandoned.
	pendingLifetime = 7 * 24 * time.Hour
	// maxPerScan limits how many of a user's application sessions are read at once.
	maxPerScan = 10_000
	// maxConcurrentWrites limits the writes of one call. The store batches them into one log entry.
	maxConcurrentWrites = 64
)

// storedSession is an AppSession with the token that holds it.
type storedSession struct {
	AppSession
	token token.Token
}

// scanSessions returns a user's application sessions whose IDs start with prefix. isFull reports that
// there may be more.
func (s *Service) scanSessions(ctx context.Context, r realm.Name, username string, prefix []byte) (found []storedSession, isFull bool, err error) {
	tokens, err := s.config.Store.ListTokens(ctx, token.AppSession, prefix, maxPerScan)
	for _, t := range tokens {
		if stored := (storedSession{token: t}); decode(t.Body, &stored.AppSession) && stored.belongsTo(r, username) {
			found = append(found, stored)
		}
	}
	return found, len(tokens) == maxPerScan, err
}

// Track records that an application got an ID token, so that a logout notifies the application. The
// record is retained for at least tokenLifetime, and at least minRetention.
//
// A concurrent logout can miss the record. The caller must therefore check afterward that the grant is
// still valid: a logout that this check misses is later in the raft log, and finds the record.
func (s *Service) Track(ctx context.Context, app AppSession, tokenLifetime time.Duration) error {
	prefix := sessionPrefix(app.Realm, app.Username, app.Session)
	known, _, err := s.scanSessions(ctx, app.Realm, app.Username, prefix)
	if err != nil {
		return err
	}
	neededUntil := s.config.Now().Add(min(max(tokenLifetime, minRetention), realm.MaxGrantLifetime)).UTC()
	put := token.Put{Kind: token.AppSession, Expires: neededUntil.Add(renewalInterval), Body: encode(&app)}
	for _, stored := range known {
		if string(stored.token.Body) != string(put.Body) {
			continue
		}
		if stored.token.Expires.After(neededUntil) {
			return nil
		}
		put.ID, put.Seq = stored.token.ID, stored.token.Seq
	}
	if put.Seq > 0 {
		if extended, err := s.putAndApply(ctx, put); extended || err != nil {
			return err
		}
	}
	put.Seq = 0
	if _, err := io.ReadFull(s.config.Rand, put.ID[copy(put.ID[:], prefix):]); err != nil {
		return fmt.Errorf("generate the ID of an application session: %w", err)
	}
	_, err = s.putAndApply(ctx, put)
	return err
}

// putAndApply writes put, and waits until this member has applied the raft log up to that write.
func (s *Service) putAndApply(ctx context.Context, put token.Put) (swapped bool, err error) {
	stored, swapped, err := s.config.Store.PutToken(ctx, put)
	if swapped {
		_, err = s.config.Store.Token(ctx, put.Kind, put.ID, stored.Index)
	}
	if errors.Is(err, token.ErrNotFound) { // a logout has just ended the application session
		return false, nil
	}
	return swapped, err
}

// SessionIDs returns the OIDC session IDs of a user's application sessions, possibly with duplicates.
func (s *Service) SessionIDs(ctx context.Context, r realm.Name, username string) ([]session.ID, error) {
	found, _, err := s.scanSessions(ctx, r, username, userPrefix(r, username))
	ids := make([]session.ID, len(found))
	for i := range found {
		ids[i] = found[i].Session
	}
	return ids, err
}

// NotifySession queues a notification for each application that got an ID token in the session with
// the OIDC session ID sid. For a timeout, it notifies only the clients that have opted in. It returns
// once the notifications are replicated, and a repeated call queues nothing.
func (s *Service) NotifySession(ctx context.Context, r realm.Name, username string, sid session.ID, reason session.EndReason) error {
	return s.notify(ctx, r, username, sessionPrefix(r, username, sid), reason, endsWith(sid, reason))
}

// PlanLogout returns the writes that NotifySession would make now, so that they can be committed with
// the end of the session.
func (s *Service) PlanLogout(ctx context.Context, r realm.Name, username string, sid session.ID, reason session.EndReason) ([]token.Put, error) {
	p, err := s.plan(ctx, r, username, sessionPrefix(r, username, sid), reason, endsWith(sid, reason))
	return slices.Concat(p.notifications, p.deletions), err
}

// selector reports whether an application session ends. The client is nil if it no longer gets logout
// notifications.
type selector func(*storedSession, *realm.Client) bool

func endsWith(sid session.ID, reason session.EndReason) selector {
	isTimeout := reason == session.IdleTimeout || reason == session.MaxTimeout
	return func(app *storedSession, c *realm.Client) bool {
		return app.Session == sid && (!isTimeout || c != nil && c.BackchannelLogout.OnTimeout)
	}
}

// NotifyUser is like NotifySession for all of a user's sessions, including those that have timed out.
// It skips an application session if isNew, which may be nil, returns true for the raft index of its
// last write.
func (s *Service) NotifyUser(ctx context.Context, r realm.Name, username string, isNew func(index uint64) bool) error {
	return s.notify(ctx, r, username, userPrefix(r, username), session.Destroyed, func(app *storedSession, _ *realm.Client) bool {
		return isNew == nil || !isNew(app.token.Index)
	})
}

// notify ends the user's application sessions whose IDs start with prefix and that isAffected selects. It
// writes the notifications first, so that a retry after a failure finds whatever is left to do.
func (s *Service) notify(ctx context.Context, r realm.Name, username string, prefix []byte, reason session.EndReason, isAffected selector) error {
	for {
		p, err := s.plan(ctx, r, username, prefix, reason, isAffected)
		if err != nil || len(p.deletions) == 0 {
			return err
		}
		if err := s.putAll(ctx, p.notifications); err != nil {
			return err
		}
		if err := s.putAll(ctx, p.deletions); err != nil || !p.mayHaveMore {
			return err
		}
		if err := s.config.Store.CatchUp(ctx); err != nil {
			return err
		}
	}
}

// plannedWrites replace application sessions with notifications.
type plannedWrites struct {
	notifications, deletions []token.Put
	mayHaveMore              bool
}

// plan returns the writes of notify for the sessions that one scan finds.
func (s *Service) plan(ctx context.Context, r realm.Name, username string, prefix []byte, reason session.EndReason, isAffected selector) (plannedWrites, error) {
	clients, err := s.config.Clients(ctx, r)
	if err != nil || len(clients) == 0 {
		return plannedWrites{}, err
	}
	found, isFull, err := s.scanSessions(ctx, r, username, prefix)
	p := plannedWrites{mayHaveMore: isFull}
	now := s.config.Now().UTC()
	seen := map[string]bool{} // concurrent token requests can store an application session twice
	for _, stored := range found {
		c := stored.findClient(clients)
		if !isAffected(&stored, c) {
			continue
		}
		if body := string(stored.token.Body); !seen[body] && c != nil {
			seen[body] = true
			n := Notification{AppSession: stored.AppSession, Reason: reason, EndedAt: now}
			p.notifications = append(p.notifications, pendingPut(pendingID(&stored.AppSession, stored.token.ID), &n, now))
		}
		p.deletions = append(p.deletions, token.Put{Kind: token.AppSession, ID: stored.token.ID, Seq: stored.token.Seq, Expires: now})
	}
	return p, err
}

// putAll makes the writes concurrently. Losing a compare-and-set to another member is no error.
func (s *Service) putAll(ctx context.Context, puts []token.Put) error {
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(maxConcurrentWrites)
	for _, put := range puts {
		group.Go(func() error {
			if _, _, err := s.config.Store.PutToken(ctx, put); !errors.Is(err, token.ErrNotFound) {
				return err
			}
			return nil
		})
	}
	return group.Wait()
}

// RememberOwner stores the user and the OIDC session ID of a new client-side session for ResolveOwner.
func (s *Service) RememberOwner(ctx context.Context, sess session.Session) error {
	clients, err := s.config.Clients(ctx, sess.Principal.Realm)
	if err != nil || len(clients) == 0 {
		return err
	}
	sid, _ := sess.OIDCSessionID()
	_, _, err = s.config.Store.PutToken(ctx, token.Put{
		Kind: token.ClientSideOwner, ID: token.ID(sess.ID), Expires: sess.MaxExpires().Add(session.MaxClockSkew).UTC(),
		Body: encode(&owner{sess.Principal.Realm, sess.Principal.Username, sid}),
	})
	return err
}

// ResolveOwner adds the user and the OIDC session ID to a client-side session that is known only by its
// handle. It returns sess unchanged if RememberOwner stored nothing for it.
func (s *Service) ResolveOwner(ctx context.Context, sess session.Session) (session.Session, error) {
	found, err := s.config.Store.ListTokens(ctx, token.ClientSideOwner, sess.ID[:], 1)
	var o owner
	if err != nil || len(found) == 0 || !decode(found[0].Body, &o) {
		return sess, err
	}
	sess.Principal = session.Principal{Realm: o.realm, Username: o.username}
	return sess.WithProperties(map[string]string{session.PropertyOIDCSessionID: o.sid.String()}), nil
}
