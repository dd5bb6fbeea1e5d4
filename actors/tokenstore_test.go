package actors

import (
	"bytes"
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"sojourn/actors/callback"
	"sojourn/actors/journey"
	"sojourn/actors/replica"
	"sojourn/cts/session"
	"sojourn/cts/token"
	"sojourn/internal/realm"
	"sojourn/internal/unavailable"
)

// TestTokenStoreWritesPerStep counts writes to the token store: none for a start, one for a step that prompts again or fails,
// and two for a successful step (its chosen answers and its final record). No member calls another.
func TestTokenStoreWritesPerStep(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := ctsLoginStore().newCluster(t, 3)
		defer c.close()
		writes := func() int {
			synctest.Wait()
			return c.tokens.puts
		}
		first := c.members[0].start(t, "Steps")
		if n := writes(); n != 0 || len(first.Ref.Trace) == 0 {
			t.Errorf("a start wrote %d times", n)
		}
		second, err := c.members[1].answer(t, first.Ref, "demo")
		if n := writes(); err != nil || n != 1 || second.Ref.Index == 0 || len(second.Ref.Trace) > 0 {
			t.Errorf("a step wrote %d times: %+v, %v", n, second.Ref, err)
		}
		page := c.members[2].start(t, "Login")
		if reply, err := c.members[0].answer(t, page.Ref, "demo", "secret"); err != nil || reply.Token == "" {
			t.Fatal(reply, err)
		}
		if n := writes(); n != 3 {
			t.Errorf("a single-page login wrote %d times, want 2", n-1)
		}
		page = c.members[2].start(t, "Login")
		if _, err := c.members[0].answer(t, page.Ref, "demo", "guess"); err != nil {
			t.Fatal(err)
		}
		if n := writes(); n != 4 {
			t.Errorf("a failure wrote %d times", n-3)
		}
		for _, m := range c.members {
			if got := m.Metrics(); got.Forwarded != 0 || got.AcceptsSent != 0 || got.Waiting+got.Ended != 0 {
				t.Errorf("%s: %+v", m.config.Self, got)
			}
		}
	})
}

// TestStoredLoginSurvivesReplacingAllMembers: a login in the token store continues after all members are replaced.
func TestStoredLoginSurvivesReplacingAllMembers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := ctsLoginStore().newCluster(t, 3)
		defer c.close()
		waiting, unanswered := c.startReplicatedLogin(), c.members[0].start(t, "Login")
		for _, id := range c.ids() {
			c.kill(id)
		}
		m := c.add()
		c.setAllViews(m.config.Self)
		third, err := m.answer(t, waiting.Ref, "secret")
		if err != nil {
			t.Fatal(err)
		}
		if done, err := m.answer(t, third.Ref, "yes"); err != nil || !done.Done.Success {
			t.Errorf("a login in progress: got %+v, %v; want success", done.Done, err)
		}
		if done, err := m.answer(t, unanswered.Ref, "demo", "secret"); err != nil || !done.Done.Success {
			t.Errorf("a first page from before the crash: got %+v, %v; want success", done.Done, err)
		}
	})
}

// TestConcurrentAnswersToStoredLogin: if two members get different answers to a step concurrently, one request wins and the other
// gets ErrGone. Identical answers get the same reply.
func TestConcurrentAnswersToStoredLogin(t *testing.T) {
	for name, tc := range map[string]struct {
		tree string
		one  []string
		two  []string
	}{
		"right and wrong":     {"Login", []string{"demo", "secret"}, []string{"demo", "guess"}},
		"right and right":     {"Login", []string{"demo", "secret"}, []string{"other", "secret"}},
		"the same":            {"Login", []string{"demo", "secret"}, []string{"demo", "secret"}},
		"wrong and wrong":     {"Login", []string{"demo", "guess"}, []string{"demo", "another"}},
		"two that wait":       {"Steps", []string{"demo"}, []string{"other"}},
		"two of the same one": {"Steps", []string{"demo"}, []string{"demo"}},
	} {
		t.Run(name, func(t *testing.T) {
			for seed := range uint64(20) {
				synctest.Test(t, func(t *testing.T) {
					c := ctsLoginStore().newCluster(t, 2)
					defer c.close()
					first := c.members[0].start(t, tc.tree)
					c.tokens.injectRandomFaults(seed, 0, 5*time.Millisecond)
					type result struct {
						reply journey.Reply
						err   error
					}
					results := make(chan result, 2)
					for i, values := range [][]string{tc.one, tc.two} {
						go func() {
							reply, err := c.members[i].answer(t, first.Ref, values...)
							results <- result{reply, err}
						}()
					}
					a, b := <-results, <-results
					same := strings.Join(tc.one, " ") == strings.Join(tc.two, " ")
					switch {
					case same && (a.err != nil || b.err != nil || a.reply.Token != b.reply.Token || a.reply.Ref.Index != b.reply.Ref.Index):
						t.Errorf("seed %d: %+v, %v and %+v, %v", seed, a.reply, a.err, b.reply, b.err)
					case !same && (a.err == nil) == (b.err == nil):
						t.Errorf("seed %d: got the errors %v and %v, want exactly one", seed, a.err, b.err)
					case !same && !errors.Is(errors.Join(a.err, b.err), journey.ErrGone):
						t.Errorf("seed %d: %v", seed, errors.Join(a.err, b.err))
					}
					if n := len(c.sessions.byJourney); n > 1 || tc.tree == "Steps" && n > 0 {
						t.Errorf("seed %d: %d sessions", seed, n)
					}
				})
			}
		})
	}
}

