package actors

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/goleak"

	"sojourn/actors/callback"
	"sojourn/actors/journey"
	"sojourn/cluster/placement"
	"sojourn/cts/session"
	"sojourn/internal/testenv"
	"sojourn/internal/unavailable"
)

func TestMain(m *testing.M) {
	testenv.CollectGarbageRarely()
	testenv.UseOneThread()
	goleak.VerifyTestMain(m)
}

// TestExistingSessionIsNotGivenToAnotherUser: if a login has already created a session, answers that authenticate a different user do
// not get that session.
func TestExistingSessionIsNotGivenToAnotherUser(t *testing.T) {
	forEachStore(t, testWelcomeIsForOneUser)
}

func testWelcomeIsForOneUser(t *testing.T, in storeCase) {
	t.Helper()
	m := in.newMember(t, time.Now)
	theirs := func(id journey.ID, name, universal string) {
		m.sessions.byJourney[id] = session.Session{Journey: id, Principal: session.Principal{Realm: "/", Username: name, UniversalID: universal}}
	}
	first := m.start(t, "Login")
	theirs(first.Ref.Journey, "victim", "id=victim,ou=user,ou=am-config")
	reply, err := m.answer(t, first.Ref, "demo", "secret")
	wantGone(t, err)
	if reply.Token != "" || reply.Done != nil {
		t.Errorf("got %+v", reply)
	}
	second := m.start(t, "Login") // the same user, as in a retry after a lost reply
	theirs(second.Ref.Journey, "demo", "ID=Demo,ou=user,ou=am-config")
	if reply, err := m.answer(t, second.Ref, "demo", "secret"); err != nil || reply.Token == "" {
		t.Errorf("the repeat: %+v, %v", reply.Done, err)
	}
}

// TestMessageCountPerStep counts messages. A single-page login sends none. A step that prompts again sends one to each
// other replica, and is forwarded at most once.
func TestMessageCountPerStep(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 5)
		defer c.close()
		sum := func() (m Metrics) {
			c.waitForReplication()
			for _, member := range c.members {
				one := member.Metrics()
				m.Forwarded += one.Forwarded
				m.AcceptsSent += one.AcceptsSent
				m.Waiting += one.Waiting
				m.Takeovers += one.Takeovers
			}
			return m
		}
		page := c.members[0].start(t, "Login")
		if reply, err := c.members[0].answer(t, page.Ref, "demo", "secret"); err != nil || !reply.Done.Success {
			t.Fatal(reply, err)
		}
		if got := sum(); got != (Metrics{}) {
			t.Errorf("a single-page login has the metrics %+v, want all zero", got)
		}
		first := c.members[0].start(t, "Steps")
		second, err := c.members[0].answer(t, first.Ref, "demo")
		if err != nil {
			t.Fatal(err)
		}
		if got := sum(); got.AcceptsSent != 2 || got.Forwarded != 2 || got.Takeovers != 0 {
			t.Errorf("a step that prompts again has the metrics %+v, want 2 accepts, 2 calls and no takeover", got)
		}
		// If the forwarding member is a replica, it gets its copy with the reply.
		set := c.members[0].replicas.Lookup(second.Ref.Journey).Record.Replicas
		m := c.members[1]
		if _, err := m.answer(t, second.Ref, "secret"); err != nil {
			t.Fatal(err)
		}
		calls := int64(3)
		if set.Has(m.config.Self) {
			calls = 2
		}
		if got := sum(); got.Forwarded != 2+calls || got.AcceptsSent != 1+calls || got.Takeovers != 0 {
			t.Errorf("a step forwarded by %s, with the replicas %v, has unexpected metrics: %+v", m.config.Self, set, got)
		}
	})
}

// wrongPassword advances a login to a step at which a wrong password leads to another prompt.
func (c *testCluster) wrongPassword() journey.Ref {
	c.t.Helper()
	reply := c.members[0].start(c.t, "Choose")
	for _, answer := range []callback.Answer{newAnswer(callback.Choice, 0.0), newAnswer(callback.Name, "demo")} {
		next, err := c.members[0].Resume(c.t.Context(), journey.ResumeRequest{Ref: reply.Ref, Answers: []callback.Answer{answer}})
		if err != nil {
			c.t.Fatal(err)
		}
		reply = next
	}
	return reply.Ref
}

