package sim

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"sojourn/cmd/internal/chaos/load"
	"sojourn/cmd/internal/config"
	"sojourn/http/client"
	"sojourn/http/wire"
	"sojourn/internal/testenv"
)

// oauthFixture is an OAuth application, with the cluster that signs its users in.
type oauthFixture struct {
	*load.App
	*cluster
	*loginDriver

	bases []string
}

// withApp runs a test on a cluster of three members with a registered application.
func withApp(t *testing.T, test func(t *testing.T, s *oauthFixture)) {
	t.Helper()
	testenv.SkipInRaceRun(t, "the goroutines are those of TestSimulatedFaults")
	withThreeMembersConfig(t, func(c *config.Config) {
		c.HTTP.PublicURL = "http://login.example.com"
		host, _, _ := strings.Cut(c.HTTP.Addr, ":")
		c.Metrics.Addr, c.Metrics.WithoutPassword = fmt.Sprint(host, ":", metricsPort), true
	}, func(t *testing.T, c *cluster, g *loginDriver) {
		over := &http.Transport{DialContext: c.dial, MaxIdleConnsPerHost: 10}
		defer over.CloseIdleConnections()
		s := &oauthFixture{App: load.NewApp("", over, 20*time.Second), cluster: c, loginDriver: g, bases: c.baseURLs()}
		must(t, s.Register(t.Context(), g.clients[0]))
		test(t, s)
	})
}

// login logs in as the demo user and returns the session token.
func (f *oauthFixture) login(t *testing.T) wire.TokenID {
	t.Helper()
	reply, err := f.clients[0].Start(t.Context(), client.Journey{Username: f.demo.User, Password: wire.Password(f.demo.Password)})
	must(t, err)
	return reply.Success.TokenID
}

func (f *oauthFixture) code(t *testing.T, session wire.TokenID) string {
	t.Helper()
	code, err := f.RequestCode(t.Context(), f.bases[1], session)
	must(t, err)
	return code
}

// checkActive introspects an access token at each member, and checks that the result equals active. One member may
// return 503 instead, because it may be cut off.
func (f *oauthFixture) checkActive(t *testing.T, access string, active bool) {
	t.Helper()
	var unavailable []string
	for _, base := range f.bases {
		switch said, err := f.Introspect(t.Context(), base, access); {
		case client.IsStatus(err, http.StatusServiceUnavailable):
			unavailable = append(unavailable, base)
		case err != nil:
			t.Errorf("%s: %v", base, err)
		case said != active:
			t.Errorf("introspection at %s returned active=%t, want the opposite", base, said)
		}
	}
	if len(unavailable) > 1 {
		t.Errorf("introspection returned 503 at %v, want at most one such member", unavailable)
	}
}

// awaitRecovery waits until the cluster is healthy, and fails the test after healTime.
func (f *oauthFixture) awaitRecovery(t *testing.T) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), healTime)
	defer cancel()
	if !f.waitHealthy(ctx) {
		t.Fatal("the cluster does not recover")
	}
}

// Hundreds of requests redeem one code concurrently at all members, while one member is cut off and another
// crashes. At most one request gets tokens, and all other responses are 400 or 503.
func TestAuthorizationCodeIsRedeemedOnce(t *testing.T) {
	testenv.SkipUnlessSlow(t, "simulates a cluster for a long time, or many clusters")
	withApp(t, func(t *testing.T, s *oauthFixture) {
		for round, trouble := range []func(){
			func() {},
			func() { s.partition([]int{0}, []int{1, 2}) },
			func() { s.partition([]int{1}, []int{0, 2}); s.cluster.members[2].crash() },
		} {
			code := s.code(t, s.login(t))
			var mu sync.Mutex
			var got []load.Tokens
			said := map[string]int{}
			var all sync.WaitGroup
			for i := range 500 {
				all.Go(func() {
					time.Sleep(time.Duration(i/20) * time.Millisecond) // the fault starts between these requests
					tokens, err := s.RedeemCode(t.Context(), s.bases[i%3], code)
					mu.Lock()
					defer mu.Unlock()
					switch {
					case err == nil:
						got = append(got, tokens)
						said["tokens"]++
					case errors.Is(err, load.ErrInvalidGrant):
						said["400"]++
					case client.IsStatus(err, http.StatusServiceUnavailable):
						said["503"]++
					default:
						said["none"]++
						if round < 2 { // only a crash may lose a response
							t.Errorf("round %d: %v", round, err)
						}
					}
				})
			}
			time.Sleep(8 * time.Millisecond)
			trouble()
			all.Wait()
			t.Logf("round %d: %v", round, said)
			if len(got) > 1 || round == 0 && said["400"] != 499 || round == 1 && len(got)+said["503"] == 0 || said["400"] < 100 {
				t.Errorf("round %d: %d requests got tokens, with an unexpected mix of responses: %v", round, len(got), said)
			}
			s.network.Heal()
			for _, m := range s.cluster.members {
				if m.crashed {
					must(t, m.restart())
				}
			}
			s.awaitRecovery(t)
			for _, tokens := range got { // reuse of the code has revoked these tokens
				s.checkActive(t, tokens.Access, false)
				if _, err := s.Refresh(t.Context(), s.bases[0], tokens.Refresh); !errors.Is(err, load.ErrInvalidGrant) {
					t.Errorf("refresh token from a reused code: got %v, want invalid_grant", err)
				}
			}
		}
	})
}