// TestChosenFinalAnswersExcludeOthers: once a login's final answers are chosen, no others are accepted, even if the
// session does not exist yet.
func TestChosenFinalAnswersExcludeOthers(t *testing.T) {
	forEachStoreInBubble(t, func(t *testing.T, in storeCase) {
		c := in.newCluster(t, 3)
		defer c.close()
		ref := c.wrongPassword()
		c.sessions.err.Store(&unavailable.Error{Reason: "away", RetryAfter: time.Second})
		_, err := c.members[0].answer(t, ref, "secret")
		wantUnavailable(t, err)
		c.sessions.err.Store(nil)
		c.kill("member-0")
		_, err = c.members[1].answer(t, ref, "guess")
		wantGone(t, err)
		if reply, err := c.members[2].answer(t, ref, "secret"); err != nil || reply.Done == nil || !reply.Done.Success {
			t.Errorf("retrying the chosen answers: got %+v, %v; want success", reply, err)
		}
	})
}

// TestFailedLoginStaysFailed: a failed login stays failed on every member.
func TestFailedLoginStaysFailed(t *testing.T) {
	forEachStoreInBubble(t, func(t *testing.T, in storeCase) {
		c := in.newCluster(t, 3)
		defer c.close()
		page := c.members[0].start(t, "Login")
		failed, err := c.members[0].answer(t, page.Ref, "demo", "guess")
		if err != nil || failed.Done == nil || failed.Done.Success {
			t.Fatalf("%+v, %v", failed.Done, err)
		}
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

// TestStoredLoginSurvivesStoreOutage: a login is unavailable while the token store is down, and continues when the store returns.
func TestStoredLoginSurvivesStoreOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := ctsLoginStore().newCluster(t, 2)
		defer c.close()
		first := c.members[0].start(t, "Steps")
		for name, f := range map[string]storeFault{"before": {before: true}, "after": {after: true}} {
			c.tokens.inject(func() storeFault { return f })
			_, err := c.members[0].answer(t, first.Ref, "demo")
			wantUnavailable(t, err)
			if reply, err := c.members[0].Start(t.Context(), journey.StartRequest{Realm: realm.Root, Tree: "Login"}); err != nil || reply.Ask == nil {
				t.Errorf("store fault %s the operation: a start must not need the store, but got %v", name, err)
			}
		}
		calls := 0
		c.tokens.inject(func() storeFault { // the write succeeds, but its response is lost
			calls++
			return storeFault{after: calls == 2}
		})
		_, err := c.members[0].answer(t, first.Ref, "demo")
		wantUnavailable(t, err)
		c.tokens.inject(nil)
		_, err = c.members[1].answer(t, first.Ref, "other")
		wantGone(t, err)
		if reply, err := c.members[1].answer(t, first.Ref, "demo"); err != nil || reply.Ref.Step != 2 {
			t.Errorf("the same answers: %+v, %v", reply, err)
		}
	})
	m := newMemberWith(t, time.Now, func(c *Config) { c.Tokens = nil })
	ctsLoginStore().configure(m)
	first := m.start(t, "Steps")
	_, err := m.answer(t, first.Ref, "demo")
	wantUnavailable(t, err)
}

