package e2e

import (
	"fmt"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"sojourn/http/client"
	"sojourn/http/wire"
	"sojourn/internal/testenv"
)

// The memory tests measure RssAnon: the process's resident heap, stacks and other memory that is not backed by a
// file. The baseline is a member that has served almost no requests, so uncollected garbage and request buffers
// count too. Files that the store maps belong to the page cache, and do not count. The values before and after the
// load are read once they have stopped falling. The peak is the kernel's VmHWM (all resident pages, including
// files), which is reset before the load.

const mib = 1 << 20

// TestMemoryOfStarts checks that logins that are started but never answered retain no memory: a million of them
// must add less than 32 MiB. CI starts a quarter as many, with the same limit. Any load leaves about 24 MiB of
// garbage, so CI detects a leak of 33 bytes per start, and -full a leak of 8 bytes.
func TestMemoryOfStarts(t *testing.T) {
	testenv.SkipUnlessLong(t, "starts a quarter of a million logins")
	const limit = 32 * mib
	n := pick(1_000_000, 250_000, 50_000)
	p := newMemberEnv(t)
	m := p.start(t)
	c := m.client(t)
	reply, err := c.Start(t.Context(), client.Journey{Tree: "Login"})
	must(t, err)
	before := m.settledMemory(t)
	m.resetPeak(t)
	low := m.memory(t, "VmHWM")
	begun := time.Now()
	m.startLogins(t, "Login", n)
	took := time.Since(begun)
	peak := m.memory(t, "VmHWM") - low
	after := m.settledMemory(t)
	t.Logf("%d starts in %v: RssAnon %s before, %s after: %s more; at the peak %s more resident pages",
		n, took.Round(time.Millisecond), inMiB(before), inMiB(after), inMiB(after-before), inMiB(peak))
	if after-before >= limit || peak >= limit {
		t.Errorf("%d unanswered starts added %s, at the peak %s; want less than %s", n, inMiB(after-before), inMiB(peak), inMiB(limit))
	}
	// The server stored none of the logins, but each can still be continued.
	must(t, client.Credentials(p.seed.User, wire.Password(p.seed.Password))(reply.Step))
	if reply, err = c.Next(t.Context(), "/", *reply.Step); err != nil || reply.Success == nil {
		t.Errorf("continuing the first login: %+v, %v; want success", reply, err)
	}
}

// TestMemoryOfJourneys checks that a login in progress uses at most 4 KiB in total. Each login has submitted a
// username and waits for the password. The test finishes a sample of them to prove that they were stored.
func TestMemoryOfJourneys(t *testing.T) {
	testenv.SkipUnlessLong(t, "stores thousands of logins in progress")
	const limit = 4 << 10
	n := pick(100_000, 20_000, 20_000)
	p := newMemberEnv(t)
	m := p.start(t)
	c := m.client(t)
	m.importJourneys(t, "steps.json")
	importUsers(t, c, "user", 1)
	before := m.settledMemory(t)
	begun := time.Now()
	steps := m.startPendingLogins(t, "Steps", "user0", n)
	took := time.Since(begun)
	after := m.settledMemory(t)
	each := (after - before) / int64(n)
	t.Logf("created %d logins in progress in %v: RssAnon %s before, %s after: %d bytes each",
		n, took.Round(time.Millisecond), inMiB(before), inMiB(after), each)
	if each > limit {
		t.Errorf("a login in progress uses %d bytes, want at most %d", each, limit)
	}
	const sample = 200
	for i := range sample {
		step := steps[i*n/sample]
		must(t, client.Credentials("", cheapPassword)(&step))
		if reply, err := c.Next(t.Context(), "/", step); err != nil || reply.Success == nil {
			t.Fatalf("login %d of %d cannot be finished: %+v, %v", i*n/sample, n, reply, err)
		}
	}
}

