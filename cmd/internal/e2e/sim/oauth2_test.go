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

// signer is an application and the cluster by which it signs users in.
type signer struct {
	*load.App
	*cluster
	*guesser

	bases []string
}

// withApp runs a test in a cluster of three that knows an application.
func withApp(t *testing.T, test func(t *testing.T, s *signer)) {
	t.Helper()
	testenv.SkipInRaceRun(t, "the goroutines are those of TestSimulatedFaults")
	inThreeWith(t, func(c *config.Config) {
		c.HTTP.PublicURL = "http://login.example.com"
		host, _, _ := strings.Cut(c.HTTP.Addr, ":")
		c.Metrics.Addr, c.Metrics.WithoutPassword = fmt.Sprint(host, ":", metricsPort), true
	}, func(t *testing.T, c *cluster, g *guesser) {
		over := &http.Transport{DialContext: c.dial, MaxIdleConnsPerHost: 10}
		defer over.CloseIdleConnections()
		s := &signer{App: load.NewApp("", over, 20*time.Second), cluster: c, guesser: g, bases: c.bases()}
		must(t, s.Register(t.Context(), g.clients[0]))
		test(t, s)
	})
}

// login is a session of the demonstration's user.
func (s *signer) login(t *testing.T) wire.TokenID {
	t.Helper()
	reply, err := s.clients[0].Start(t.Context(), client.Journey{Username: s.demo.User, Password: wire.Password(s.demo.Password)})
	must(t, err)
	return reply.Success.TokenID
}

func (s *signer) code(t *testing.T, session wire.TokenID) string {
	t.Helper()
	code, err := s.RequestCode(t.Context(), s.bases[1], session)
	must(t, err)
	return code
}

// says wants all members that answer to say the same of an access token.
func (s *signer) says(t *testing.T, access string, active bool) {
	t.Helper()
	for _, base := range s.bases {
		if said, err := s.Introspect(t.Context(), base, access); err == nil && said != active {
			t.Errorf("%s calls an access token active: %t", base, said)
		} else if err != nil && !client.IsStatus(err, http.StatusServiceUnavailable) {
			t.Errorf("%s: %v", base, err)
		}
	}
}

