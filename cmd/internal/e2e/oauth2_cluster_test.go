package e2e

import (
	"context"
	"crypto/rand"
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"sojourn/cmd/internal/chaos/fleet"
	"sojourn/cmd/internal/chaos/load"
	"sojourn/cmd/internal/secret"
	"sojourn/http/client"
	"sojourn/http/wire"
	"sojourn/internal/testenv"
)

// oauthReleaseCommit is the commit of the earlier release that TestTokenRequestsWithEarlierReleaseMember runs.
const oauthReleaseCommit = "1d437749"

// oauthCluster is a cluster of three members with one registered OAuth client.
type oauthCluster struct {
	*fleet.Fleet
	*load.App
	*testing.T

	operator client.OperatorToken
	program  string // a symlink to the second member's binary
}

// newOAuthCluster starts three members. The second one runs the binary second, unless that is empty.
func newOAuthCluster(t *testing.T, second string, flags ...string) *oauthCluster {
	t.Helper()
	binary := builtBinary(t)
	dir := t.TempDir()
	text, err := secret.Generate(rand.Reader)
	must(t, err)
	master, err := secret.Parse([]byte(text))
	must(t, err)
	secretFile := filepath.Join(dir, "secret")
	must(t, os.WriteFile(secretFile, []byte(text), 0o600))
	s := &oauthCluster{T: t, operator: client.OperatorToken(master.OperatorToken().Reveal()), program: filepath.Join(dir, "second")}
	s.setSecondBinary(second)
	s.Fleet, err = fleet.Start(t.Context(), fleet.Config{
		Binary: binary, PreviousBinary: s.program, Dir: dir, SecretFile: secretFile, Members: 3, FirstMemberArgs: []string{"--dev"},
		Args: append([]string{"--set", "limits.minFreeDisk=64MiB", "--set", "http.publicURL=http://login.example.com"}, flags...),
	})
	must(t, err)
	t.Cleanup(func() { must(t, s.Close()) })
	over := &http.Transport{MaxIdleConnsPerHost: 32}
	t.Cleanup(over.CloseIdleConnections)
	s.App = load.NewApp("", over, 10*time.Second)
	eventually(t, readyLimit, "all members vote", func() bool {
		all, err := s.client(0).Members(t.Context())
		return err == nil && len(all) == 3 && !slices.ContainsFunc(all, func(m wire.ClusterMember) bool { return !m.Voter })
	})
	// The demo user is unsuitable: each restart with --dev changes its password, which revokes its grants.
	importUsers(t, s.client(0), "user", 1)
	must(t, s.Register(t.Context(), s.client(0)))
	return s
}

// setSecondBinary selects the binary of the second member, which must be stopped. An empty program means the current source.
func (o *oauthCluster) setSecondBinary(program string) {
	o.Helper()
	if program == "" {
		program = builtBinary(o.T)
	}
	if err := os.Remove(o.program); err != nil && !errors.Is(err, os.ErrNotExist) {
		o.Fatal(err)
	}
	must(o.T, os.Symlink(program, o.program))
}

func (o *oauthCluster) client(i int) *client.Client {
	o.Helper()
	c, err := client.New(client.Config{Base: o.BaseURL(i), Operator: o.operator})
	must(o.T, err)
	o.Cleanup(c.Close)
	return c
}

func (o *oauthCluster) login(c *client.Client) (wire.TokenID, error) {
	reply, err := c.Start(o.Context(), client.Journey{Username: "user0", Password: wire.Password(cheapPassword)})
	if err != nil {
		return "", err
	}
	return reply.Success.TokenID, nil
}

// TestSignInsOutliveTheLeader runs a thousand authorization code flows while the leader is killed with SIGKILL. A
// flow that gets no response must succeed when it starts over, and no code may issue tokens twice.
func TestSignInsOutliveTheLeader(t *testing.T) {
	testenv.SkipUnlessLong(t, "kills the leader during 1,000 sign-ins; sim.TestAuthorizationCodeIsRedeemedOnce is the short form")
	const workers, all = 16, 1000
	s := newOAuthCluster(t, "")
	session, err := s.login(s.client(0))
	must(t, err)
	var begun, done, again, gone atomic.Int64
	var clients sync.WaitGroup
	for worker := range workers {
		clients.Go(func() {
			for at := worker; begun.Add(1) <= all; at++ {
				for tries := 0; ; tries++ {
					if tries == 100 {
						t.Error("a sign-in failed 100 times in a row")
						return
					}
					at++
					if s.signIn(at, session, &gone) {
						break
					}
					again.Add(1)
					time.Sleep(50 * time.Millisecond)
				}
				done.Add(1)
			}
		})
	}
	eventually(t, time.Minute, "some are signed in", func() bool { return done.Load() > all/4 || t.Failed() })
	leader := -1
	members, err := s.client(0).Members(t.Context())
	must(t, err)
	for i := range 3 {
		if slices.ContainsFunc(members, func(m wire.ClusterMember) bool { return m.Leader && m.Name == s.Name(i) }) {
			leader = i
		}
	}
	must(t, s.Kill(leader))
	clients.Wait()
	t.Logf("%d sign-ins succeeded, %d attempts failed, %d codes were used up by a request that got no response", done.Load(), again.Load(), gone.Load())
	if again.Load() == 0 {
		t.Error("no sign-in failed when the leader was killed, so nothing was tested")
	}
}

