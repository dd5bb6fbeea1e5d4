package sessions_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"sojourn/cluster/placement"
	"sojourn/cts"
	"sojourn/cts/ctstest"
	"sojourn/cts/record"
	"sojourn/cts/session"
	"sojourn/cts/sessions"
	"sojourn/cts/token"
)

func (*fakeStore) Supports(placement.Feature) bool { return false }

// newCutoffFixture returns a fixture on a real store whose clock is ahead by lead, and a function that
// commits a cutoff of a user.
func newCutoffFixture(t *testing.T, lead time.Duration) (*fixture, func(username string, keep session.ID)) {
	f := newFixture(t, func(c *sessions.Config) {
		c.Store = ctstest.Open(t, cts.Config{Now: ctstest.NewClock(noon.Add(lead)).Now})
		c.PrepareCleanup = func(context.Context, session.Cutoff) (token.Put, error) {
			return token.Put{Kind: token.Job, Expires: noon.Add(time.Hour)}, nil
		}
	})
	return f, func(username string, keep session.ID) {
		if _, err := f.s.Commit(t.Context(), record.Transaction{}, session.Cutoff{Realm: "/alpha", Username: username, Keep: keep, Cause: logoutCause()}); err != nil {
			t.Fatal(err)
		}
	}
}

func TestRenewedSessionSurvivesOnlyItsOwnCutoffs(t *testing.T) {
	f, cutOff := newCutoffFixture(t, 0)
	for i, steps := range []string{"own renew", "own own renew", "other own renew", "own other renew", "own renew other", "own other own renew", "other own own renew"} {
		held := f.createClientSide(byte(i+1), steps).Session
		var renewed session.TokenID
		for step := range strings.FieldsSeq(steps) {
			switch step {
			case "own":
				cutOff(steps, held.ID)
			case "other":
				cutOff(steps, session.ID{})
			case "renew":
				renewed, _ = f.s.ReissueToken(t.Context(), held)
			}
		}
		found, err := f.s.Session(t.Context(), renewed)
		if errors.Is(err, session.ErrNotFound) != strings.Contains(steps, "other") {
			t.Errorf("%s: the lookup of the new token returns %v", steps, err)
		} else if err == nil && !found.MaxExpires().Equal(held.MaxExpires()) {
			t.Errorf("%s: the session expires at %s, want %s", steps, found.MaxExpires(), held.MaxExpires())
		}
	}
}

func TestOwnSessionSurvivesALeaderWhoseClockIsAhead(t *testing.T) {
	f, cutOff := newCutoffFixture(t, 30*time.Second)
	held := f.createClientSide(1, "ann").Session
	cutOff("ann", held.ID)
	if renewed, err := f.s.ReissueToken(t.Context(), held); err != nil || !f.valid(renewed) {
		t.Errorf("the session got no valid token: %v", err)
	}

	held = f.createClientSide(2, "bob").Session
	cutOff("bob", held.IssueID())
	login := createRequest(3, "bob")
	login.ClientSide = true
	login.Replaces = &held
	if !f.valid(f.create(login).Token) {
		t.Error("the login that changed the password got no valid token")
	}
}
