package e2e

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"sojourn/http/client"
	"sojourn/http/wire"
)

// The public URL of a testCluster. It is never resolved: routeTo sends each request to a member.
const (
	publicHost = "localhost"
	publicURL  = "http://" + publicHost
	publicBase = publicURL + "/am"
)

// testCluster is a cluster of real processes with an SMTP server and a push gateway. Its members keep
// their addresses when they restart, also with another binary.
type testCluster struct {
	members []*member
	// addresses are the members' HTTP addresses. Unlike members, they may be read during a restart.
	addresses []string
	flags     []string
	home      *memberEnv
	mailbox   *mailbox
	gateway   *pushGateway
	routes    atomic.Uint32
	// reauthentication is what a credential change also prompts for if it began before an upgrade.
	reauthentication []prompt
}

// startTestCluster starts size members of a binary, or of the current source if binary is empty.
func startTestCluster(t *testing.T, binary string, size int, flags ...string) *testCluster {
	t.Helper()
	c := &testCluster{mailbox: openMailbox(t), gateway: startPushGateway(t), home: newMemberEnvFor(t, t.TempDir(), binary)}
	c.flags = slices.Concat(c.mailbox.server.flags(), []string{
		"--set", "http.publicURL=" + publicURL, "--set", "webhooks.hosts=127.0.0.1", "--set", "scripts.hosts=127.0.0.1",
		"--set", "argon2.keepImported=true", "--set", longTimeoutFlag,
	}, flags)
	c.members = []*member{c.home.start(t, append([]string{"--cluster", "127.0.0.1:0"}, c.flags...)...)}
	for i := 1; i < size; i++ {
		c.members = append(c.members, joinNewMember(t, c.members[0], fmt.Sprint("member", i), c.flags...))
	}
	for _, m := range c.members {
		c.addresses = append(c.addresses, m.HTTP)
	}
	operator := c.newOperatorClient(t)
	eventually(t, readyLimit, "all members are voters", func() bool {
		all, err := operator.Members(t.Context())
		return err == nil && len(all) == size && !slices.ContainsFunc(all, func(m wire.ClusterMember) bool { return !m.Voter })
	})
	return c
}

// routeTo returns a transport that sends requests to the given members in turn, or to all members if
// none is given. It repeats a request at the next one after a 503 or a network error.
func (c *testCluster) routeTo(members ...int) *loadBalancer {
	route := &loadBalancer{}
	if len(members) == 0 {
		route.hosts = c.addresses
		route.turn.Store(c.routes.Add(1)) // each route begins at another member
		return route
	}
	for _, i := range members {
		route.hosts = append(route.hosts, c.addresses[i])
	}
	route.turn.Store(uint32(len(members) - 1)) // the first request goes to the first member
	return route
}

// listOthers returns the indexes of all members but one.
func (c *testCluster) listOthers(except int) (others []int) {
	for i := range c.addresses {
		if i != except {
			others = append(others, i)
		}
	}
	return others
}

// newOperatorClient returns a client with the operator token. See routeTo for members.
func (c *testCluster) newOperatorClient(t *testing.T, members ...int) *client.Client {
	t.Helper()
	operator, err := client.New(client.Config{Base: publicBase, Operator: c.home.operator, Transport: c.routeTo(members...)})
	must(t, err)
	return operator
}

// runCommand runs a command of the cluster's first binary at a member, and requires success.
func (c *testCluster) runCommand(t *testing.T, at int, args ...string) {
	t.Helper()
	c.home.run(t, 0, "", append(args, c.serverFlags(at)...)...)
}

func (c *testCluster) serverFlags(at int) []string {
	return []string{"--server", "http://" + c.addresses[at] + "/am", "--secret", c.home.secretFile}
}

// startMember starts a stopped member with a binary, and returns as soon as it is ready.
func (c *testCluster) startMember(t *testing.T, i int, binary string) {
	t.Helper()
	c.members[i] = c.members[i].restartWith(t, binary, c.members, c.flags...)
}

