package sim

import (
	"bytes"
	"context"
	"fmt"
	"math/rand/v2"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"sojourn/cluster/simnet"
	"sojourn/cmd/internal/config"
	"sojourn/cmd/internal/daemon"
	"sojourn/internal/testenv"
)

// wallClock is the member's wall clock. Timers and the lease clock follow the shared virtual clock.
func (m *member) wallClock() time.Time {
	if skew := time.Duration(m.skew.Load()); skew != 0 {
		return time.Now().Add(skew).Round(0)
	}
	return time.Now()
}

func (m *member) setClock(skew time.Duration) { m.skew.Store(int64(skew)) }

// clockFault sets a member's clock hours ahead or behind, while it runs or across a crash.
func (c *cluster) clockFault(draw *rand.Rand, m *member, restart bool) fault {
	skew := time.Duration(1+draw.IntN(48)) * time.Hour * time.Duration(1-2*draw.IntN(2))
	what := fmt.Sprintf("%s's clock jumps by %v", m.name, skew)
	if restart {
		m.crash()
	}
	m.setClock(skew)
	if restart {
		what += " during a restart"
		if err := m.restart(); err != nil {
			c.t.Error(err)
		}
	}
	return fault{description: what, heal: func() error { m.setClock(0); return nil }}
}

const (
	// reactionTime is enough for all members to compare their clocks and to move leadership.
	reactionTime = 3 * time.Second
	// deletionTime is enough for a leader to delete the sessions that it considers expired.
	deletionTime = 7 * time.Second
)

// clockTest is a cluster with one valid session and one that was logged out.
type clockTest struct {
	*cluster
	demo             daemon.Demo
	valid, loggedOut string
}

func runClockTest(t *testing.T, members int, test func(t *testing.T, c *clockTest)) {
	t.Helper()
	t.Parallel()
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		c := &clockTest{cluster: newCluster(t, simnet.New(1, simnet.Options{Latency: 200 * time.Microsecond}), members, dir)}
		c.edit = func(s *config.Config) {
			host, _, _ := strings.Cut(s.HTTP.Addr, ":")
			s.Metrics.Addr, s.Metrics.WithoutPassword = fmt.Sprint(host, ":", metricsPort), true
			if members == 1 {
				s.Cluster = config.Default().Cluster
			}
		}
		defer c.stopAll()
		c.startAll()
		var err error
		c.demo, err = c.members[0].running.Seed(t.Context())
		must(t, err)
		c.valid, c.loggedOut = c.login(c.members[0]), c.login(c.members[0])
		if status, body := c.sessionAction(c.members[0], "logout", c.loggedOut); status != http.StatusOK {
			t.Fatalf("logout: %d %s", status, body)
		}
		test(t, c)
	})
}

// request sends a request to a member and returns the status and body of the response.
func (c *clockTest) request(m *member, method, path string, header http.Header) (int, string) {
	c.t.Helper()
	ctx, cancel := context.WithTimeout(c.t.Context(), 10*time.Second)
	defer cancel()
	r, err := http.NewRequestWithContext(ctx, method, "http://"+m.host.Addr(httpPort)+"/am"+path, nil)
	must(c.t, err)
	r.Header = header
	r.Header.Set("X-Requested-With", "test")
	resp, err := (&http.Transport{DialContext: c.dial, DisableKeepAlives: true}).RoundTrip(r)
	must(c.t, err)
	defer resp.Body.Close()
	var body bytes.Buffer
	_, err = body.ReadFrom(resp.Body)
	must(c.t, err)
	return resp.StatusCode, body.String()
}

func (c *clockTest) login(m *member) string {
	c.t.Helper()
	status, body := c.request(m, http.MethodPost, "/json/authenticate", http.Header{"X-Openam-Username": {c.demo.User}, "X-Openam-Password": {c.demo.Password}})
	_, rest, _ := strings.Cut(body, `"tokenId":"`)
	token, _, _ := strings.Cut(rest, `"`)
	if token == "" {
		c.t.Fatalf("login at %s: %d %s", m.name, status, body)
	}
	return token
}