// Hundreds come with one code, to all members at once, while one of these is cut off and another
// crashes. One gets tokens at most, and everybody else hears 400 or 503.
func TestOneCodeIsOneAnswer(t *testing.T) {
	withApp(t, func(t *testing.T, s *signer) {
		for round, trouble := range []func(){
			func() {},
			func() { s.part([]int{0}, []int{1, 2}) },
			func() { s.part([]int{1}, []int{0, 2}); s.cluster.members[2].crash() },
		} {
			code := s.code(t, s.login(t))
			var mu sync.Mutex
			var got []load.Tokens
			said := map[string]int{}
			var all sync.WaitGroup
			for i := range 500 {
				all.Go(func() {
					time.Sleep(time.Duration(i/20) * time.Millisecond) // the trouble comes in between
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
						if round < 2 { // nobody had to lose an answer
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
				t.Errorf("round %d: %d got tokens, of %v", round, len(got), said)
			}
			s.network.Heal()
			for _, m := range s.cluster.members {
				if m.crashed {
					must(t, m.restart())
				}
			}
			ctx, cancel := context.WithTimeout(t.Context(), healTime)
			defer cancel()
			if !s.whole(ctx) {
				t.Fatal("the cluster does not recover")
			}
			for _, tokens := range got { // the code came twice
				s.says(t, tokens.Access, false)
				if _, err := s.Refresh(t.Context(), s.bases[0], tokens.Refresh); !errors.Is(err, load.ErrInvalidGrant) {
					t.Errorf("the refresh token that came of a code used twice: %v", err)
				}
			}
		}
	})
}

// A refresh token is good once, wherever it comes. If it comes again, everything has ended that
// came of the login.
func TestRefreshTokensAreGoodOnce(t *testing.T) {
	withApp(t, func(t *testing.T, s *signer) {
		first, err := s.RedeemCode(t.Context(), s.bases[0], s.code(t, s.login(t)))
		must(t, err)
		second, err := s.Refresh(t.Context(), s.bases[1], first.Refresh)
		must(t, err)
		third, err := s.Refresh(t.Context(), s.bases[2], second.Refresh)
		must(t, err)
		s.says(t, third.Access, true)
		if _, err := s.Refresh(t.Context(), s.bases[0], first.Refresh); !errors.Is(err, load.ErrInvalidGrant) {
			t.Errorf("the first once more: %v", err)
		}
		for _, tokens := range []load.Tokens{first, second, third} {
			s.says(t, tokens.Access, false)
		}
		if _, err := s.Refresh(t.Context(), s.bases[1], third.Refresh); !errors.Is(err, load.ErrInvalidGrant) {
			t.Errorf("the latest: %v", err)
		}

		// Who has not got the answer asks another member.
		must(t, s.clients[0].PutSettings(t.Context(), "/", "oauth-oidc", []byte(`{"consent":{"clientsCanSkipConsent":true},"advancedOAuth2Config":{"refreshTokenGracePeriod":10}}`)))
		first, err = s.RedeemCode(t.Context(), s.bases[0], s.code(t, s.login(t)))
		must(t, err)
		_, err = s.Refresh(t.Context(), s.bases[1], first.Refresh)
		must(t, err)
		second, err = s.Refresh(t.Context(), s.bases[2], first.Refresh)
		must(t, err)
		third, err = s.Refresh(t.Context(), s.bases[0], second.Refresh)
		must(t, err)
		s.says(t, third.Access, true)
		time.Sleep(11 * time.Second)
		if _, err := s.Refresh(t.Context(), s.bases[1], second.Refresh); !errors.Is(err, load.ErrInvalidGrant) {
			t.Errorf("after the grace: %v", err)
		}
		s.says(t, third.Access, false)
	})
}

// A member that is cut off says that it cannot know, and leaves the code as it is.
func TestACodeOutlivesAMinority(t *testing.T) {
	withApp(t, func(t *testing.T, s *signer) {
		code := s.code(t, s.login(t))
		s.part([]int{0}, []int{1, 2})
		time.Sleep(3 * time.Second) // leases end, and another leads
		if _, err := s.RedeemCode(t.Context(), s.bases[0], code); !client.IsStatus(err, http.StatusServiceUnavailable) {
			t.Errorf("the minority: %v", err)
		}
		tokens, err := s.RedeemCode(t.Context(), s.bases[1], code)
		if err != nil {
			t.Fatalf("the majority: %v", err)
		}
		s.says(t, tokens.Access, true)
		s.network.Heal()
		ctx, cancel := context.WithTimeout(t.Context(), healTime)
		defer cancel()
		s.whole(ctx)
		if _, err := s.RedeemCode(t.Context(), s.bases[0], code); !errors.Is(err, load.ErrInvalidGrant) {
			t.Errorf("the code once more: %v", err)
		}
		s.says(t, tokens.Access, false)
	})
}

// When a logout or a revocation returns, no member calls anything good that it ended; also while
// one of them is cut off. A time-out ends nothing.
func TestGoneIsGoneForApplications(t *testing.T) {
	withApp(t, func(t *testing.T, s *signer) {
		for round := range 12 {
			session := s.login(t)
			var all []load.Tokens
			for range 2 {
				tokens, err := s.RedeemCode(t.Context(), s.bases[round%3], s.code(t, session))
				must(t, err)
				s.says(t, tokens.Access, true)
				all = append(all, tokens)
			}
			at := s.bases[round%2]
			if round%4 == 3 {
				s.part([]int{2}, []int{0, 1})
			}
			switch round % 3 {
			case 0:
				must(t, s.Revoke(t.Context(), at, all[0].Access))
				s.says(t, all[0].Access, false)
				s.says(t, all[1].Access, true)
			case 1:
				must(t, s.Revoke(t.Context(), at, all[0].Refresh))
				s.says(t, all[0].Access, false)
				s.says(t, all[1].Access, true)
			}
			if ended, err := s.clients[round%2].Logout(t.Context(), session); err != nil || !ended {
				t.Errorf("logout: %t, %v", ended, err)
			}
			for _, tokens := range all {
				s.says(t, tokens.Access, false)
			}
			s.network.Heal()
			ctx, cancel := context.WithTimeout(t.Context(), healTime)
			s.whole(ctx)
			cancel()
		}
		must(t, s.clients[0].PutSettings(t.Context(), "/", "session", []byte(`{"dynamic":{"maxSessionTime":2,"maxIdleTime":2}}`)))
		session := s.login(t)
		tokens, err := s.RedeemCode(t.Context(), s.bases[2], s.code(t, session))
		must(t, err)
		time.Sleep(5 * time.Minute)
		s.agree(t, session, false)
		s.says(t, tokens.Access, true)
		if _, err := s.Refresh(t.Context(), s.bases[0], tokens.Refresh); err != nil {
			t.Errorf("a refresh after the session has timed out: %v", err)
		}
	})
}

// A logout takes back also what is given while it is under way.
func TestASignInMeetsALogout(t *testing.T) {
	withApp(t, func(t *testing.T, s *signer) {
		given := 0
		for round := range 100 {
			session := s.login(t)
			var tokens load.Tokens
			var both sync.WaitGroup
			both.Go(func() {
				code, err := s.RequestCode(t.Context(), s.bases[round%3], session)
				if err == nil {
					tokens, _ = s.RedeemCode(t.Context(), s.bases[(round+1)%3], code) // refused is as good
				}
			})
			time.Sleep(time.Duration(round) * 50 * time.Microsecond)
			if _, err := s.clients[2].Logout(t.Context(), session); err != nil {
				t.Error(err)
			}
			both.Wait()
			if tokens.Access != "" {
				given++
				s.says(t, tokens.Access, false)
			}
		}
		if given < 5 {
			t.Errorf("only %d sign-ins met a logout", given)
		}
	})
}

// A silent sign-in costs two writes, and one if its session gave something before; introspection
// costs none. Behind the first one, of which all members have to know, the log has an entry that
// says nothing.
func TestWhatASignInWrites(t *testing.T) {
	withApp(t, func(t *testing.T, s *signer) {
		session := s.login(t)
		var access string
		for i, most := range []uint64{2 + 1, 1, 1} {
			time.Sleep(10 * time.Second) // nothing else is written
			before := s.written(t)
			tokens, err := s.RedeemCode(t.Context(), s.bases[i], s.code(t, session))
			must(t, err)
			access = tokens.Access
			if wrote := s.written(t) - before; wrote > most {
				t.Errorf("sign-in %d: %d writes, want %d", i+1, wrote, most)
			}
		}
		before := s.written(t)
		for range 10 {
			s.says(t, access, true)
		}
		if wrote := s.written(t) - before; wrote > 0 {
			t.Errorf("%d writes by introspection", wrote)
		}
	})
}

// written is how many commands the members have put into the log.
func (s *signer) written(t *testing.T) (all uint64) {
	t.Helper()
	for _, m := range s.cluster.members {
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