// A refresh token can be used once, at any member. Reuse revokes all tokens of the grant.
func TestRefreshTokensAreSingleUse(t *testing.T) {
	withApp(t, func(t *testing.T, s *oauthFixture) {
		first, err := s.RedeemCode(t.Context(), s.bases[0], s.code(t, s.login(t)))
		must(t, err)
		second, err := s.Refresh(t.Context(), s.bases[1], first.Refresh)
		must(t, err)
		third, err := s.Refresh(t.Context(), s.bases[2], second.Refresh)
		must(t, err)
		s.checkActive(t, third.Access, true)
		if _, err := s.Refresh(t.Context(), s.bases[0], first.Refresh); !errors.Is(err, load.ErrInvalidGrant) {
			t.Errorf("reuse of the first refresh token: got %v, want invalid_grant", err)
		}
		for _, tokens := range []load.Tokens{first, second, third} {
			s.checkActive(t, tokens.Access, false)
		}
		if _, err := s.Refresh(t.Context(), s.bases[1], third.Refresh); !errors.Is(err, load.ErrInvalidGrant) {
			t.Errorf("latest refresh token after reuse of the first: got %v, want invalid_grant", err)
		}

		// Within the grace period, a client that lost the response can retry at another member.
		must(t, s.clients[0].PutSettings(t.Context(), "/", "oauth-oidc", []byte(`{"consent":{"clientsCanSkipConsent":true},"advancedOAuth2Config":{"refreshTokenGracePeriod":10}}`)))
		first, err = s.RedeemCode(t.Context(), s.bases[0], s.code(t, s.login(t)))
		must(t, err)
		_, err = s.Refresh(t.Context(), s.bases[1], first.Refresh)
		must(t, err)
		second, err = s.Refresh(t.Context(), s.bases[2], first.Refresh)
		must(t, err)
		third, err = s.Refresh(t.Context(), s.bases[0], second.Refresh)
		must(t, err)
		s.checkActive(t, third.Access, true)
		time.Sleep(11 * time.Second)
		if _, err := s.Refresh(t.Context(), s.bases[1], second.Refresh); !errors.Is(err, load.ErrInvalidGrant) {
			t.Errorf("reuse after the grace period: got %v, want invalid_grant", err)
		}
		s.checkActive(t, third.Access, false)
	})
}

// A member that is cut off returns 503 for an authorization code, and does not use up the code.
func TestPartitionedMemberDoesNotConsumeCode(t *testing.T) {
	testenv.SkipUnlessSlow(t, "simulates a cluster of whole members")
	withApp(t, func(t *testing.T, s *oauthFixture) {
		code := s.code(t, s.login(t))
		s.partition([]int{0}, []int{1, 2})
		time.Sleep(3 * time.Second) // until leases expire and the majority has a leader
		if _, err := s.RedeemCode(t.Context(), s.bases[0], code); !client.IsStatus(err, http.StatusServiceUnavailable) {
			t.Errorf("redeeming the code at the minority: got %v, want 503", err)
		}
		tokens, err := s.RedeemCode(t.Context(), s.bases[1], code)
		if err != nil {
			t.Fatalf("redeeming the code at the majority: %v", err)
		}
		s.checkActive(t, tokens.Access, true)
		s.network.Heal()
		s.awaitRecovery(t)
		if _, err := s.RedeemCode(t.Context(), s.bases[0], code); !errors.Is(err, load.ErrInvalidGrant) {
			t.Errorf("reuse of the code: got %v, want invalid_grant", err)
		}
		s.checkActive(t, tokens.Access, false)
	})
}

