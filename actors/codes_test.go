package actors

import (
	"errors"
	"fmt"
	"regexp"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"sojourn/actors/callback"
	"sojourn/actors/journey"
	"sojourn/actors/node"
	"sojourn/cts/session"
	"sojourn/internal/realm"
	"sojourn/internal/unavailable"
	"sojourn/internal/users/factor"
	"sojourn/internal/users/identity"
)

// Of 1,000 guesses at a one-time code that reach all members concurrently, only one is checked. The same applies
// to each retry that the tree allows.
func TestConcurrentGuessesAtEmailedCode(t *testing.T) {
	const tries, guesses = 3, 1000
	c := newCluster(t, 3)
	defer c.close()
	c.members[0].publishTree(testTree{"Code", []testNode{
		{"coA", "UsernameCollectorNode", "", "outcome>coB"},
		{"coB", "OneTimePasswordGeneratorNode", "", "outcome>coC"},
		{"coC", "OneTimePasswordCollectorDecisionNode", "", "true>ok false>coD"},
		{"coD", "RetryLimitDecisionNode", fmt.Sprintf(`,"retryLimit":%d,"incrementUserAttributeOnFailure":false`, tries-1), "Retry>coC Reject>bad"},
	}})
	reply, err := c.members[0].answer(t, c.members[0].start(t, "Code").Ref, "demo")
	if err != nil {
		t.Fatal(err)
	}
	for try := range tries {
		var all sync.WaitGroup
		var judged atomic.Int32
		next := make(chan journey.Reply, guesses)
		for n := range guesses {
			all.Go(func() {
				reply, err := c.members[n%3].Resume(t.Context(), resumeWith(reply.Ref, fmt.Sprint("guess ", n)))
				_, busy := errors.AsType[*unavailable.Error](err)
				switch {
				case err == nil:
					judged.Add(1)
					next <- reply
				case !busy && !errors.Is(err, journey.ErrGone):
					t.Errorf("guess %d: %v", n, err)
				}
			})
		}
		all.Wait()
		if n := judged.Load(); n != 1 {
			t.Fatalf("try %d: %d of %d guesses were checked, want 1", try, n, guesses)
		}
		reply = <-next
	}
	if reply.Done == nil || reply.Done.Success {
		t.Errorf("after %d tries: got %+v, want a failed login", tries, reply)
	}
}

// Of concurrent logins with the same HOTP code, only one succeeds in the whole cluster.
func TestHOTPCodeIsSingleUse(t *testing.T) {
	users, _ := newUserstore(t)
	c := newClusterWith(t, 3, func(own *Config) { own.Effects.Users = users })
	defer c.close()
	c.members[0].publishTree(testTree{"Code", []testNode{
		{"cdA", "UsernameCollectorNode", "", "outcome>cdB"},
		{"cdB", "OathTokenVerifierNode", `,"algorithm":"HOTP"`, "successOutcome>ok failureOutcome>bad notRegisteredOutcome>bad"},
	}})
	device := identity.SetAttributes{Attributes: map[string][]string{string(factor.OATH): {`{"uuid":"1","sharedSecret":"3132333435363738393031323334353637383930"}`}}}
	if _, err := users.Update(t.Context(), realm.Root, "demo", device); err != nil {
		t.Fatal(err)
	}
	var all sync.WaitGroup
	var in atomic.Int32
	for n := range 90 {
		all.Go(func() {
			reply, err := c.members[n%3].answer(t, c.members[n%3].start(t, "Code").Ref, "demo")
			if err != nil {
				t.Errorf("journey %d: %v", n, err)
				return
			}
			given := []callback.Answer{{Type: callback.Name, Values: []any{"755224"}}, {Type: callback.Confirmation, Values: []any{0.0}}}
			reply, err = c.members[(n+1)%3].Resume(t.Context(), journey.ResumeRequest{Ref: reply.Ref, Answers: given})
			if err != nil || reply.Done == nil {
				t.Errorf("journey %d: %+v, %v", n, reply, err)
			} else if reply.Done.Success {
				in.Add(1)
			}
		})
	}
	all.Wait()
	if n := in.Load(); n != 1 {
		t.Errorf("%d logins succeeded with the same code, want 1", n)
	}
}

