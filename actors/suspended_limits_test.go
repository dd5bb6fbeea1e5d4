package actors

import (
	"testing"
	"time"

	"sojourn/actors/callback"
	"sojourn/actors/journey"
	"sojourn/actors/replica"
)

// A login that extends its timeout for an emailed link occupies memory no longer than any other login.
func TestSuspendedLoginLeavesMemory(t *testing.T) {
	forEachStoreInBubble(t, func(t *testing.T, in storeCase) {
		c, _ := newSuspendCluster(t, in, 1)
		defer c.close()
		m := c.members[0]
		m.publishTree(testTree{"Patient", []testNode{
			{"paA", "UsernameCollectorNode", "", "outcome>paB"},
			{"paB", "UpdateJourneyTimeoutNode", `,"operation":"MODIFY","value":60`, "outcome>paC"},
			{"paC", "MailNode", "", "outcome>ok"},
		}})
		first := m.start(t, "Patient")
		waiting, err := m.answer(t, first.Ref, "demo")
		if err != nil || waiting.Ref.Expires.Sub(first.Ref.Expires) != time.Hour {
			t.Fatalf("the login expires at %v: %v", waiting.Ref.Expires, err)
		}
		time.Sleep(time.Until(first.Ref.Expires) + 5*replica.ExpiryGrace) // fake time
		if metrics := m.Metrics(); metrics.Waiting+metrics.Ended != 0 {
			t.Errorf("records remain in memory: %+v", metrics)
		}
	})
}

func TestLongLivedLinksLeaveRoomForLogins(t *testing.T) {
	limiter, expires := admissionLimiter{limit: 4, byExpiry: map[int64]int64{}}, time.Unix(100, 0)
	for limiter.tryAddLongLived(expires) {
		if limiter.count() > 2 {
			t.Fatal("links took more than half of the limit")
		}
	}
	if !limiter.tryAdd(expires) {
		t.Error("a login was refused")
	}
}

// Only the reference of a resumed login's current step returns its prompt again.
func TestRepeatPrompt(t *testing.T) {
	forEachStoreInBubble(t, func(t *testing.T, in storeCase) {
		c, sent := newSuspendCluster(t, in, 3)
		defer c.close()
		repeat := func(ref journey.Ref) (journey.Reply, error) {
			return c.members[1].Resume(t.Context(), journey.ResumeRequest{Ref: ref, RepeatPrompt: true})
		}
		first := c.members[0].start(t, "Mail")
		waiting, err := c.members[0].answer(t, first.Ref, "demo")
		if err != nil {
			t.Fatal(err)
		}
		resumed, err := c.members[2].resumeSuspended(t, sent.last(t))
		if err != nil {
			t.Fatal(err)
		}
		for _, earlier := range []journey.Ref{first.Ref, waiting.Ref} { // held by whoever requested the link
			_, err := repeat(earlier)
			wantGone(t, err)
		}
		if again, err := repeat(resumed.Ref); err != nil || again.Ask.Callbacks[0].Type != callback.Password {
			t.Fatalf("the prompt is not repeated: %+v, %v", again.Ask, err)
		}
		if _, err := c.members[0].answer(t, resumed.Ref, "wrong"); err != nil {
			t.Fatal(err)
		}
		_, err = repeat(resumed.Ref)
		wantGone(t, err)
	})
}
