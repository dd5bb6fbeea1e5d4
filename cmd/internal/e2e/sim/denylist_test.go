package sim

import (
	"testing"
	"testing/synctest"
	"time"

	"sojourn/cluster/simnet"
	"sojourn/cmd/internal/config"
	"sojourn/http/client"
	"sojourn/http/wire"
	"sojourn/internal/testenv"
)

const (
	deniedSessions = 30
	deniedLife     = time.Minute     // the shortest session lifetime that a realm allows
	denialsGo      = 5 * time.Minute // a denylist entry outlives its session by up to two minutes
	applyTime      = time.Second     // until a member that knows of a logout has applied it
)

// TestDenylist logs out client-side sessions at one member. Every member must reject a session as soon as the
// logout returns, and also after all members restart. After the sessions have expired, the denylist must be empty.
func TestDenylist(t *testing.T) {
	testenv.SkipUnlessSlow(t, "simulates a cluster for a long time, or many clusters")
	testenv.SkipInRaceRun(t, "the goroutines are those of TestSimulatedFaults")
	withThreeMembers(t, func(t *testing.T, c *cluster, g *loginDriver) {
		must(t, g.clients[0].PutSettings(t.Context(), "/", "authentication", []byte(`{"general":{"statelessSessionsEnabled":true}}`)))
		must(t, g.clients[0].PutSettings(t.Context(), "/", "session", []byte(`{"dynamic":{"maxSessionTime":1,"maxIdleTime":1}}`)))

		begun := time.Now()
		var tokens []wire.TokenID
		for i := range deniedSessions {
			reply, err := g.clients[i%3].Start(t.Context(), client.Journey{Username: g.demo.User, Password: wire.Password(g.demo.Password)})
			must(t, err)
			tokens = append(tokens, reply.Success.TokenID)
			g.checkValidity(t, reply.Success.TokenID, true)
		}
		for i, token := range tokens[1:] {
			ended, err := g.clients[i%3].Logout(t.Context(), token)
			if err != nil || !ended {
				t.Fatalf("logout %d: got %t, %v; want success", i, ended, err)
			}
			g.checkValidity(t, token, false)
		}
		time.Sleep(applyTime)
		for _, m := range c.members {
			if n := m.running.RevokedSessionCount(); n != deniedSessions-1 {
				t.Errorf("%s has %d denylist entries, want %d", m.name, n, deniedSessions-1)
			}
		}
		must(t, c.forAllMembers((*member).close))
		c.startAll()
		for _, token := range tokens[1:] {
			g.checkValidity(t, token, false)
		}
		if time.Since(begun) < deniedLife/2 { // otherwise the session may have expired
			g.checkValidity(t, tokens[0], true)
		}
		time.Sleep(denialsGo - time.Since(begun))
		for _, m := range c.members {
			if n := m.running.RevokedSessionCount(); n != 0 {
				t.Errorf("%s still has %d denylist entries after all sessions have expired", m.name, n)
			}
		}
		for _, token := range tokens {
			g.checkValidity(t, token, false)
		}
	})
}

// withThreeMembers runs a test in virtual time on three members, without injecting faults. g has a client for each member.
func withThreeMembers(t *testing.T, test func(t *testing.T, c *cluster, g *loginDriver)) {
	t.Helper()
	withThreeMembersConfig(t, nil, test)
}

// withThreeMembersConfig is like withThreeMembers, but applies edit to each member's configuration.
func withThreeMembersConfig(t *testing.T, edit func(*config.Config), test func(t *testing.T, c *cluster, g *loginDriver)) {
	t.Helper()
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		network := simnet.New(1, simnet.Options{Latency: 200 * time.Microsecond, Jitter: 300 * time.Microsecond})
		c := newCluster(t, network, 3, dir)
		c.edit = edit
		defer c.stopAll()
		c.startAll()
		demo, err := c.members[0].running.Seed(t.Context())
		must(t, err)
		test(t, c, newLoginDriver(t, c, demo))
	})
}

// checkValidity checks that every member reports the session's validity as want.
func (d *loginDriver) checkValidity(t *testing.T, token wire.TokenID, want bool) {
	t.Helper()
	for i, c := range d.clients {
		v, err := c.Peek(t.Context(), token)
		if err != nil || v.Valid != want {
			t.Errorf("session validity at member %d: got %t, %v; want %t", i+1, v.Valid, err, want)
		}
	}
}