// TestOwnerDiesWithinAStep: at whatever point of a step the owner crashes, the next member continues the login,
// and the client sees only one outcome.
func TestOwnerDiesWithinAStep(t *testing.T) {
	t.Run("while it runs", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			c := newCluster(t, 3)
			defer c.close()
			ref := c.wrongPassword()
			c.users.gate, c.users.entered = make(chan struct{}, 9), make(chan struct{}, 9)
			lost := make(chan error, 1)
			go func() {
				_, err := c.members[0].answer(t, ref, "guess")
				lost <- err
			}()
			<-c.users.entered
			c.kill("member-0")
			wantUnavailable(t, <-lost)
			c.users.gate <- struct{}{}
			again, err := c.members[1].answer(t, ref, "guess")
			if err != nil || again.Ask == nil || again.Ref.Step != ref.Step+1 {
				t.Fatalf("at the next member: %+v, %v", again, err)
			}
		})
	})
	t.Run("before a majority has it", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			c := newCluster(t, 3)
			defer c.close()
			ref := c.wrongPassword()
			c.net.inject(func(from, _ placement.MemberID) fault {
				if from == "member-0" {
					return fault{kind: faultRefuse}
				}
				return fault{}
			})
			_, err := c.members[0].answer(t, ref, "guess")
			wantUnavailable(t, err)
			c.kill("member-0")
			// The step was never committed, so different answers are still accepted.
			other, err := c.members[1].answer(t, ref, "another guess")
			if err != nil || other.Ask == nil {
				t.Fatalf("other answers at the next member: %+v, %v", other, err)
			}
			_, err = c.members[2].answer(t, ref, "guess")
			wantGone(t, err)
		})
	})
	t.Run("after a majority has it", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			c := newCluster(t, 3)
			defer c.close()
			ref := c.wrongPassword()
			if _, err := c.members[0].answer(t, ref, "guess"); err != nil { // assume that this reply is lost
				t.Fatal(err)
			}
			c.kill("member-0")
			reply, err := c.members[1].answer(t, ref, "guess")
			if err != nil || reply.Ask == nil || reply.Ref.Step != ref.Step+1 {
				t.Fatalf("%+v, %v", reply, err)
			}
			if n := c.users.checks.Load(); n != 1 {
				t.Errorf("the password was checked %d times", n)
			}
			_, err = c.members[2].answer(t, ref, "another guess")
			wantGone(t, err)
		})
	})
	t.Run("after the session is there", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			c := newCluster(t, 3)
			defer c.close()
			page := c.members[0].start(t, "Login")
			done, err := c.members[0].answer(t, page.Ref, "demo", "secret")
			if err != nil {
				t.Fatal(err)
			}
			c.kill("member-0")
			again, err := c.members[1].answer(t, page.Ref, "demo", "secret")
			if err != nil || again.Token != done.Token || len(c.sessions.byJourney) != 1 {
				t.Errorf("the same answers: %v, same token %v, %d sessions", err, again.Token == done.Token, len(c.sessions.byJourney))
			}
		})
	})
}

// TestNoSessionFromAnotherAnswer: a deposed leader creates no session for a step whose other answers were already
// accepted. Also, once the final answers are chosen, no others are accepted, even if the session does not exist
// yet.
func TestNoSessionFromAnotherAnswer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 3)
		defer c.close()
		ref := c.wrongPassword()
		c.net.inject(func(_, to placement.MemberID) fault {
			if to == "member-0" {
				return fault{kind: faultRefuse}
			}
			return fault{}
		})
		if reply, err := c.members[1].runStepLocally(t, ref, "guess"); err != nil || reply.Ask == nil {
			t.Fatalf("the takeover: got %+v, %v; want the next prompt", reply, err)
		}
		if reply, err := c.members[0].runStepLocally(t, ref, "secret"); err == nil {
			t.Errorf("the deposed leader replied %+v, want an error", reply.Done)
		}
		if n := len(c.sessions.byJourney); n != 0 {
			t.Errorf("got %d sessions, want 0", n)
		}
		c.net.inject(nil)
		_, err := c.members[0].answer(t, ref, "secret")
		wantGone(t, err)

		ref = c.wrongPassword()
		c.sessions.err.Store(&unavailable.Error{Reason: "away", RetryAfter: time.Second})
		_, err = c.members[0].answer(t, ref, "secret")
		wantUnavailable(t, err)
		c.sessions.err.Store(nil)
		c.kill("member-0")
		_, err = c.members[1].answer(t, ref, "guess")
		wantGone(t, err)
		if reply, err := c.members[2].answer(t, ref, "secret"); err != nil || reply.Done == nil || !reply.Done.Success {
			t.Errorf("retrying the chosen answers: got %+v, %v; want success", reply, err)
		}
	})
	t.Run("nor before a majority knows", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			c := newCluster(t, 3)
			defer c.close()
			ref := c.wrongPassword()
			c.net.inject(func(from, _ placement.MemberID) fault {
				if from == "member-0" { // member-0 responds to requests, but cannot call other members
					return fault{kind: faultRefuse}
				}
				return fault{}
			})
			if reply, err := c.members[1].answer(t, ref, "secret"); err != nil || reply.Token == "" {
				t.Fatalf("another member did not complete the login: %v", err)
			}
			if c.members[0].Metrics().Succeeded != 0 {
				t.Error("a member that cannot reach a majority created the session")
			}
		})
	})
}

