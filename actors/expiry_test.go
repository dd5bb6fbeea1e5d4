package actors

import (
	"errors"
	"testing"
	"time"

	"sojourn/actors/journey"
	"sojourn/actors/replica"
	"sojourn/cts/token"
	"sojourn/internal/realm"
)

func TestMaxDuration(t *testing.T) {
	forEachStoreInBubble(t, func(t *testing.T, in storeCase) {
		m := in.newMember(t, time.Now)
		traceless, kept := m.start(t, "Login"), m.start(t, "Steps")
		waiting, err := m.answer(t, kept.Ref, "demo")
		if err != nil {
			t.Fatal(err)
		}
		time.Sleep(5*time.Minute - time.Second)
		if _, err := m.answer(t, waiting.Ref, "secret"); err != nil {
			t.Fatalf("one second before the login expires: %v", err)
		}
		time.Sleep(time.Second)
		for _, ref := range []journey.Ref{traceless.Ref, waiting.Ref, kept.Ref} {
			if _, err := m.answer(t, ref, "demo", "secret"); !errors.Is(err, journey.ErrGone) {
				t.Errorf("after the login expired: got %v, want ErrGone", err)
			}
		}
		time.Sleep(replica.ExpiryGrace + 2*time.Second)
		if got := m.Metrics(); got.Waiting != 0 || got.Active != 0 || got.Stored != 0 || m.tokens.countLive(token.Journey) != 0 {
			t.Errorf("expired logins are still retained: %+v", got)
		}
		m.Close()
	})
}

func TestEndedJourneysAreForgotten(t *testing.T) {
	forEachStoreInBubble(t, func(t *testing.T, in storeCase) {
		m := in.newMember(t, time.Now)
		first := m.start(t, "Login")
		if _, err := m.answer(t, first.Ref, "demo", "secret"); err != nil {
			t.Fatal(err)
		}
		time.Sleep(replica.ReplyRetention + 2*time.Second)
		if _, err := m.answer(t, first.Ref, "demo", "secret"); !errors.Is(err, journey.ErrGone) {
			t.Errorf("a retry after ReplyRetention: got %v, want ErrGone", err)
		}
		if got := m.Metrics().Ended + m.Metrics().Stored; got != 1 {
			t.Errorf("%d ended journeys known, want 1 until its authId expires", got)
		}
		time.Sleep(5*time.Minute + replica.ExpiryGrace)
		if got := m.Metrics().Ended + m.Metrics().Stored; got != 0 {
			t.Errorf("%d ended journeys known after the authId expired", got)
		}
		m.Close()
	})
}

// TestLastReplyIsKeptAMinute: the last reply is retained for a minute after it was sent, regardless of when the
// earlier steps ran. During that minute, a retry gets the same reply.
func TestLastReplyIsKeptAMinute(t *testing.T) {
	for _, tree := range []string{"Steps", "Late"} {
		t.Run(tree, func(t *testing.T) {
			forEachStoreInBubble(t, func(t *testing.T, in storeCase) {
				c, _ := newSuspendCluster(t, in, 1)
				defer c.close()
				m := c.members[0]
				m.publishTree(testTree{"Late", []testNode{ // ends in a suspension
					{"lsA", "UsernameCollectorNode", "", "outcome>lsB"},
					{"lsB", "PasswordCollectorNode", "", "outcome>lsC"},
					{"lsC", "MessageNode", "", "true>lsD false>bad"},
					{"lsD", "MailNode", "", "outcome>ok"},
				}})
				ref := m.start(t, tree).Ref
				for _, v := range []string{"demo", "secret"} {
					next, err := m.answer(t, ref, v)
					if err != nil {
						t.Fatal(err)
					}
					ref = next.Ref
				}
				time.Sleep(replica.ReplyRetention - time.Second) // the user reads the message
				last, err := m.answer(t, ref, "yes")
				if err != nil {
					t.Fatal(err)
				}
				for _, later := range []time.Duration{4 * time.Second, replica.ReplyRetention - 5*time.Second} {
					time.Sleep(later)
					again, err := m.answer(t, ref, "yes")
					if err != nil || again.Token != last.Token || again.Ref.Step != last.Ref.Step {
						t.Errorf("a retry %v after the previous request: got %+v, %v; want the original reply", later, again, err)
					}
				}
				if time.Sleep(3 * time.Second); tree == "Late" && in.store == realm.CTS {
					return // the stored token holds the suspended state until it expires
				}
				_, err = m.answer(t, ref, "yes")
				wantGone(t, err)
			})
		})
	}
}
