package effect_test

import (
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"sojourn/actors/effect"
	"sojourn/actors/journey"
	"sojourn/actors/node"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// fakeTOTPApp is the authenticator app of the user demo. It counts how many codes are compared with the correct one.
type fakeTOTPApp struct {
	code     string
	compared *atomic.Int64
	typed    string
}

func (a fakeTOTPApp) Verify(who identity.Identity, attempt string) (node.ProofCheck, error) {
	if who.Name != "" {
		a.compared.Add(1)
	}
	switch used := who.Attributes["used"]; {
	case slices.Contains(used, attempt):
		return node.ProofCheck{Valid: true}, nil
	case a.typed != a.code || len(used) > 0:
		return node.ProofCheck{}, nil
	}
	return node.ProofCheck{Valid: true, Change: identity.CompareAndSet{Fingerprint: who.Fingerprint(time.Now()), At: time.Now(), Attributes: map[string][]string{"used": {attempt}}}}, nil
}

func totpProof(phone fakeTOTPApp, lockout realm.Lockout) node.VerifyProof {
	return node.VerifyProof{User: "demo", Authenticator: identity.TOTPAuthenticator, Proof: phone, Lockout: lockout}
}

// Parallel guesses at a TOTP code get only as many checks as the limit allows, also while lockout is
// off. They lock that authenticator, and neither the account nor another authenticator.
func TestParallelGuessesAtACode(t *testing.T) {
	for limit, lockout := range map[int64]realm.Lockout{5: lockoutAfter(5), 10: {}} {
		g := newLockoutFixture(t, 3)
		phone := fakeTOTPApp{code: "123456", compared: new(atomic.Int64)}
		var all sync.WaitGroup
		for n := range 1000 {
			all.Go(func() {
				phone := phone
				phone.typed = fmt.Sprint(n)
				if verdict, _, err := g.loginWithEffect(t.Context(), n, totpProof(phone, lockout)); err != nil || verdict == identity.Match {
					t.Errorf("guess %d: %d, %v", n, verdict, err)
				}
			})
		}
		all.Wait()
		who, err := g.store.Identity(t.Context(), "/", "demo")
		if n := phone.compared.Load(); err != nil || n != limit || who.Locked(time.Now()) || who.Failures.Count != 0 || who.Permits != nil {
			t.Errorf("%d codes were compared, want %d; stored %+v, %v", n, limit, who, err)
		}
		locks, err := g.members[0].CodeLocks(t.Context(), "/", "demo", time.Now())
		if err != nil || len(locks) != 1 || locks[identity.TOTPAuthenticator].IsZero() {
			t.Errorf("locks %v, %v; want only TOTP", locks, err)
		}
		phone.typed = phone.code
		if verdict, _, err := g.loginWithEffect(t.Context(), 1000, totpProof(phone, lockout)); err != nil || verdict != identity.Locked {
			t.Errorf("the correct code while locked: %d, %v", verdict, err)
		}
		if err := g.members[1].UnlockCodes(t.Context(), "/", "demo"); err != nil {
			t.Fatal(err)
		}
		if verdict, _, err := g.loginWithEffect(t.Context(), 1001, totpProof(phone, lockout)); err != nil || verdict != identity.Match {
			t.Errorf("the correct code after unlocking: %d, %v", verdict, err)
		}
	}
}

// Entering the correct password does not reset the limit on code guesses, and neither does locking the account
// from another IP address between guesses.
func TestCorrectPasswordDoesNotResetCodeGuessLimit(t *testing.T) {
	const limit = 5
	g := newLockoutFixture(t, 1)
	phone := fakeTOTPApp{code: "123456", compared: new(atomic.Int64)}
	policy := lockoutAfter(limit)
	policy.Duration = time.Hour
	for n := range 60 {
		once := effect.Invocation{Journey: journey.ID{byte(n)}, Step: 1, Expires: time.Now().Add(5 * time.Minute), Request: &node.Request{ClientIP: "192.0.2.1"}}
		checks := []any{node.Authenticate{User: "demo", Password: testPassword, Lockout: policy}, totpProof(phone, policy)}
		if n%limit == limit-1 {
			once.Request.ClientIP = "192.0.2.2"
			checks = []any{node.Authenticate{User: "demo", Password: "wrong", Lockout: policy}}
		}
		for _, check := range append(checks, node.Update{User: "demo", Change: identity.CountFailure{At: time.Now(), Policy: policy}}) {
			result, err := g.effects[0].Run(t.Context(), once, "/", check)
			if err != nil {
				t.Fatal(err)
			}
			if password, is := result.(node.AuthenticateResult); is && password.Verdict != identity.Match {
				continue
			}
			once.Index++
		}
	}
	if n := phone.compared.Load(); n > limit {
		t.Errorf("%d codes were compared, and %d are allowed", n, limit)
	}
}

// When several logins submit the same correct code at once, exactly one succeeds, and it succeeds again
// when its step is repeated. Every other login counts as a failed attempt, so with more logins than the
// limit of 10 the repeated step may find the authenticator locked.
func TestCodeIsAcceptedForOneLogin(t *testing.T) {
	for logins, allowed := range map[int][]identity.Verdict{10: {identity.Match}, 100: {identity.Match, identity.Locked}} {
		g := newLockoutFixture(t, 3)
		proof := totpProof(fakeTOTPApp{code: "123456", compared: new(atomic.Int64), typed: "123456"}, realm.Lockout{})
		verdicts := make([][2]identity.Verdict, logins)
		var all sync.WaitGroup
		for n := range logins {
			all.Go(func() {
				for run := range 2 {
					var err error
					if verdicts[n][run], _, err = g.loginWithEffect(t.Context(), n, proof); err != nil {
						t.Error(err)
					}
				}
			})
		}
		all.Wait()
		winners := slices.DeleteFunc(verdicts, func(v [2]identity.Verdict) bool { return !slices.Contains(v[:], identity.Match) })
		if len(winners) != 1 || winners[0][0] != identity.Match || !slices.Contains(allowed, winners[0][1]) {
			t.Errorf("of %d logins, the successful ones got %v; want one with a match and then one of %v", logins, winners, allowed)
		}
	}
}
