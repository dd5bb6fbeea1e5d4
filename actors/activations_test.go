package actors

import (
	"context"
	"errors"
	"reflect"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"sojourn/actors/journey"
	"sojourn/actors/replica"
	"sojourn/cluster/placement"
	"sojourn/internal/unavailable"
)

// blockJourney occupies a journey's actor with a step that waits in a password check. unblock fails
// that step, which leaves the journey unchanged. It must be called in a synctest bubble.
func (m *testMember) blockJourney(t *testing.T, id journey.ID) (unblock func()) {
	t.Helper()
	ref := m.start(t, "Login").Ref
	ref.Journey = id
	message := &answerMessage{stepOptions: m.newStepOptions(t.Context()), Request: resumeWith(ref, slowUser, "secret")}
	var err error
	if message.Settings, err = m.realmSettings(t.Context(), ref.Realm); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	if !m.activations.TrySend(ctx, id, message) {
		t.Fatal("the journey is busy")
	}
	synctest.Wait()
	return func() {
		cancel()
		synctest.Wait()
	}
}

// liveActors returns the number of processes in protoactor's registry.
func (m *testMember) liveActors() (n int) {
	for _, bucket := range m.activations.system.ProcessRegistry.LocalPIDs.LocalPIDs {
		n += bucket.Count()
	}
	return n
}

// TestMessagesAreHandledInOrder: of competing answers to a step, the first to arrive wins. A busy
// journey delays no other journey, and gets no background messages.
func TestMessagesAreHandledInOrder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var users []string
		m := newMemberWith(t, time.Now, func(c *Config) {
			c.OnStep = func(r Report) { users = append(users, r.User) }
		})
		defer m.Close()
		ref := m.start(t, "Login").Ref
		unblock := m.blockJourney(t, ref.Journey)
		var requests sync.WaitGroup
		for i, user := range []string{"first", "second", "third"} {
			requests.Go(func() {
				if _, err := m.answer(t, ref, user, "secret"); errors.Is(err, journey.ErrGone) != (i > 0) {
					t.Errorf("the %s request: %v", user, err)
				}
			})
			synctest.Wait()
		}
		if m.activations.TrySend(t.Context(), ref.Journey, replica.SettleMessage{}) {
			t.Error("a busy journey accepted a background message")
		}
		if _, err := m.answer(t, m.start(t, "Login").Ref, "other", "secret"); err != nil {
			t.Errorf("another journey: %v", err)
		}
		unblock()
		requests.Wait()
		if want := []string{"other", "first"}; !slices.Equal(users, want) {
			t.Errorf("logins completed for %v, want %v", users, want)
		}
	})
}

// TestCanceledRequestIsWithdrawn: a queued request returns as soon as it is canceled, and its step
// never runs. It occupies the mailbox until the actor reaches it, so cancellations cannot defeat the limit.
func TestCanceledRequestIsWithdrawn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newMember(t, time.Now)
		defer m.Close()
		ref := m.start(t, "Login").Ref
		unblock := m.blockJourney(t, ref.Journey)
		for range mailboxSize - 1 {
			ctx, cancel := context.WithCancel(t.Context())
			time.AfterFunc(time.Millisecond, cancel)
			began := time.Now()
			_, err := m.Resume(ctx, resumeWith(ref, "demo", "secret"))
			if _, ok := errors.AsType[*unavailable.Error](err); !ok || time.Since(began) != time.Millisecond {
				t.Fatalf("a canceled request returned %v after %v", err, time.Since(began))
			}
		}
		if _, err := m.answer(t, ref, "demo", "secret"); !errors.Is(err, errMailboxFull) {
			t.Errorf("a request to a full mailbox: %v", err)
		}
		checks := m.users.checks.Load()
		unblock()
		if n, active := m.users.checks.Load()-checks, m.activations.Active(); n != 0 || active != 0 {
			t.Errorf("withdrawn requests checked %d passwords, and %d journeys are active", n, active)
		}
		if reply, err := m.answer(t, ref, "demo", "secret"); err != nil || !reply.Done.Success {
			t.Errorf("the next request: %+v, %v", reply, err)
		}
	})
}