// signIn requests a code at one member and redeems it at another. If that fails, it tries the code once more at a
// third member, which may issue tokens only if the first request did not use up the code.
func (o *oauthCluster) signIn(at int, session wire.TokenID, gone *atomic.Int64) bool {
	ctx, cancel := context.WithTimeout(o.Context(), 10*time.Second)
	defer cancel()
	code, err := o.RequestCode(ctx, o.BaseURL(at%3), session)
	if err != nil {
		o.mayFail(err)
		return false
	}
	tokens, err := o.RedeemCode(ctx, o.BaseURL((at+1)%3), code)
	if err != nil {
		o.mayFail(err)
		if tokens, err = o.RedeemCode(ctx, o.BaseURL((at+2)%3), code); errors.Is(err, load.ErrInvalidGrant) {
			gone.Add(1)
			return false
		}
	}
	if err != nil {
		o.mayFail(err)
		return false
	}
	return tokens.Access != ""
}

// mayFail fails the test unless err is expected while a member dies: a network error or a 503.
func (o *oauthCluster) mayFail(err error) {
	if said, ok := errors.AsType[*client.Error](err); ok && said.Status != http.StatusServiceUnavailable || errors.Is(err, load.ErrInvalidGrant) {
		o.Errorf("the application got %v, want only network errors or 503", err)
	}
}

// TestTokenRequestsWithEarlierReleaseMember checks that token requests get 503 while the cluster has a member of an
// earlier release, because a logout at that member would not revoke the tokens. Tokens that were already issued
// must survive a member's rollback and second upgrade.
func TestTokenRequestsWithEarlierReleaseMember(t *testing.T) {
	testenv.SkipUnlessLong(t, "builds another release")
	old, err := buildRelease(oauthReleaseCommit)
	if errors.Is(err, errNoHistory) {
		testenv.Missing(t, "git and the repository's history")
	}
	must(t, err)
	s := newOAuthCluster(t, old)
	session, err := s.login(s.client(1))
	must(t, err)
	code, err := s.RequestCode(t.Context(), s.BaseURL(0), session)
	must(t, err)
	if _, err := s.RedeemCode(t.Context(), s.BaseURL(2), code); !client.IsStatus(err, http.StatusServiceUnavailable) {
		t.Errorf("redeeming a code while a member runs the earlier release: got %v, want 503", err)
	}
	second := func(program string) {
		t.Helper()
		must(t, s.Terminate(1))
		s.setSecondBinary(program)
		must(t, s.Restart(t.Context(), 1))
		must(t, s.WaitReady(t.Context(), 1))
	}
	second("")
	var tokens load.Tokens
	eventually(t, readyLimit, "applications are served", func() bool {
		tokens, err = s.RedeemCode(t.Context(), s.BaseURL(1), code)
		return err == nil
	})

	second(old)
	must(t, s.Terminate(0)) // the old member is now needed for the quorum, and may become the leader
	for _, at := range []int{1, 2} {
		if _, err := s.login(s.client(at)); err != nil {
			t.Errorf("a login at %s: %v", s.Name(at), err)
		}
	}
	if all, err := s.client(1).RotateKeys(t.Context(), wire.KeyRotation{}); err != nil || len(all) == 0 {
		t.Errorf("key rotation at the old member returned %d key rings, error %v", len(all), err)
	}
	must(t, s.Restart(t.Context(), 0))
	must(t, s.WaitReady(t.Context(), 0))
	if active, err := s.Introspect(t.Context(), s.BaseURL(2), tokens.Access); err != nil || !active {
		t.Errorf("an access token issued before the rollback: active=%t, error %v; want it active", active, err)
	}

	second("")
	eventually(t, readyLimit, "a refresh token is good after a step back", func() bool {
		tokens, err = s.Refresh(t.Context(), s.BaseURL(1), tokens.Refresh)
		return err == nil
	})
	if ended, err := s.client(1).Logout(t.Context(), session); err != nil || !ended {
		t.Errorf("logout: %t, %v", ended, err)
	}
	for at := range 3 {
		if active, err := s.Introspect(t.Context(), s.BaseURL(at), tokens.Access); err != nil || active {
			t.Errorf("%s after the logout: the access token has active=%t, error %v; want it inactive", s.Name(at), active, err)
		}
	}
}