// TestFailureIsDecidedByAMajority: a failed login stays failed after the member that checked the password crashes.
func TestFailureIsDecidedByAMajority(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 3)
		defer c.close()
		page := c.members[0].start(t, "Login")
		failed, err := c.members[0].answer(t, page.Ref, "demo", "guess")
		if err != nil || failed.Done == nil || failed.Done.Success {
			t.Fatalf("%+v, %v", failed.Done, err)
		}
		c.kill("member-0")
		again, err := c.members[1].answer(t, page.Ref, "demo", "guess")
		if err != nil || again.Done == nil || again.Done.Success {
			t.Errorf("the same guess: %+v, %v", again.Done, err)
		}
		_, err = c.members[2].answer(t, page.Ref, "demo", "secret")
		wantGone(t, err)
		if n := c.users.checks.Load(); n != 1 {
			t.Errorf("%d guesses were checked", n)
		}
	})
}

// TestOwnerCutOff: a partitioned owner returns unavailable, and neither accepts nor rejects answers. The majority
// continues the logins, and the owner agrees with it after the partition heals.
func TestOwnerCutOff(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 3)
		defer c.close()
		second := c.startReplicatedLogin()
		third, err := c.members[0].answer(t, second.Ref, "secret")
		if err != nil {
			t.Fatal(err)
		}
		fresh := c.members[0].start(t, "Steps")
		c.net.inject(func(from, to placement.MemberID) fault {
			if from == "member-0" || to == "member-0" {
				return fault{kind: faultRefuse}
			}
			return fault{}
		})
		ahead := c.members[2].start(t, "Steps") // a login that the partitioned member does not know
		waiting, err := c.members[2].answer(t, ahead.Ref, "demo")
		if err != nil {
			t.Fatal(err)
		}
		for name, ref := range map[string]journey.ResumeRequest{
			"a step":                 resumeWith(fresh.Ref, "demo"),
			"of a journey elsewhere": resumeWith(waiting.Ref, "secret"),
			"one never heard of":     resumeWith(journey.Ref{Journey: journey.ID{1}, Step: 2, Realm: "/", Expires: time.Now().Add(time.Minute)}, "secret"),
		} {
			began := time.Now()
			_, err := c.members[0].Resume(t.Context(), ref)
			wantUnavailable(t, err)
			if took := time.Since(began); took > 2200*time.Millisecond {
				t.Errorf("%s: the request failed after %v, want at most 2.2s", name, took)
			}
		}
		other, err := c.members[1].answer(t, fresh.Ref, "other")
		if err != nil {
			t.Fatalf("at the majority: %v", err)
		}
		done, err := c.members[1].answer(t, third.Ref, "yes")
		if err != nil || !done.Done.Success {
			t.Fatalf("the last step at the majority: %+v, %v", done.Done, err)
		}
		c.net.inject(nil)
		time.Sleep(time.Second)
		_, err = c.members[0].answer(t, fresh.Ref, "demo") // the step that only member-0 accepted was never committed
		wantGone(t, err)
		if repeat, err := c.members[0].answer(t, fresh.Ref, "other"); err != nil || repeat.Ref.Step != other.Ref.Step {
			t.Errorf("retrying the committed answers: got %+v, %v; want the same step", repeat.Ref, err)
		}
		if again, err := c.members[0].answer(t, third.Ref, "yes"); err != nil || again.Token != done.Token {
			t.Errorf("the last step: %v", err)
		}
	})
}

// TestFalseSuspicion: two members that cannot reach each other take logins over from each other, and the logins
// still succeed.
func TestFalseSuspicion(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 3)
		defer c.close()
		c.net.inject(func(from, to placement.MemberID) fault {
			if from == "member-1" && to == "member-0" || from == "member-0" && to == "member-1" {
				return fault{kind: faultRefuse}
			}
			return fault{}
		})
		for range 10 {
			reply := c.members[0].start(t, "Steps")
			for i, value := range []string{"demo", "secret", "yes"} {
				next, err := c.members[(i+1)%2].answer(t, reply.Ref, value)
				if err != nil {
					t.Fatalf("step %d: %v", i, err)
				}
				reply = next
			}
			if !reply.Done.Success {
				t.Fatalf("%+v", reply.Done)
			}
		}
		if n := c.members[0].Metrics().Takeovers + c.members[1].Metrics().Takeovers; n == 0 {
			t.Error("nothing was taken over")
		}
	})
}

