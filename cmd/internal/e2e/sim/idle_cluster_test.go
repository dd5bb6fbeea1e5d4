package sim

import (
	"testing"
	"time"

	"sojourn/http/client"
	"sojourn/http/wire"
	"sojourn/internal/testenv"
)

// quietWait is how long a request to an idle cluster may take. It allows for a few messages, and for the leader to
// notify a follower that an entry is committed.
const quietWait = 100 * time.Millisecond

// TestIdleClusterAddsNoLatency checks that a request to an idle cluster is not slower than one to a busy cluster. An idle
// cluster renews leases rarely, so no request may wait for the next renewal.
func TestIdleClusterAddsNoLatency(t *testing.T) {
	testenv.SkipUnlessSlow(t, "simulates a cluster for a long time, or many clusters")
	testenv.SkipInRaceRun(t, "the goroutines are those of TestSimulatedFaults")
	withThreeMembers(t, func(t *testing.T, c *cluster, g *loginDriver) {
		for _, settings := range []string{`{"general":{"statelessSessionsEnabled":false}}`, `{"general":{"statelessSessionsEnabled":true}}`} {
			must(t, g.clients[0].PutSettings(t.Context(), "/", "authentication", []byte(settings)))
			for i, at := range g.clients {
				var token wire.TokenID
				for _, op := range []struct {
					what string
					do   func() error
				}{
					{"a login", func() error {
						reply, err := at.Start(t.Context(), client.Journey{Username: g.demo.User, Password: wire.Password(g.demo.Password)})
						if err == nil {
							token = reply.Success.TokenID
						}
						return err
					}},
					{"a logout", func() error {
						_, err := at.Logout(t.Context(), token)
						return err
					}},
					{"a new user", func() error { return at.CreateUser(t.Context(), "/", wire.User{Name: "another"}) }},
					{"the end of a user's sessions", func() error { return at.LogoutByUser(t.Context(), "/", "another") }},
					{"the end of a user", func() error { return at.DeleteUser(t.Context(), "/", "another") }},
				} {
					time.Sleep(3 * time.Second)
					begun := time.Now()
					must(t, op.do())
					if took := time.Since(begun); took > quietWait {
						t.Errorf("%s at %s took %v, longer than quietWait, with settings %s", op.what, c.members[i].name, took, settings)
					}
				}
			}
		}
	})
}