// A user enrolls an authenticator app with a first TOTP code, logs in with the next code, and then logs in with a
// recovery code.
func TestTOTPEnrollmentAndLogin(t *testing.T) {
	users, password := newUserstore(t)
	now := time.Now()
	m := newMember(t, time.Now)
	m.open(t, func() time.Time { return now }, func(c *Config) { c.Effects.Users = users })
	m.docs.Put(realm.KindSettings, "authentication", `{"accountlockout":{"loginFailureLockoutMode":true,"lockoutDuration":5}}`)
	m.catalog.Invalidate(realm.KindSettings, realm.Root)
	m.publishTree(testTree{"App", []testNode{
		{"apA", "UsernameCollectorNode", "", "outcome>apB"},
		{"apB", "PasswordCollectorNode", "", "outcome>apC"},
		{"apC", "DataStoreDecisionNode", "", "true>apD false>bad"},
		{"apD", "OathTokenVerifierNode", `,"isRecoveryCodeAllowed":true`, "successOutcome>ok failureOutcome>bad notRegisteredOutcome>apE recoveryCodeOutcome>apI"},
		{"apE", "OathRegistrationNode", `,"postponeDeviceProfileStorage":true`, "successOutcome>apF failureOutcome>bad"},
		{"apF", "OathTokenVerifierNode", "", "successOutcome>apG failureOutcome>apF notRegisteredOutcome>bad"},
		{"apG", "OathDeviceStorageNode", "", "successOutcome>apH failureOutcome>bad"},
		{"apH", "RecoveryCodeDisplayNode", "", "outcome>ok"},
		{"apI", "RecoveryCodeCollectorDecisionNode", "", "true>ok false>bad"},
	}})
	m.publishTree(testTree{"Add", []testNode{
		{"adA", "OathRegistrationNode", `,"postponeDeviceProfileStorage":true`, "successOutcome>adB failureOutcome>bad"},
		{"adB", "OathTokenVerifierNode", "", "successOutcome>ok failureOutcome>bad notRegisteredOutcome>bad"},
	}})
	m.publishTree(testTree{"Again", []testNode{
		{"agA", "OathTokenVerifierNode", "", "successOutcome>ok failureOutcome>bad notRegisteredOutcome>bad"},
	}})
	reply := journey.Reply{}
	var signedIn *session.Session
	var request node.Request
	step := func(values ...any) {
		t.Helper()
		var answers []callback.Answer
		for i, asked := range reply.Ask.Callbacks {
			answer := callback.Answer{Type: asked.Type}
			if len(asked.Input) > 0 {
				answer.Values = []any{values[i]}
			}
			answers = append(answers, answer)
		}
		var err error
		if reply, err = m.Resume(t.Context(), journey.ResumeRequest{Ref: reply.Ref, Answers: answers, Request: request, Session: signedIn}); err != nil {
			t.Fatalf("%v: %v", values, err)
		}
	}
	begin := func() {
		reply = m.start(t, "App")
		step("demo")
		step(string(password))
	}
	ends := func(well bool) {
		t.Helper()
		if reply.Done == nil || reply.Done.Success != well {
			t.Fatalf("want a finished login with success %v, got prompt %+v and result %+v", well, reply.Ask, reply.Done)
		}
	}
	begin()
	address, _ := reply.Ask.Callbacks[2].Out("value").(string)
	step(nil, nil, "mfaDeviceRegistration", 0.0)
	step("000000", 0.0)
	step(totpCode(address, now), 0.0)
	if reply.Ask == nil || reply.Ask.Callbacks[0].Type != callback.TextOutput {
		t.Fatalf("no recovery codes: %+v", reply)
	}
	script, _ := reply.Ask.Callbacks[0].Out("message").(string)
	step(nil)
	ends(true)

	begin()
	step(totpCode(address, now), 0.0) // used before
	ends(false)
	now = now.Add(30 * time.Second)
	begin()
	step(totpCode(address, now), 0.0)
	ends(true)
	begin()
	step("", 1.0)
	step(firstCode(t, script))
	ends(true)

	// A TOTP code renews the authentication time of an old session, unless the app was enrolled in the same login.
	old := reply.Done.Session
	old.Created = now.Add(-time.Hour)
	signedIn, request = &old, node.Request{Session: old.AllProperties()}
	for tree, proves := range map[string]bool{"Add": false, "Again": true} {
		now = now.Add(30 * time.Second)
		var err error
		if reply, err = m.Start(t.Context(), journey.StartRequest{Realm: realm.Root, Tree: tree, Request: request, Session: signedIn, ForceAuth: true}); err != nil {
			t.Fatal(err)
		}
		shown := address
		if tree == "Add" {
			shown, _ = reply.Ask.Callbacks[2].Out("value").(string)
			step(nil, nil, "mfaDeviceRegistration", 0.0)
		}
		step(totpCode(shown, now), 0.0)
		ends(true)
		if age := now.Sub(reply.Done.Session.AuthTime()); (age < time.Minute) != proves {
			t.Errorf("%s: the last authentication was %v ago; only the tree Again should renew it", tree, age)
		}
	}
}

// firstCode returns the first recovery code in a script.
func firstCode(t *testing.T, script string) string {
	t.Helper()
	found := regexp.MustCompile(`"(\w{16})\\n"`).FindStringSubmatch(script)
	if found == nil {
		t.Fatalf("no code in %s", script)
	}
	return found[1]
}