func (c *clockTest) sessionAction(m *member, action, token string) (int, string) {
	c.t.Helper()
	return c.request(m, http.MethodPost, "/json/sessions?_action="+action, http.Header{"Iplanetdirectorypro": {token}})
}

func (c *clockTest) hasMetric(m *member, line string) bool {
	c.t.Helper()
	page, err := m.scrape(c.t.Context())
	must(c.t, err)
	return bytes.Contains(page, []byte("\n"+line))
}

// wantServing checks that the members are ready, create sessions, and have lost and revived none.
func (c *clockTest) wantServing(members ...*member) {
	c.t.Helper()
	for _, m := range members {
		if status, body := c.request(m, http.MethodGet, "/json/health/ready", http.Header{}); status != http.StatusOK || !c.hasMetric(m, "sojourn_clock_skewed 0") {
			c.t.Fatalf("%s is not ready or reports a wrong clock: %d %s", m.name, status, body)
		}
		for token, want := range map[string]bool{c.valid: true, c.loggedOut: false, c.login(m): true} {
			if status, body := c.sessionAction(m, "validate", token); !strings.Contains(body, fmt.Sprintf(`"valid":%v`, want)) {
				c.t.Fatalf("validation at %s: %d %s, want valid=%v", m.name, status, body, want)
			}
		}
	}
}

// wantRefusing checks that a member returns 503 because of its clock, and reports that.
func (c *clockTest) wantRefusing(m *member) {
	c.t.Helper()
	if status, body := c.sessionAction(m, "validate", c.valid); status != http.StatusServiceUnavailable {
		c.t.Fatalf("validation at %s: %d %s, want 503", m.name, status, body)
	}
	for _, path := range []string{"/json/health/ready", "/XUI/", "/forward-auth", "/oauth2/userinfo"} {
		if status, body := c.request(m, http.MethodGet, path, http.Header{}); status != http.StatusServiceUnavailable {
			c.t.Fatalf("%s at %s: %d %s, want 503", path, m.name, status, body)
		}
	}
	if !c.hasMetric(m, "sojourn_clock_skewed 1") {
		c.t.Fatalf("%s does not report its wrong clock", m.name)
	}
}

func (c *clockTest) others(than *member) (others []*member) {
	for _, m := range c.members {
		if m != than {
			others = append(others, m)
		}
	}
	return others
}

func TestLeadersClockJumps(t *testing.T) {
	testenv.SkipUnlessSlow(t, "simulates a cluster for a long time, or many clusters")
	runClockTest(t, 3, func(t *testing.T, c *clockTest) {
		for _, skew := range []time.Duration{3 * time.Hour, -3 * time.Hour} {
			wrong := c.leader()
			wrong.setClock(skew)
			before := time.Now()
			c.valid = c.login(c.others(wrong)[0])
			c.wantRefusing(wrong)
			if c.leader() == wrong || time.Since(before) > time.Second/2 {
				t.Fatalf("the leader is %s after %v, want a member with a correct clock within 0.5 s", c.leader().name, time.Since(before))
			}
			operator := http.Header{"Authorization": {"Bearer " + string(c.operatorToken())}}
			if status, body := c.request(wrong, http.MethodGet, "/json/global-config/sojourn/members?_queryFilter=true", operator); status != http.StatusOK {
				t.Fatalf("the operator cannot list the members: %d %s", status, body)
			}
			time.Sleep(deletionTime)
			c.wantServing(c.others(wrong)...)
			_, listed := c.request(c.others(wrong)[0], http.MethodGet, "/json/global-config/sojourn/members?_queryFilter=true", operator)
			if n := strings.Count(listed, `"clockSkewed":true`); n != 1 {
				t.Fatalf("the member list shows %d wrong clocks, want 1: %s", n, listed)
			}
			wrong.setClock(0)
			time.Sleep(time.Second / 2)
			c.wantServing(c.members...)
		}
	})
}