// restartMember is one step of a rolling restart or upgrade.
func (c *testCluster) restartMember(t *testing.T, i int, binary string) {
	t.Helper()
	c.awaitReplicas(t)
	c.members[i].terminate(t)
	c.startMember(t, i, binary)
}

// awaitReplicas waits until every member sees all others, and every waiting login has its replicas.
func (c *testCluster) awaitReplicas(t *testing.T) {
	t.Helper()
	for _, m := range c.members {
		m.waitHealthy(t, len(c.members))
	}
}

// findLeader returns the index of the leader.
func (c *testCluster) findLeader(t *testing.T) (leader int) {
	t.Helper()
	operator := c.newOperatorClient(t)
	eventually(t, readyLimit, "the cluster has a leader", func() bool {
		all, _ := operator.Members(t.Context())
		leader = slices.IndexFunc(c.addresses, func(address string) bool {
			return slices.ContainsFunc(all, func(m wire.ClusterMember) bool { return m.Leader && m.HTTP == address })
		})
		return leader >= 0
	})
	return leader
}

// testRealm is a realm with one combination of stores for logins in progress and for sessions.
type testRealm struct {
	path               string
	journeyStore       string
	clientSideSessions bool
}

func newTestRealm(journeyStore string, clientSideSessions bool) testRealm {
	sessions := "server"
	if clientSideSessions {
		sessions = "client"
	}
	return testRealm{"/" + strings.ToLower(journeyStore) + "-" + sessions, journeyStore, clientSideSessions}
}

func (r testRealm) String() string { return r.path[1:] }

// createRealm creates a realm with the built-in journeys of the cluster's first binary, and with those
// of account_journeys.yaml. Nothing in it expires during a test. lockoutLimit 0 turns lockout off.
func (c *testCluster) createRealm(t *testing.T, r testRealm, lockoutLimit int) {
	t.Helper()
	operator := c.newOperatorClient(t)
	must(t, operator.CreateRealm(t.Context(), "/", r.String()))
	must(t, operator.PutSettings(t.Context(), r.path, "authentication", fmt.Appendf(nil, `{
		"trees": {"authenticationSessionsStateManagement": %q, "authenticationSessionsMaxDuration": 60, "suspendedAuthenticationTimeout": 60},
		"general": {"statelessSessionsEnabled": %t},
		"accountlockout": {"loginFailureLockoutMode": %t, "loginFailureCount": %d, "lockoutDuration": 60}}`,
		r.journeyStore, r.clientSideSessions, lockoutLimit > 0, max(lockoutLimit, 1))))
	must(t, operator.PutWebhook(t.Context(), r.path, "push", fmt.Appendf(nil, `{"url": %q, "headers": {"Content-Type": "application/json"}, "body": %q}`,
		c.gateway.url, `{"to":"${to}","id":"${id}","message":"${message}"}`)))
	c.runCommand(t, 0, "journeys", "add", "--realm", r.path,
		"login", "authenticator-app", "passkey", "push", "remember-me", "forgotten-password", "update-password", "update-mail")
	journeys, err := filepath.Abs("testdata/account_journeys.yaml")
	must(t, err)
	c.runCommand(t, 0, "journeys", "import", "--realm", r.path, journeys)
}

// pushGateway stores the latest push notification of each phone.
type pushGateway struct {
	url    string
	latest sync.Map
}

func startPushGateway(t *testing.T) *pushGateway {
	t.Helper()
	g := &pushGateway{}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var notification pushNotification
		if err := json.NewDecoder(r.Body).Decode(&notification); err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		g.latest.Store(notification.To, notification)
	}))
	t.Cleanup(server.Close)
	g.url = server.URL
	return g
}

// runConcurrently runs one subtest for each item, all at the same time, and stops the test if one fails.
func runConcurrently[T fmt.Stringer](t *testing.T, name string, items []T, run func(*testing.T, T)) {
	t.Helper()
	var group sync.WaitGroup
	for _, item := range items {
		group.Go(func() { t.Run(name+" "+item.String(), func(t *testing.T) { run(t, item) }) })
	}
	if group.Wait(); t.Failed() {
		t.FailNow()
	}
}
