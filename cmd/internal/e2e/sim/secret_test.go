package sim

import (
	"context"
	"crypto/rand"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"sojourn/cluster/simnet"
	"sojourn/cmd/internal/config"
	"sojourn/cmd/internal/secret"
	"sojourn/http/client"
	"sojourn/http/wire"
	"sojourn/internal/testenv"
)

// TestChangeSecret rotates the cluster secret with rolling restarts of members whose data directories are
// encrypted. Server-side and client-side sessions must stay valid, and in the end the old secret must be rejected.
func TestChangeSecret(t *testing.T) {
	testenv.SkipUnlessSlow(t, "simulates a cluster for a long time, or many clusters")
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, simnet.New(1, simnet.Options{Latency: 200 * time.Microsecond}), minMembers, dir)
		defer c.stopAll()
		c.edit = func(s *config.Config) { s.Encryption.Enabled = true }
		text, err := secret.Generate(rand.Reader)
		must(t, err)
		c.secret, err = secret.Parse([]byte(text))
		must(t, err)
		c.startAll()
		demo, err := c.members[0].running.Seed(t.Context())
		must(t, err)
		g := newLoginDriver(t, c, demo)
		var tokens []wire.TokenID
		login := func(at *client.Client) {
			reply, err := at.Start(t.Context(), client.Journey{Username: demo.User, Password: wire.Password(demo.Password)})
			must(t, err)
			tokens = append(tokens, reply.Success.TokenID)
		}
		for _, settings := range []string{`{"general":{"statelessSessionsEnabled":true}}`, `{"general":{"statelessSessionsEnabled":false}}`} {
			must(t, g.clients[0].PutSettings(t.Context(), "/", "authentication", []byte(settings)))
			login(g.clients[0])
		}
		first := g.clients[0]
		for range 3 {
			text, _, err = secret.AdvanceRotation([]byte(text), rand.Reader)
			must(t, err)
			c.secret, err = secret.Parse([]byte(text))
			must(t, err)
			for i, m := range c.members {
				must(t, m.close())
				must(t, m.start())
				whole, cancel := context.WithTimeout(t.Context(), healTime)
				if !c.waitHealthy(whole) {
					t.Fatalf("the cluster did not recover after the restart of %s", m.name)
				}
				cancel()
				login(g.clients[i])
				for _, token := range tokens {
					g.checkValidity(t, token, true)
				}
			}
		}
		if _, err := first.Members(t.Context()); !client.IsStatus(err, http.StatusUnauthorized) {
			t.Errorf("operator token from the old secret: got %v, want 401", err)
		}
	})
}