// Each member has the wrong clock once, whichever of them wins the election.
func TestStartWithWrongClock(t *testing.T) {
	testenv.SkipUnlessSlow(t, "simulates a cluster for a long time, or many clusters")
	runClockTest(t, 3, func(t *testing.T, c *clockTest) {
		for _, wrong := range c.members {
			must(t, c.forAllMembers((*member).close))
			wrong.setClock(3 * time.Hour)
			must(t, c.forAllMembers((*member).start))
			time.Sleep(deletionTime)
			c.wantRefusing(wrong)
			c.wantServing(c.others(wrong)...)
			wrong.setClock(0)
			time.Sleep(reactionTime)
			c.wantServing(c.members...)
		}
	})
}

func TestBootstrapWithWrongClock(t *testing.T) {
	testenv.SkipUnlessSlow(t, "simulates a cluster of whole members")
	for i := range 3 { // any of the members may be the one that creates the cluster
		t.Run(fmt.Sprint(i), func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			synctest.Test(t, func(t *testing.T) {
				c := &clockTest{cluster: newCluster(t, simnet.New(1, simnet.Options{Latency: 200 * time.Microsecond}), 3, dir)}
				defer c.stopAll()
				c.members[i].setClock(-3 * time.Hour)
				must(t, c.forAllMembers((*member).start))
				time.Sleep(2 * reactionTime)
				for k, m := range c.members {
					if status, body := c.request(m, http.MethodGet, "/json/health/ready", http.Header{}); (status == http.StatusOK) == (k == i) {
						t.Errorf("readiness of %s: %d %s; want 200 if and only if its clock is correct", m.name, status, body)
					}
				}
			})
		})
	}
}

func TestClockJumpsWhileAMemberIsDown(t *testing.T) {
	testenv.SkipUnlessSlow(t, "simulates a cluster for a long time, or many clusters")
	runClockTest(t, 3, func(_ *testing.T, c *clockTest) {
		wrong := c.leader()
		right, down := c.others(wrong)[0], c.others(wrong)[1]
		down.crash()
		time.Sleep(noticeTime)
		wrong.setClock(3 * time.Hour)
		time.Sleep(deletionTime)
		c.wantRefusing(wrong)
		c.wantServing(right)
		wrong.setClock(0)
		time.Sleep(reactionTime)
		c.wantServing(wrong, right)
	})
}

func TestClocksOfTwoMembers(t *testing.T) {
	testenv.SkipUnlessSlow(t, "simulates a cluster of whole members")
	runClockTest(t, 2, func(t *testing.T, c *clockTest) {
		wrong := c.leader()
		right := c.others(wrong)[0]
		wrong.setClock(3 * time.Hour)
		time.Sleep(deletionTime)
		c.wantRefusing(wrong)
		c.wantServing(right)

		must(t, right.restart()) // now neither clock is known to be right
		time.Sleep(deletionTime)
		c.wantRefusing(wrong)
		c.wantRefusing(right)

		wrong.setClock(0)
		time.Sleep(reactionTime)
		c.wantServing(c.members...)
	})
}

func TestAllClocksStepTogether(t *testing.T) {
	testenv.SkipUnlessSlow(t, "simulates a cluster of whole members")
	for _, members := range []int{1, 3} {
		t.Run(fmt.Sprint(members), func(t *testing.T) {
			runClockTest(t, members, func(_ *testing.T, c *clockTest) {
				for _, skew := range []time.Duration{10 * time.Minute, -10 * time.Minute} {
					for _, m := range c.members {
						m.setClock(skew)
						time.Sleep(time.Second / 2)
					}
					time.Sleep(reactionTime)
					c.wantServing(c.members...)
				}
			})
		})
	}
}

func TestAMinuteOfSkewIsTolerated(t *testing.T) {
	testenv.SkipUnlessSlow(t, "simulates a cluster for a long time, or many clusters")
	runClockTest(t, 3, func(t *testing.T, c *clockTest) {
		c.members[0].setClock(time.Minute)
		c.members[1].setClock(-time.Minute)
		c.wantServing(c.members...)
		must(t, c.members[0].restart())
		time.Sleep(reactionTime)
		c.wantServing(c.members...)
		must(t, c.members[2].close())
		time.Sleep(reactionTime)
		c.wantServing(c.members[:2]...)
	})
}
