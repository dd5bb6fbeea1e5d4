package sim

import (
	"fmt"
	"net/http"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"sojourn/actors/nodes"
	"sojourn/actors/tree"
	"sojourn/cluster/simnet"
	"sojourn/cmd/internal/builtin"
	"sojourn/http/client"
	"sojourn/internal/testenv"
)

const registerJourney = `
journeys:
  Register:
    nodes:
      Form:
        type: PageNode
        nodes:
          - ValidatedUsernameNode
          - {type: AttributeCollectorNode, attributesToCollect: [mail, givenName, sn]}
        then: Create
      Create:
        type: CreateObjectNode
        then: {CREATED: success, FAILURE: failure}
`

// A thousand users with different names register one email address at once, through three members.
func TestParallelRegistrationsCreateOneAccount(t *testing.T) {
	testenv.SkipUnlessSlow(t, "simulates a cluster for a long time, or many clusters")
	const registrations, address = 1000, "one@example.com"
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, simnet.New(1, simnet.Options{Latency: 200 * time.Microsecond, Jitter: 300 * time.Microsecond}), 3, dir)
		defer c.stopAll()
		c.startAll()
		demo, err := c.members[0].running.Seed(t.Context())
		must(t, err)
		clients := newLoginDriver(t, c, demo).clients
		export, err := builtin.Decode([]byte(registerJourney))
		must(t, err)
		text, err := tree.EncodeExport(export.Journeys, tree.ExportMeta{}, nodes.Builtin())
		must(t, err)
		_, err = clients[0].PutJourney(t.Context(), "/", "Register", text, false)
		must(t, err)

		var running sync.WaitGroup
		var created atomic.Int32
		for i := range registrations {
			running.Go(func() {
				err := register(t, clients[i%3], fmt.Sprint("user", i), address)
				for ; client.IsStatus(err, http.StatusServiceUnavailable); err = register(t, clients[i%3], fmt.Sprint("user", i), address) {
					time.Sleep(time.Second)
				}
				if err == nil {
					created.Add(1)
				} else if !client.IsStatus(err, http.StatusUnauthorized) {
					t.Error(err)
				}
			})
		}
		running.Wait()
		accounts := 0
		for _, err := range clients[1].UsersWithEmail(t.Context(), "/", address) {
			must(t, err)
			accounts++
		}
		if created.Load() != 1 || accounts != 1 {
			t.Errorf("%d registrations succeeded, and %d accounts have the email address; want 1 of each", created.Load(), accounts)
		}
	})
}

func register(t *testing.T, c *client.Client, name, address string) error {
	reply, err := c.Start(t.Context(), client.Journey{Tree: "Register"})
	if err != nil {
		return err
	}
	for i, value := range []string{name, address, "Ann", "Lee"} {
		reply.Step.Callbacks[i].Input[0].Value = value
	}
	_, err = c.Next(t.Context(), "/", *reply.Step)
	return err
}
