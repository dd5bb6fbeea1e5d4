package e2e

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"sojourn/http/client"
	"sojourn/http/wire"
	"sojourn/internal/testenv"
)

// finishLogins submits the password for each login in progress, spread over the given members, and requires that every
// login succeeds.
func finishLogins(t *testing.T, members []*member, steps []wire.Step) {
	t.Helper()
	lost := 0
	for _, reply := range answerAll(t, members, steps, cheapPassword) {
		if reply.Success == nil {
			lost++
		}
	}
	if lost > 0 {
		t.Errorf("%d of %d logins did not create a session", lost, len(steps))
	}
}

// restartOnNewPorts restarts a member with the same data directory and new addresses.
func (m *member) restartOnNewPorts(t *testing.T, others ...*member) *member {
	t.Helper()
	args := []string{"--name", m.Name, "--cluster", "127.0.0.1:0"}
	for _, o := range others {
		args = append(args, "--join", o.Cluster)
	}
	return m.env.start(t, args...)
}

// waitClusterHealthy waits until it is safe to restart a member: all members see the same live processes, and no login lacks
// replicas. gone holds the IDs of stopped processes, which no member may list any longer.
func waitClusterHealthy(t *testing.T, members []*member, gone map[string]bool) {
	t.Helper()
	var seen string
	clients := make([]*client.Client, len(members))
	for i, m := range members {
		clients[i] = m.client(t)
	}
	whole := func() bool {
		var processes []string
		for i, c := range clients {
			all, err := c.Members(t.Context())
			if err != nil || len(all) != len(members) {
				seen = fmt.Sprintf("%s lists %d members: %v", members[i].Name, len(all), err)
				return false
			}
			for _, m := range all {
				if m.State != "alive" || gone[m.Process] || m.Outstanding == nil || *m.Outstanding != 0 {
					seen = fmt.Sprintf("%s sees %+v", members[i].Name, m)
					return false
				}
				processes = append(processes, m.Process)
			}
		}
		slices.Sort(processes)
		return len(slices.Compact(processes)) == len(members)
	}
	defer func() {
		if t.Failed() {
			t.Log("last seen:", seen)
		}
	}()
	eventually(t, readyLimit, "all members are back and no repairs are left", whole)
}

// incarnationID returns the ID under which the member lists its own process.
func (m *member) incarnationID(t *testing.T) string {
	t.Helper()
	all, err := m.client(t).Members(t.Context())
	must(t, err)
	i := slices.IndexFunc(all, func(m wire.ClusterMember) bool { return m.Self })
	if i < 0 {
		t.Fatalf("%s does not list itself", m.Name)
	}
	return all[i].Process
}

// TestLoginsSurviveRollingRestart performs a rolling restart of three members, by SIGKILL and by SIGTERM, and waits for
// replica repairs after each restart. Logins that were in progress at any member must continue. A login page that
// was opened before the restarts must still work, although all processes have been replaced.
func TestLoginsSurviveRollingRestart(t *testing.T) {
	testenv.SkipUnlessLong(t, "starts three members, twice each")
	for name, stop := range map[string]func(*testing.T, *member){
		"killed":  func(t *testing.T, m *member) { m.kill(t) },
		"drained": func(t *testing.T, m *member) { m.terminate(t) },
	} {
		t.Run(name, func(t *testing.T) {
			n := pick(30_000, 3_000, 0)
			members := bootstrapCluster(t, 3)
			waitClusterHealthy(t, members, nil)
			var steps []wire.Step
			for _, m := range members {
				steps = append(steps, m.startPendingLogins(t, "Steps", "user0", n/len(members))...)
			}
			page, err := members[0].client(t).Start(t.Context(), client.Journey{Tree: "Steps"})
			must(t, err)
			gone := map[string]bool{}
			for i, m := range members {
				gone[m.incarnationID(t)] = true
				begun := time.Now()
				stop(t, m)
				stopped := time.Since(begun)
				members[i] = m.restartOnNewPorts(t, members[(i+1)%3], members[(i+2)%3])
				ready := time.Since(begun)
				waitClusterHealthy(t, members, gone)
				t.Logf("%s: stopped after %v, ready after %v, fully replicated after %v", m.Name,
					stopped.Round(time.Millisecond), ready.Round(time.Millisecond), time.Since(begun).Round(time.Millisecond))
			}
			finishLogins(t, members, steps)
			page.Step.Callbacks[0].Input[0].Value = "user0"
			reply, err := members[1].client(t).Next(t.Context(), "/", *page.Step)
			if err != nil || reply.Step == nil {
				t.Fatalf("submitting a page that was opened before the restarts: got error %v, want the next step", err)
			}
			finishLogins(t, members[2:], []wire.Step{*reply.Step})
			for _, m := range members {
				if strings.Contains(m.log.String(), "level=ERROR") {
					t.Errorf("%s logged errors", m.Name)
				}
			}
		})
	}
}

// TestMemberServesRequestsWhileDraining checks that after SIGTERM a member reports that it is not ready, but serves requests
// until it closes its listener. That includes requests for logins that it has just handed over.
func TestMemberServesRequestsWhileDraining(t *testing.T) {
	testenv.SkipUnlessLong(t, "starts three members")
	members := bootstrapCluster(t, 3)
	waitClusterHealthy(t, members, nil)
	leaving := members[0]
	steps := leaving.startPendingLogins(t, "Steps", "user0", pick(30_000, 4_000, 0))
	c := leaving.client(t)
	must(t, client.Credentials("", cheapPassword)(&steps[0]))
	if reply, err := c.Next(t.Context(), "/", steps[0]); err != nil || reply.Success == nil {
		t.Fatalf("finishing a login before the shutdown: got error %v, want success", err)
	}
	leaving.signal(t, syscall.SIGTERM)
	unready, answered := 0, 1
	for ; answered < len(steps) && !leaving.refusesConnections(); answered++ {
		if err := c.Ready(t.Context()); client.IsStatus(err, http.StatusServiceUnavailable) {
			unready++
		}
		must(t, client.Credentials("", cheapPassword)(&steps[answered]))
		reply, err := c.Next(t.Context(), "/", steps[answered])
		if err != nil && leaving.refusesConnections() {
			break // the connection was closed before the request was read
		}
		if err != nil || reply.Success == nil {
			t.Fatalf("finishing login %d at the leaving member: got error %v, want success", answered, err)
		}
	}
	leaving.wait(t, stopLimit)
	if leaving.exitCode() != 0 {
		t.Errorf("exit code %d\n%s", leaving.exitCode(), leaving.log)
	}
	t.Logf("during the shutdown, %d logins finished and %d readiness checks returned 503", answered-1, unready)
	if unready == 0 || answered < 2 {
		t.Errorf("during the shutdown, %d logins finished and %d readiness checks returned 503; want at least one of each", answered-1, unready)
	}
	finishLogins(t, members[1:], steps[answered:])
}
