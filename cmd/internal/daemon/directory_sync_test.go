package daemon

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"testing"
	"time"

	"sojourn/actors/account"
	"sojourn/cts/session"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// listedSessions is a session service with one page of sessions.
type listedSessions struct {
	all   []session.Session
	ended []string
}

func (l *listedSessions) ListByRealm(_ context.Context, _ realm.Name, after session.ID, _ int) ([]session.Session, error) {
	if after != (session.ID{}) {
		return nil, nil
	}
	return l.all, nil
}

func (l *listedSessions) End(_ context.Context, _ session.Cause, list ...session.Session) ([]bool, error) {
	l.ended = append(l.ended, list[0].Principal.Username)
	return []bool{true}, nil
}

func TestDirectorySyncEndsRevokedSessions(t *testing.T) {
	entries := map[string]identity.Identity{
		"unchanged":    {},
		"locked":       {Failures: identity.Failures{Until: time.Now().Add(time.Hour)}},
		"expired":      {Status: identity.Inactive},
		"new password": {Directory: identity.DirectoryState{SessionsRevoked: time.Unix(1, 0)}},
	}
	sessions := &listedSessions{}
	for _, name := range []string{"unchanged", "locked", "expired", "new password", "deleted", "no profile"} {
		sess := session.Session{ID: session.ID{1}, Principal: session.Principal{Username: name}, Properties: map[string]string{}}
		account.BindSession(identity.Identity{InDirectory: name != "no profile"}, sess.Properties)
		sessions.all = append(sessions.all, sess)
	}
	outage := identity.ErrUnavailable
	lookup := func(_ context.Context, _ realm.Name, name string) (identity.Identity, error) {
		user, exists := entries[name]
		switch {
		case outage != nil:
			return identity.Identity{}, outage
		case !exists:
			return identity.Identity{}, identity.ErrNotFound
		}
		user.Name, user.InDirectory = name, true
		return user, nil
	}
	s := directorySync{lookup: lookup, sessions: sessions, log: slog.New(slog.DiscardHandler)}
	if _, err := s.endRevokedSessions(t.Context()); !errors.Is(err, outage) || len(sessions.ended) > 0 {
		t.Fatalf("during an outage: ended %q, %v", sessions.ended, err)
	}
	outage = nil
	if _, err := s.endRevokedSessions(t.Context()); err != nil || !slices.Equal(sessions.ended, []string{"expired", "new password", "deleted"}) {
		t.Errorf("ended %q, %v", sessions.ended, err)
	}
}
