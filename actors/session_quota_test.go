package actors

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"sojourn/actors/journey"
	"sojourn/cts/session"
	"sojourn/internal/realm"
	"sojourn/internal/testenv"
	"sojourn/internal/unavailable"
)

// enableDenyQuota enables session quotas with the DenyAccess action.
func (m *testMember) enableDenyQuota() {
	m.docs.Put(realm.KindSettings, "session", `{"quotas":{"iplanet-am-session-enable-session-constraint":"ON",
		"behaviourWhenQuotaExhausted":"org.forgerock.openam.session.service.DenyAccessAction"}}`)
	m.catalog.Invalidate(realm.KindSettings, realm.Root)
}

// TestSessionQuotaDenialHasOneOutcome: a session quota may reject one member's attempt and allow the next. The step must still have
// only one outcome, and a denied login must leave no session.
func TestSessionQuotaDenialHasOneOutcome(t *testing.T) {
	testenv.SkipUnlessSlow(t, "runs many logins or clusters")
	forEachStore(t, func(t *testing.T, in storeCase) {
		both := map[bool]int{}
		for seed := range uint64(60) {
			synctest.Test(t, func(t *testing.T) {
				c := in.newCluster(t, 3)
				defer c.close()
				c.members[0].enableDenyQuota()
				first := c.members[0].start(t, "Login")
				c.sessions.quotaRejectsNth.Store(1)
				c.tokens.injectRandomFaults(seed, 0, 20*time.Millisecond)
				c.net.injectRandomFaults(seed, 0.3, 20*time.Millisecond, faultRefuse, faultLoseRequest, faultLoseResponse, faultDuplicate)
				replies := make(chan journey.Reply, 2)
				for i := range 2 {
					go func() {
						reply, err := c.members[i].answer(t, first.Ref, "demo", "secret")
						if err != nil {
							reply = journey.Reply{}
						}
						replies <- reply
					}()
				}
				a, b := <-replies, <-replies
				if a.Done != nil && b.Done != nil && a.Done.Success != b.Done.Success {
					t.Errorf("seed %d: concurrent requests got different outcomes: %v and %v", seed, a.Done, b.Done)
				}
				c.tokens.inject(nil)
				c.net.inject(nil)
				again, err := c.members[2].answer(t, first.Ref, "demo", "secret")
				if err != nil {
					return
				}
				for _, x := range []journey.Reply{a, b} {
					if x.Done != nil && x.Done.Success != again.Done.Success {
						t.Errorf("seed %d: the outcome was %v, but a retry got %v", seed, x.Done, again.Done)
					}
				}
				both[again.Done.Success]++
				if n := len(c.sessions.byJourney); n != int(oneIf(again.Done.Success)) {
					t.Errorf("seed %d: success is %v, and there are %d sessions", seed, again.Done.Success, n)
				}
			})
		}
		if both[false] == 0 {
			t.Error("no login was denied")
		}
		t.Logf("%d logins, %d denied", both[true], both[false])
	})
}

// TestRetryWithAnotherUsersSessionIsRejected: once the final answers are chosen, the session may already exist. A retry with another
// user's session is then rejected, but does not make the login fail.
func TestRetryWithAnotherUsersSessionIsRejected(t *testing.T) {
	forEachStoreInBubble(t, func(t *testing.T, in storeCase) {
		c := in.newCluster(t, 3)
		defer c.close()
		waiting := c.startReplicatedLogin()
		third, err := c.members[0].answer(t, waiting.Ref, "secret")
		if err != nil {
			t.Fatal(err)
		}
		c.sessions.err.Store(&unavailable.Error{Reason: "away", RetryAfter: time.Second, Unknown: true})
		_, err = c.members[0].answer(t, third.Ref, "yes")
		wantUnavailable(t, err)
		c.sessions.err.Store(nil)
		r := resumeWith(third.Ref, "yes")
		r.Session = &session.Session{ID: session.ID{9}, Principal: session.Principal{Realm: realm.Root, Username: "else", UniversalID: "id=else,ou=user,ou=am-config"}}
		if _, err := c.members[1].Resume(t.Context(), r); !errors.Is(err, journey.ErrOtherUser) {
			t.Errorf("a retry with another user's session: got %v, want ErrOtherUser", err)
		}
		if done, err := c.members[2].answer(t, third.Ref, "yes"); err != nil || !done.Done.Success {
			t.Errorf("the same answers again: %+v, %v", done.Done, err)
		}
	})
}