// Once a logout or a revocation returns, no member reports the revoked tokens as active, even while one member is
// cut off. A session timeout revokes no tokens.
func TestRevokedTokensAreInactiveOnAllMembers(t *testing.T) {
	testenv.SkipUnlessSlow(t, "simulates a cluster for a long time, or many clusters")
	withApp(t, func(t *testing.T, s *oauthFixture) {
		for round := range 12 {
			session := s.login(t)
			var all []load.Tokens
			for range 2 {
				tokens, err := s.RedeemCode(t.Context(), s.bases[round%3], s.code(t, session))
				must(t, err)
				s.checkActive(t, tokens.Access, true)
				all = append(all, tokens)
			}
			at := s.bases[round%2]
			if round%4 == 3 {
				s.partition([]int{2}, []int{0, 1})
			}
			switch round % 3 {
			case 0:
				must(t, s.Revoke(t.Context(), at, all[0].Access))
				s.checkActive(t, all[0].Access, false)
				s.checkActive(t, all[1].Access, true)
			case 1:
				must(t, s.Revoke(t.Context(), at, all[0].Refresh))
				s.checkActive(t, all[0].Access, false)
				s.checkActive(t, all[1].Access, true)
			}
			if ended, err := s.clients[round%2].Logout(t.Context(), session); err != nil || !ended {
				t.Errorf("logout: got %t, %v; want success", ended, err)
			}
			for _, tokens := range all {
				s.checkActive(t, tokens.Access, false)
			}
			s.network.Heal()
			s.awaitRecovery(t)
		}
		must(t, s.clients[0].PutSettings(t.Context(), "/", "session", []byte(`{"dynamic":{"maxSessionTime":2,"maxIdleTime":2}}`)))
		session := s.login(t)
		tokens, err := s.RedeemCode(t.Context(), s.bases[2], s.code(t, session))
		must(t, err)
		time.Sleep(5 * time.Minute)
		s.checkValidity(t, session, false)
		s.checkActive(t, tokens.Access, true)
		if _, err := s.Refresh(t.Context(), s.bases[0], tokens.Refresh); err != nil {
			t.Errorf("a refresh after the session has timed out: %v", err)
		}
	})
}

// A logout also revokes tokens that are issued while the logout is in progress.
func TestLogoutRevokesConcurrentlyIssuedTokens(t *testing.T) {
	testenv.SkipUnlessSlow(t, "simulates a cluster for a long time, or many clusters")
	withApp(t, func(t *testing.T, s *oauthFixture) {
		given := 0
		for round := range 100 {
			session := s.login(t)
			var tokens load.Tokens
			var both sync.WaitGroup
			both.Go(func() {
				code, err := s.RequestCode(t.Context(), s.bases[round%3], session)
				if err == nil {
					tokens, _ = s.RedeemCode(t.Context(), s.bases[(round+1)%3], code) // a rejected code is also correct
				}
			})
			time.Sleep(time.Duration(round) * 50 * time.Microsecond)
			if _, err := s.clients[2].Logout(t.Context(), session); err != nil {
				t.Error(err)
			}
			both.Wait()
			if tokens.Access != "" {
				given++
				s.checkActive(t, tokens.Access, false)
			}
		}
		if given < 5 {
			t.Errorf("only %d sign-ins got tokens during a logout, want at least 5", given)
		}
	})
}

// A silent sign-in costs two writes, or one if tokens were already issued in its session. Introspection costs
// none. All members must learn of the session's first write, so the Raft log also gets a no-op entry after it.
func TestSilentSignInWriteCount(t *testing.T) {
	testenv.SkipUnlessSlow(t, "simulates a cluster of whole members")
	withApp(t, func(t *testing.T, s *oauthFixture) {
		session := s.login(t)
		var access string
		for i, most := range []uint64{2 + 1, 1, 1} {
			time.Sleep(10 * time.Second) // so that no other write is counted
			before := s.raftCommands(t)
			tokens, err := s.RedeemCode(t.Context(), s.bases[i], s.code(t, session))
			must(t, err)
			access = tokens.Access
			if wrote := s.raftCommands(t) - before; wrote > most {
				t.Errorf("sign-in %d: %d writes, want at most %d", i+1, wrote, most)
			}
		}
		before := s.raftCommands(t)
		for range 10 {
			s.checkActive(t, access, true)
		}
		if wrote := s.raftCommands(t) - before; wrote > 0 {
			t.Errorf("introspection caused %d writes, want 0", wrote)
		}
	})
}

// raftCommands returns how many commands the members have written to the Raft log.
func (f *oauthFixture) raftCommands(t *testing.T) (all uint64) {
	t.Helper()
	for _, m := range f.cluster.members {
		body, err := m.scrape(t.Context())
		must(t, err)
		_, rest, _ := strings.Cut(string(body), "\nsojourn_store_commands_total ")
		number, _, _ := strings.Cut(rest, "\n")
		n, err := strconv.ParseFloat(number, 64)
		must(t, err)
		all += uint64(n)
	}
	return all
}
