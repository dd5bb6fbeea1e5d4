package sim

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"testing"
	"testing/synctest"
	"time"

	"sojourn/cluster/simnet"
	"sojourn/http/client"
	"sojourn/internal/testenv"
)

// The IDs of the success and failure nodes, and the retry limit in TestCountersAreExactUnderFaults.
const (
	treeSuccess = "70e691a5-1e33-4ac3-a356-e7b6d60d92e0"
	treeFailure = "e301438c-0bd0-429c-ab0c-66126501069a"
	retryLimit  = 7
)

func nodeID(n int) string { return fmt.Sprintf("c0047000-0000-4000-8000-%012d", n) }

// nodeSpec describes a node of a test journey: its type, its attributes, and the target of each outcome.
type nodeSpec struct {
	kind   string
	config map[string]any
	next   map[string]string
}

// publish stores a journey. The nodes are keyed by number, and first is the number of the entry node.
func publish(ctx context.Context, t *testing.T, c *client.Client, name string, first int, nodes map[int]nodeSpec) {
	t.Helper()
	vertices := map[string]any{}
	for n, node := range nodes {
		body, err := json.Marshal(node.config)
		must(t, err)
		_, err = c.PutNode(ctx, "/", node.kind, nodeID(n), body)
		must(t, err)
		vertices[nodeID(n)] = map[string]any{"nodeType": node.kind, "displayName": node.kind, "connections": node.next}
	}
	body, err := json.Marshal(map[string]any{"_id": name, "enabled": true, "entryNodeId": nodeID(first), "nodes": vertices})
	must(t, err)
	_, err = c.PutTree(ctx, "/", name, body)
	must(t, err)
}

// TestCountersAreExactUnderFaults runs concurrent logins at all members while one member is cut off or crashes. Each login increments
// the same user's login count and passes through a retry limit, and clients retry when a response is lost. Each
// login must count once, and exactly as many must pass as the limit allows.
func TestCountersAreExactUnderFaults(t *testing.T) {
	testenv.SkipUnlessSlow(t, "simulates a cluster for a long time, or many clusters")
	eachSeed(t, 1, func(t *testing.T, seed uint64, dir string) {
		journeys := 1000
		if seed > *firstSeed || !testenv.Long() {
			journeys = 200
		}
		synctest.Test(t, func(t *testing.T) { counts(t, seed, dir, journeys) })
	})
}

func counts(t *testing.T, seed uint64, dir string, journeys int) {
	draw := rand.New(rand.NewPCG(seed, 0)) //nolint:gosec // faults, not secrets
	network := simnet.New(seed, simnet.Options{Latency: 200 * time.Microsecond, Jitter: 300 * time.Microsecond})
	c := newCluster(t, network, 3, dir)
	defer c.stopAll()
	c.startAll()
	ctx, cancel := context.WithTimeout(t.Context(), formTime)
	defer cancel()
	demo, err := c.members[0].running.Seed(ctx)
	must(t, err)
	g := newLoginDriver(t, c, demo)
	must(t, g.clients[0].PutSettings(ctx, "/", "authentication", []byte(`{"accountlockout":{"loginFailureLockoutMode":false}}`))) // logins fail on purpose here
	publish(ctx, t, g.clients[0], "Tries", 1, map[int]nodeSpec{
		1: {"UsernameCollectorNode", map[string]any{}, map[string]string{"outcome": nodeID(2)}},
		2: {"IncrementLoginCountNode", map[string]any{"identityAttribute": "userName"}, map[string]string{"outcome": nodeID(3)}},
		3: {
			"RetryLimitDecisionNode",
			map[string]any{"retryLimit": retryLimit, "incrementUserAttributeOnFailure": true},
			map[string]string{"Retry": nodeID(4), "Reject": treeFailure},
		},
		4: {"UsernameCollectorNode", map[string]any{}, map[string]string{"outcome": treeFailure}},
	})
	publish(ctx, t, g.clients[0], "Count", 5, map[int]nodeSpec{
		5: {"UsernameCollectorNode", map[string]any{}, map[string]string{"outcome": nodeID(6)}},
		6: {
			"LoginCountDecisionNode",
			map[string]any{"interval": "AT", "amount": journeys, "identityAttribute": "userName"},
			map[string]string{"true": treeSuccess, "false": treeFailure},
		},
	})
	for _, to := range g.clients {
		for {
			if _, err := to.Start(ctx, client.Journey{Tree: "Count"}); err == nil {
				break
			}
			if !wait(ctx, 10*time.Millisecond) {
				t.Fatal("a member still cannot start the stored journey")
			}
		}
	}

	begun, ended := make(chan struct{}), make(chan error, 1)
	hit := c.members[draw.IntN(3)]
	when := time.Duration(draw.Int64N(int64(200 * time.Millisecond)))
	crashes := seed%3 == 0
	go func() {
		<-begun
		time.Sleep(when)
		ended <- c.interruptMember(hit, crashes)
	}()
	from := time.Now()
	g.tree = "Tries"
	results := g.runLogins(journeys, func(int) string { return "" }, begun)
	took := time.Since(from)
	must(t, <-ended)
	rejected := journeys / (retryLimit + 1)
	t.Logf("seed %d: lost %s after %v (crash: %t); %d logins in %v, results %v", seed, hit.name, when, crashes, journeys, took, results)
	if results[resultNextStep] != journeys-rejected || results["Login failure"] != rejected {
		t.Errorf("seed %d: want %d logins to pass the retry limit and %d to be rejected", seed, journeys-rejected, rejected)
	}
	g.tree = "Count"
	if answer := g.login(0, "", func() {}); answer != "" {
		t.Errorf("seed %d: the user's login count is not %d: %s", seed, journeys, answer)
	}
}