// TestPassivationReleasesActors: after a burst, no journey is active, the surplus actors are stopped,
// and the spare actors hold nothing of their last login.
func TestPassivationReleasesActors(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newMember(t, time.Now)
		defer m.Close()
		var spawned []*Journey
		m.activations.props.Configure(actor.WithProducer(func() actor.Actor {
			spawned = append(spawned, &Journey{journeys: m.Journeys})
			return spawned[len(spawned)-1]
		}))
		login := func(id journey.ID) {
			ref := m.start(t, "Login").Ref
			ref.Journey = id
			if reply, err := m.answer(t, ref, "demo", "secret"); err != nil || !reply.Done.Success {
				t.Errorf("login: %+v, %v", reply, err)
			}
		}
		login(journey.ID{})
		others := m.liveActors() - 1
		const burst = 3 * maxSpareActors
		m.users.gate = make(chan struct{})
		for i := range byte(burst) {
			go login(journey.ID{0, 1, i}) // all in one shard
		}
		synctest.Wait()
		if n := m.activations.Active(); n != burst || len(spawned) != burst {
			t.Fatalf("%d journeys are active and %d actors were spawned, want %d", n, len(spawned), burst)
		}
		close(m.users.gate)
		synctest.Wait()
		if active, live := m.activations.Active(), m.liveActors()-others; active != 0 || live != maxSpareActors {
			t.Errorf("%d journeys are active and %d actors are alive, want 0 and %d", active, live, maxSpareActors)
		}
		for _, j := range spawned {
			if !reflect.DeepEqual(j, &Journey{journeys: m.Journeys}) {
				t.Fatalf("a passivated actor retains state of journey %v", j.id)
			}
		}
	})
}

// TestOneActivationPerJourney: however activation and passivation interleave, every request gets a
// reply, and only one of the concurrent copies of a request runs the step.
func TestOneActivationPerJourney(t *testing.T) {
	const senders, journeys = 8, 300
	var steps atomic.Int64
	m := newMemberWith(t, time.Now, func(c *Config) { c.OnStep = func(Report) { steps.Add(1) } })
	refs := make([]journey.Ref, journeys)
	for i := range refs {
		refs[i] = m.start(t, "Login").Ref
	}
	var requests sync.WaitGroup
	for range senders {
		requests.Go(func() {
			for _, ref := range refs {
				if reply, err := m.answer(t, ref, "demo", "secret"); err != nil || reply.Token != testKeys().NewToken(ref.Journey, 1, "01") {
					t.Errorf("%+v, %v", reply, err)
					return
				}
			}
		})
	}
	requests.Wait()
	if n, checks := steps.Load(), m.users.checks.Load(); n != journeys || checks != journeys {
		t.Errorf("%d steps and %d password checks for %d journeys", n, checks, journeys)
	}
}

// TestCloseRepliesToPendingRequests: Close fails the running and the queued requests at once, and
// waits for the actor. The bubble fails the test if a goroutine remains.
func TestCloseRepliesToPendingRequests(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newMember(t, time.Now)
		m.users.gate = make(chan struct{})
		ref := m.start(t, "Login").Ref
		var requests sync.WaitGroup
		for range 5 {
			requests.Go(func() {
				if _, err := m.answer(t, ref, "demo", "secret"); !errors.Is(err, errClosing) {
					t.Errorf("a pending request: %v", err)
				}
			})
		}
		synctest.Wait()
		began := time.Now()
		m.Close()
		if n := m.activations.Active(); n != 0 || time.Since(began) > 0 {
			t.Errorf("Close took %v and left %d journeys active", time.Since(began), n)
		}
		if m.activations.TrySend(t.Context(), ref.Journey, replica.SettleMessage{}) {
			t.Error("a journey was activated after Close")
		}
		requests.Wait()
	})
}

// TestRepairOccupiesTheActor: a journey's actor handles no other message until its repair is written.
func TestRepairOccupiesTheActor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 4)
		defer c.close()
		refs := c.startPendingLogins(t, 1)
		c.waitForReplication()
		leader := c.members[0]
		failed := leader.replicas.Lookup(refs[0].Journey).Record.Replicas[1]
		c.net.inject(func(_, _ placement.MemberID) fault { return fault{delay: 400 * time.Millisecond} })
		c.net.crash(failed)
		c.setAllViews(slices.DeleteFunc(c.ids(), func(id placement.MemberID) bool { return id == failed })...)
		time.Sleep(500 * time.Millisecond)
		if active, repaired := leader.activations.Active(), leader.Metrics().Repaired; active != 1 || repaired != 0 {
			t.Errorf("during the repair, %d journeys are active and %d are repaired", active, repaired)
		}
		time.Sleep(time.Second)
		if active, repaired := leader.activations.Active(), leader.Metrics().Repaired; active != 0 || repaired != 1 {
			t.Errorf("after the repair, %d journeys are active and %d are repaired", active, repaired)
		}
	})
}

// BenchmarkActivation measures a message that activates a journey and does nothing.
func BenchmarkActivation(b *testing.B) {
	m := newMember(b, time.Now)
	b.ReportAllocs()
	for n := 0; b.Loop(); n++ {
		e := newEnvelope(b.Context(), journey.ID{byte(n), byte(n >> 8)}, replica.SettleMessage{})
		if _, err := m.activations.send(e, 1); err != nil {
			b.Fatal(err)
		}
		e.awaitReply()
	}
}