// TestTwoMembersAtOnce: concurrent requests to two members both succeed if they have the same answers. If the
// answers differ, one request gets ErrGone.
func TestTwoMembersAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 3)
		defer c.close()
		for _, values := range [][2]string{{"guess", "guess"}, {"guess", "another"}} {
			ref := c.wrongPassword()
			results := make(chan error, 2)
			for i, value := range values {
				go func() { // each member runs the step itself, as when their views differ
					_, err := c.members[i].runStepLocally(t, ref, value)
					for err != nil && !errors.Is(err, journey.ErrGone) {
						time.Sleep(time.Duration(3*i+1) * time.Millisecond)
						_, err = c.members[i].runStepLocally(t, ref, value)
					}
					results <- err
				}()
			}
			gone := 0
			for range values {
				switch err := <-results; {
				case errors.Is(err, journey.ErrGone):
					gone++
				case err != nil:
					t.Errorf("%v: %v", values, err)
				}
			}
			if want := int(oneIf(values[0] != values[1])); gone != want {
				t.Errorf("%v: %d requests got ErrGone, want %d", values, gone, want)
			}
		}
	})
}

// TestFiveReplicasSurviveTwoCrashes: a login with five replicas survives the crash of two. After a third crash, it is reported as
// unavailable, not as gone.
func TestFiveReplicasSurviveTwoCrashes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newClusterWith(t, 5, func(own *Config) { own.DefaultReplicas = 5 })
		defer c.close()
		one, two := c.startReplicatedLogin(), c.startReplicatedLogin()
		c.kill("member-0")
		c.kill("member-3")
		if _, err := c.members[1].answer(t, one.Ref, "secret"); err != nil {
			t.Fatalf("two of five lost: %v", err)
		}
		c.kill("member-2")
		_, err := c.members[4].answer(t, two.Ref, "secret")
		wantUnavailable(t, err)
		_, err = c.members[1].answer(t, two.Ref, "guess")
		wantUnavailable(t, err)
	})
}

// TestSurvivorOfTwoReplicasNeedsKnownExit: the survivor of two replicas continues a login only once the other is known to have exited.
func TestSurvivorOfTwoReplicasNeedsKnownExit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		runs := newFakeRegistry()
		c := newClusterWith(t, 2, func(own *Config) { own.Registry, own.ReplicaChoices = runs, runs })
		defer c.close()
		runs.markStarted(c.ids()...)
		second, page := c.startReplicatedLogin(), c.members[0].start(t, "Login")
		c.kill("member-0")
		_, err := c.members[1].answer(t, second.Ref, "secret")
		wantUnavailable(t, err)
		runs.markExited("member-0")
		third, err := c.members[1].answer(t, second.Ref, "secret")
		if err != nil {
			t.Fatalf("after the other replica exited: %v", err)
		}
		if done, err := c.members[1].answer(t, third.Ref, "yes"); err != nil || !done.Done.Success {
			t.Errorf("%+v, %v", done.Done, err)
		}
		if done, err := c.members[1].answer(t, page.Ref, "demo", "secret"); err != nil || !done.Done.Success {
			t.Errorf("a first page from before the crash: got %+v, %v; want success", done.Done, err)
		}
	})
}

// TestUnseenMember: a login is not reported as gone while a running member is missing from the view.
func TestUnseenMember(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		runs := newFakeRegistry()
		c := newClusterWith(t, 3, func(own *Config) { own.Registry = runs })
		defer c.close()
		ref := journey.Ref{Journey: journey.ID{1}, Step: 2, Realm: "/", Expires: time.Now().Add(time.Minute)}
		c.setAllViews("member-1")
		runs.markStarted("member-1", "member-2")
		_, err := c.members[1].answer(t, ref, "secret")
		wantUnavailable(t, err)
		runs.markExited("member-2")
		_, err = c.members[1].answer(t, ref, "secret")
		wantGone(t, err)
	})
}

// TestSetsFollowTheView: a login's next step moves it to the replica set that the current view selects. A member
// that leaves the set retains only a stub.
func TestSetsFollowTheView(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 4)
		defer c.close()
		c.setAllViews("member-0", "member-1", "member-2")
		second := c.startReplicatedLogin()
		id := second.Ref.Journey
		synctest.Wait()
		c.setAllViews("member-0", "member-1-", "member-2", "member-3")
		third, err := c.members[0].answer(t, second.Ref, "secret")
		if err != nil {
			t.Fatal(err)
		}
		synctest.Wait()
		for i, want := range []bool{true, false, true, true} {
			h := c.members[i].replicas.Lookup(id)
			if h.Record == nil || len(h.Record.PrevReplicas) != 0 || h.Record.Replicas.Has("member-1") || h.Record.IsStub() == want {
				t.Errorf("member %d has %v", i, h.Record)
			}
		}
		c.kill("member-0")
		if done, err := c.members[1].runStepLocally(t, third.Ref, "yes"); err != nil || !done.Done.Success {
			t.Errorf("on the member that has only a stub: got %+v, %v; want success", done.Done, err)
		}
	})
}