// TestStoredLimits: a member stores at most MaxStored logins, and none that exceeds the size limit of a token.
func TestStoredLimits(t *testing.T) {
	m := newMemberWith(t, time.Now, func(c *Config) { c.MaxStored = 1 })
	ctsLoginStore().configure(m)
	a, b := m.start(t, "Steps"), m.start(t, "Steps")
	waiting, err := m.answer(t, a.Ref, "demo")
	if err != nil {
		t.Fatal(err)
	}
	_, err = m.answer(t, b.Ref, "demo")
	wantUnavailable(t, err)
	if _, err := m.answer(t, waiting.Ref, "secret"); err != nil {
		t.Errorf("continuing a login at the limit: %v", err)
	}
	if _, err := m.answer(t, a.Ref, "demo"); !errors.Is(err, journey.ErrGone) {
		t.Errorf("an old step: %v", err)
	}
	large := ctsLoginStore().newMember(t, time.Now)
	first := large.start(t, "Steps")
	_, err = large.Resume(t.Context(), journey.ResumeRequest{
		Ref: first.Ref, Answers: []callback.Answer{newAnswer(callback.Name, strings.Repeat("x", token.MaxBodyBytes))},
	})
	if err == nil || errors.Is(err, journey.ErrGone) {
		t.Errorf("a journey larger than a token: %v", err)
	}
	if _, err := large.answer(t, first.Ref, "demo"); err != nil {
		t.Errorf("smaller answers to the same step: %v", err)
	}
}

// TestStoredLoginIsEncrypted: a stored login contains no plaintext, and can be decrypted only with its own ID and format
// version.
func TestStoredLoginIsEncrypted(t *testing.T) {
	m := ctsLoginStore().newMember(t, time.Now)
	first := m.start(t, "Steps")
	second, err := m.answer(t, first.Ref, "demo")
	if err != nil {
		t.Fatal(err)
	}
	if _, err := m.answer(t, second.Ref, "secret"); err != nil {
		t.Fatal(err)
	}
	for k, all := range m.tokens.history {
		for _, stored := range all {
			for _, text := range []string{"secret", "demo", "Steps"} {
				if bytes.Contains(stored.Body, []byte(text)) {
					t.Errorf("a token holds %q", text)
				}
			}
			if _, err := m.sealer(t).Open(stored); err != nil {
				t.Error(err)
			}
			stored.ID[0]++
			if _, err := m.sealer(t).Open(stored); err == nil {
				t.Errorf("token %v was decrypted under another ID", k.id)
			}
			stored.ID, stored.Body = k.id, append([]byte{9}, stored.Body[1:]...)
			if _, err := m.sealer(t).Open(stored); err == nil {
				t.Error("a body with an unknown version was decrypted")
			}
		}
	}
}

// TestLoginStaysInItsOriginalStore: a login stays in its original store when the realm's setting changes.
func TestLoginStaysInItsOriginalStore(t *testing.T) {
	for _, to := range []storeCase{memoryLoginStore(), ctsLoginStore()} {
		t.Run("to "+to.name, func(t *testing.T) {
			from := ctsLoginStore()
			if to == from {
				from = memoryLoginStore()
			}
			m := from.newMember(t, time.Now)
			first, page := m.start(t, "Steps"), m.start(t, "Login")
			second, err := m.answer(t, first.Ref, "demo")
			if err != nil {
				t.Fatal(err)
			}
			to.configure(m)
			if again, err := m.answer(t, first.Ref, "demo"); err != nil || again.Ref.Store != from.store {
				t.Errorf("a repeat: %+v, %v", again.Ref, err)
			}
			third, err := m.answer(t, second.Ref, "secret")
			if err != nil || third.Ref.Store != from.store {
				t.Fatalf("the next step: %+v, %v", third.Ref, err)
			}
			if done, err := m.answer(t, page.Ref, "demo", "secret"); err != nil || !done.Done.Success {
				t.Errorf("a first page from before the change: got %+v, %v; want success", done.Done, err)
			}
			if fresh := m.start(t, "Login"); fresh.Ref.Store != to.store {
				t.Error("a new login does not use the new store")
			}
		})
	}
}