// memory reads a line of the process's status file, in bytes.
func (m *member) memory(t *testing.T, name string) int64 {
	t.Helper()
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", m.pid()))
	must(t, err)
	for line := range strings.Lines(string(text)) {
		if rest, ok := strings.CutPrefix(line, name+":"); ok {
			kib, err := strconv.ParseInt(strings.TrimSuffix(strings.TrimSpace(rest), " kB"), 10, 64)
			must(t, err)
			return kib << 10
		}
	}
	t.Fatalf("no %s in %s", name, text)
	return 0
}

// resetPeak resets the kernel's peak resident set size (VmHWM) of the process.
func (m *member) resetPeak(t *testing.T) {
	t.Helper()
	must(t, os.WriteFile(fmt.Sprintf("/proc/%d/clear_refs", m.pid()), []byte("5"), 0))
}

// settledMemory reads RssAnon when it has not fallen by a quarter MiB for a second.
func (m *member) settledMemory(t *testing.T) int64 {
	t.Helper()
	low := m.memory(t, "RssAnon")
	since := time.Now()
	eventually(t, time.Minute, "memory stops falling", func() bool {
		if now := m.memory(t, "RssAnon"); now < low-mib/4 {
			low, since = now, time.Now()
		}
		return time.Since(since) > time.Second
	})
	return m.memory(t, "RssAnon")
}

func inMiB(n int64) string { return fmt.Sprintf("%.1f MiB", float64(n)/mib) }

// A flood uses floodPipes connections. On each, it pipelines floodBatch requests before it reads a response.
const (
	floodPipes = 4
	floodBatch = 32
)

// startLogins starts n logins and discards the responses.
func (m *member) startLogins(t *testing.T, tree string, n int) {
	t.Helper()
	m.flood(t, n, func(p *pipelinedConn, batch []wire.Step) error {
		return p.round(batch, func(b []byte, _ int) []byte { return authenticate(b, tree, nil) }, nil)
	})
}

// startPendingLogins starts n logins and submits the username to each. It returns the next step of each login.
func (m *member) startPendingLogins(t *testing.T, tree, user string, n int) []wire.Step {
	t.Helper()
	return m.flood(t, n, func(p *pipelinedConn, batch []wire.Step) error {
		keep := func(i int, body []byte) error {
			reply, err := wire.DecodeReply(body)
			if err != nil || reply.Step == nil {
				return fmt.Errorf("instead of a step: %s: %w", body, err)
			}
			batch[i] = *reply.Step
			return nil
		}
		err := p.round(batch, func(b []byte, _ int) []byte { return authenticate(b, tree, nil) }, keep)
		if err != nil {
			return err
		}
		return p.round(batch, func(b []byte, i int) []byte {
			batch[i].Callbacks[0].Input[0].Value = user
			return authenticate(b, tree, wire.AppendStep(nil, batch[i]))
		}, keep)
	})
}

// flood splits n steps into batches, calls f for each batch, and returns the steps.
func (m *member) flood(t *testing.T, n int, f func(p *pipelinedConn, batch []wire.Step) error) []wire.Step {
	t.Helper()
	steps := make([]wire.Step, n)
	var group errgroup.Group
	for i := range floodPipes {
		share := steps[i*n/floodPipes : (i+1)*n/floodPipes]
		p := m.dialPipelined(t)
		group.Go(func() error {
			for len(share) > 0 {
				batch := share[:min(floodBatch, len(share))]
				if err := f(p, batch); err != nil {
					return err
				}
				share = share[len(batch):]
			}
			return p.Close()
		})
	}
	must(t, group.Wait())
	return steps
}

// round sends one request for each step of a batch and reads the responses, which must all have status 200.
func (p *pipelinedConn) round(batch []wire.Step, request func(b []byte, i int) []byte, keep func(i int, body []byte) error) error {
	var requests []byte
	for i := range batch {
		requests = request(requests, i)
	}
	if err := p.send(requests); err != nil {
		return err
	}
	for i := range batch {
		a, err := p.receive()
		if err != nil {
			return err
		}
		if a.StatusCode != 200 {
			return fmt.Errorf("%s: %s", a.Status, a.body)
		}
		if keep == nil {
			continue
		}
		if err := keep(i, a.body); err != nil {
			return err
		}
	}
	return nil
}
