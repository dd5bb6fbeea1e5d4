package e2e

import (
	"fmt"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"sojourn/http/wire"
	"sojourn/internal/testenv"
)

// bootstrapCluster starts a cluster of n members with the user user0, the journey Steps and the endless journey BenchLoop.
// args are additional flags for each member.
func bootstrapCluster(t *testing.T, n int, args ...string) []*member {
	t.Helper()
	members := []*member{newMemberEnv(t).start(t, append([]string{"--cluster", "127.0.0.1:0"}, args...)...)}
	first := members[0]
	for i := 1; i < n; i++ {
		members = append(members, joinNewMember(t, first, fmt.Sprint("member", i+1), args...))
	}
	c := first.client(t)
	eventually(t, readyLimit, "all members are there, and three vote", func() bool {
		all, err := c.Members(t.Context())
		voting := 0
		for _, m := range all {
			if m.Voter {
				voting++
			}
		}
		return err == nil && len(all) == n && voting >= 3
	})
	first.importJourneys(t, "steps.json")
	first.importJourneys(t, "../../bench/loop.json")
	importUsers(t, c, "user", 1)
	return members
}

// answerAll submits value for the first callback of each step, and returns the replies. It divides the steps
// evenly among the members.
func answerAll(t *testing.T, members []*member, steps []wire.Step, value any) []wire.Reply {
	t.Helper()
	replies := make([]wire.Reply, len(steps))
	var group errgroup.Group
	pipes := floodPipes * len(members)
	for i := range pipes {
		from, to := i*len(steps)/pipes, (i+1)*len(steps)/pipes
		p := members[i%len(members)].dialPipelined(t)
		group.Go(func() error {
			for ; from < to; from += floodBatch {
				batch := steps[from:min(from+floodBatch, to)]
				err := p.round(batch, func(b []byte, i int) []byte {
					batch[i].Callbacks[0].Input[0].Value = value
					return authenticate(b, "", wire.AppendStep(nil, batch[i]))
				}, func(i int, body []byte) (err error) {
					replies[from+i], err = wire.DecodeReply(body)
					return err
				})
				if err != nil {
					return err
				}
			}
			return p.Close()
		})
	}
	must(t, group.Wait())
	return replies
}

// TestMemoryOfReplicas checks that a login in progress uses at most 10 KiB on three members together, and has no
// goroutine of its own. It then finishes a sample of the logins on two members, to prove that they were
// replicated.
func TestMemoryOfReplicas(t *testing.T) {
	testenv.SkipUnlessLong(t, "starts three members")
	const limit = 10 << 10
	n := pick(60_000, 15_000, 0)
	members := bootstrapCluster(t, 3)
	settled := func() (sum int64) {
		for _, m := range members {
			sum += m.settledMemory(t)
		}
		return sum
	}
	before := settled()
	begun := time.Now()
	var steps []wire.Step
	for _, m := range members {
		steps = append(steps, m.startPendingLogins(t, "Steps", "user0", n/len(members))...)
	}
	took := time.Since(begun)
	after := settled()
	each := (after - before) / int64(n)
	t.Logf("created %d logins in progress in %v: RssAnon of three members %s before, %s after: %d bytes each",
		n, took.Round(time.Millisecond), inMiB(before), inMiB(after), each)
	if each > limit {
		t.Errorf("a login in progress uses %d bytes on three members, want at most %d", each, limit)
	}

	// Count the goroutines in the stack dump that the Go runtime prints on SIGQUIT.
	last := members[2]
	last.signal(t, syscall.SIGQUIT)
	last.wait(t, stopLimit)
	const goroutines = 1000
	if got := strings.Count(last.log.String(), "\ngoroutine "); got == 0 || got > goroutines {
		t.Errorf("with %d logins in progress, one of three members has %d goroutines, want 1 to %d", n, got, goroutines)
	}
	const sample = 600
	var some []wire.Step
	for i := range sample {
		some = append(some, steps[i*n/sample])
	}
	for i, reply := range answerAll(t, members[:2], some, cheapPassword) {
		if reply.Success == nil {
			t.Fatalf("login %d of %d cannot be finished: %+v", i*n/sample, n, reply)
		}
	}
}

// TestDrain checks that a member hands over its logins in progress before it shuts down, up to 50,000 of them in
// less than 10 s. Each login must continue on the other members. In a cluster of four, each login has three
// replicas again afterward, so it also survives the loss of another member.
func TestDrain(t *testing.T) {
	testenv.SkipUnlessLong(t, "starts four members")
	const limit = 10 * time.Second
	for count := 3; count <= 4; count++ {
		t.Run(fmt.Sprint("of ", count), func(t *testing.T) {
			n := pick(50_000, 5_000, 0)
			members := bootstrapCluster(t, count)
			begun := time.Now()
			steps := members[1].startPendingLogins(t, "BenchLoop", "anybody", n)
			t.Logf("created %d logins in progress in %v", n, time.Since(begun).Round(time.Millisecond))
			begun = time.Now()
			members[1].terminate(t)
			took := time.Since(begun)
			t.Logf("%d logins in progress at the leaving member: %v from SIGTERM to exit", n, took.Round(time.Millisecond))
			if took > limit {
				t.Errorf("a member with %d logins in progress took %v to shut down, want at most %v", n, took, limit)
			}
			if count == 4 {
				members[3].kill(t)
			}
			begun = time.Now()
			for i, reply := range answerAll(t, []*member{members[0], members[2]}, steps, 0) {
				if reply.Step == nil || reply.Step.Callbacks[0].Type != "TextOutputCallback" {
					t.Fatalf("login %d did not continue to its next step: %+v", i, reply)
				}
			}
			t.Logf("all logins continued on other members in %v", time.Since(begun).Round(time.Millisecond))
		})
	}
}