// TestFinalRecordDecidesClientSideSession: a client-side session is not stored, so the login's final record decides the outcome. That
// record is committed before the reply.
func TestFinalRecordDecidesClientSideSession(t *testing.T) {
	forEachStoreInBubble(t, func(t *testing.T, in storeCase) {
		m := in.newMember(t, time.Now)
		m.config.Sessions = clientSide{m.sessions}
		settings, err := m.catalog.Settings(t.Context(), realm.Root)
		if err != nil {
			t.Fatal(err)
		}
		settings.ClientSideSessions = true
		page := m.start(t, "Login")
		done, err := m.answer(t, page.Ref, "demo", "secret")
		if err != nil || !done.Done.Success {
			t.Fatal(done.Done, err)
		}
		if n := len(m.sessions.byJourney); n != 0 {
			t.Errorf("%d sessions in the store", n)
		}
		if again, err := m.answer(t, page.Ref, "demo", "secret"); err != nil || again.Token != done.Token {
			t.Errorf("the same answers: %v", err)
		}
		_, err = m.answer(t, page.Ref, "other", "secret")
		wantGone(t, err)
		if in == ctsLoginStore() && m.tokens.puts != 1 {
			t.Errorf("%d writes", m.tokens.puts)
		}
	})
}

// clientSide is a session store that also creates client-side sessions, each with a different token.
type clientSide struct{ *memorySessions }

func (s clientSide) Create(ctx context.Context, c session.CreateRequest) (session.CreateResult, error) {
	if !c.ClientSide {
		return s.memorySessions.Create(ctx, c)
	}
	n := s.calls.Add(1)
	return session.CreateResult{Session: c.Session, Token: session.TokenID(strings.Repeat("t", int(n)))}, nil
}

// TestShortenedJourney: a login expires at the shorter timeout that a node sets. It cannot be restarted from its
// first page, even though that page's authId expires later.
func TestShortenedJourney(t *testing.T) {
	forEachStoreInBubble(t, func(t *testing.T, in storeCase) {
		m := in.newMember(t, time.Now)
		m.publishTree(testTree{"Short", []testNode{
			{"shA", "UsernameCollectorNode", "", "outcome>shB"},
			{"shB", "UpdateJourneyTimeoutNode", `,"operation":"SET","value":1`, "outcome>shC"},
			{"shC", "PasswordCollectorNode", "", "outcome>shD"},
			{"shD", "MessageNode", "", "true>shE false>bad"},
			{"shE", "DataStoreDecisionNode", "", "true>ok false>bad"},
		}})
		first := m.start(t, "Short")
		second, err := m.answer(t, first.Ref, "demo")
		if err != nil {
			t.Fatal(err)
		}
		third, err := m.answer(t, second.Ref, "secret")
		if err != nil {
			t.Fatal(err)
		}
		if left := third.Ref.Expires.Sub(third.Ref.Started); left != time.Minute {
			t.Fatalf("the login's timeout is %v, want 1m", left)
		}
		time.Sleep(time.Minute + replica.ExpiryGrace + 2*time.Second)
		_, err = m.answer(t, third.Ref, "yes")
		wantGone(t, err)
		_, err = m.answer(t, first.Ref, "other")
		wantGone(t, err)
	})
}

// TestLengthenedJourney: a login whose timeout a node has extended counts as waiting until the new timeout.
func TestLengthenedJourney(t *testing.T) {
	forEachStoreInBubble(t, func(t *testing.T, in storeCase) {
		m := in.newMember(t, time.Now)
		defer m.Close()
		m.publishTree(testTree{"Long", []testNode{
			{"loA", "UsernameCollectorNode", "", "outcome>loB"},
			{"loB", "PasswordCollectorNode", "", "outcome>loC"},
			{"loC", "UpdateJourneyTimeoutNode", `,"operation":"SET","value":10`, "outcome>loD"},
			{"loD", "MessageNode", "", "true>loE false>bad"},
			{"loE", "DataStoreDecisionNode", "", "true>ok false>bad"},
		}})
		ref := m.start(t, "Long").Ref
		for _, v := range []string{"demo", "secret"} {
			next, err := m.answer(t, ref, v)
			if err != nil {
				t.Fatal(err)
			}
			ref = next.Ref
		}
		for _, want := range []int64{1, 0} {
			time.Sleep(8 * time.Minute)
			if got := m.Metrics(); got.Waiting+got.Stored != want {
				t.Errorf("%v after the start, %d logins are waiting, want %d", time.Since(ref.Started), got.Waiting+got.Stored, want)
			}
		}
	})
}
