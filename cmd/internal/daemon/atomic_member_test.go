package daemon

import (
	"bytes"
	"context"
	"errors"
	"io"
	"log/slog"
	"net"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"sojourn/actors/nodes"
	"sojourn/actors/script/workers"
	"sojourn/cluster/simnet"
	"sojourn/cmd/internal/builtin"
	"sojourn/cmd/internal/config"
	"sojourn/cts/job"
	"sojourn/cts/session"
	"sojourn/cts/token"
	"sojourn/http/outbound"
	"sojourn/internal/realm"
	"sojourn/internal/users/password"
)

// simulatedMember is a member in virtual time on a simulated network, whose store writes a test can
// intercept. Sleeping there returns only after everything else has come to rest.
type simulatedMember struct {
	*member
	restores int // into the current data directory
	// keepsID stops restore from replacing the member, while requests refer to its ID.
	keepsID     bool
	transport   http.RoundTripper
	interceptor atomic.Pointer[func(moment) error]
	// clientSideTokens are those that the exchanges have received, because the store cannot list them.
	clientSideTokens []session.TokenID
}

// moment is a point in the course of a store write.
type moment string

const (
	beforeCommit moment = "before"
	afterCommit  moment = "after"
)

// simulatedNet implements Net for a standalone server.
type simulatedNet struct{ *simnet.Host }

func (n simulatedNet) Listen(string) (net.Listener, error) { return n.Host.Listen(8080) }

func (simulatedNet) ListenPacket(string) (net.PacketConn, error) { return nil, errors.ErrUnsupported }

// failingJob is the ID of a job without a payload, which an exchange can retry.
var failingJob = token.ID{1}

// startSimulated must be called inside synctest.Test.
func startSimulated(t *testing.T) *simulatedMember {
	t.Helper()
	m := &simulatedMember{member: &member{base: "http://127.0.0.1:8080/am"}}
	started := time.Now()
	c := testConfig(t, func(c *config.Config) { c.Dev = true })
	c.Boottime = func() time.Duration { return time.Since(started) }
	c.Hashing = password.Params{Memory: 8, Time: 1, Threads: 1}
	c.MailOutput = io.Discard
	c.Log = slog.New(slog.DiscardHandler)
	c.beforeWrite = func(context.Context) error { return m.intercept(beforeCommit) }
	c.afterWrite = func(context.Context) error { return m.intercept(afterCommit) }
	m.runEmpty(t, c)
	t.Cleanup(func() { m.shutDown(t) })
	m.demo = must(m.seed(t.Context(), smallDemo()))
	if err := (realmDeleter{m.Daemon}).Delete(t.Context(), must(m.store.Document(t.Context(), realm.KindRealm, realm.Root, string(demoRealm)))); err != nil {
		t.Fatal(err) // each realm slows down every restore
	}
	if err := m.jobs.Enqueue(t.Context(), job.Job{ID: failingJob, Kind: outbound.LogoutJobKind, Realm: realm.Root}); err != nil {
		t.Fatal(err)
	}
	if err := m.sweepOrphansOnce(t.Context()); err != nil { // or else it would write during an experiment
		t.Fatal(err)
	}
	m.settle(t)
	return m
}

// smallDemo returns the demo's settings with only the journey Login, so that backups are small.
func smallDemo() []realm.DocumentWrite {
	writes := slices.DeleteFunc(slices.Clone(must(sharedDemoDocuments())), func(w realm.DocumentWrite) bool {
		return w.Kind == realm.KindTree || w.Kind == realm.KindNode || w.Kind == realm.KindScript || w.Kind == realm.KindEmailTemplate
	})
	for _, j := range must(builtin.LoadAllJourneys()).Journeys {
		if j.Tree.Name != "Login" {
			continue
		}
		for _, d := range must(j.Documents(realm.Root, nodes.Builtin())) {
			writes = append(writes, realm.DocumentWrite{Document: d})
		}
	}
	return writes
}

// runEmpty runs a new daemon on an empty data directory. Whatever host the test's URLs name, they reach it.
func (m *simulatedMember) runEmpty(t *testing.T, c Config) {
	t.Helper()
	network := simnet.New(1, simnet.Options{})
	c.Net = simulatedNet{network.Host("server")}
	c.Data = t.TempDir()
	d := must(New(t.Context(), c))
	*d.scripts = *workers.New(workers.Config{Command: newUnwatchedWorker, CPUTimeLimit: time.Minute, MaxWorkers: 1, MaxQueued: 8})
	addr := d.Addr().String()
	ctx, cancel := context.WithCancel(context.WithoutCancel(t.Context()))
	ended := make(chan error, 1)
	if err := d.WaitReady(ctx); err != nil {
		t.Error(err)
	}
	go func() { ended <- d.Run(ctx) }()
	m.Daemon = d
	m.restores = 0
	m.stop = func() error { cancel(); return errors.Join(<-ended, os.RemoveAll(c.Data)) }
	m.transport = &http.Transport{DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return network.Host("client").Dial(ctx, addr)
	}}
}

func (m *simulatedMember) shutDown(t *testing.T) {
	t.Helper()
	if err := m.stop(); err != nil {
		t.Error(err)
	}
}

// newUnwatchedWorker returns a script worker whose error output no goroutine reads, because a goroutine
// that waits for a pipe stops virtual time.
func newUnwatchedWorker() (*exec.Cmd, error) {
	cmd, err := workers.NewCommand()
	if err == nil {
		cmd.Stderr = os.Stderr
	}
	return cmd, err
}

func (m *simulatedMember) intercept(at moment) error {
	if interceptor := m.interceptor.Load(); interceptor != nil {
		return (*interceptor)(at)
	}
	return nil
}

// settle waits until abandoned requests have returned and all jobs are done. Emails may exceed their rate
// limit, which a restore does not reset, and webhooks have no server.
func (m *simulatedMember) settle(t *testing.T) {
	t.Helper()
	for deadline := time.Now().Add(time.Minute); ; {
		time.Sleep(200 * time.Millisecond)
		synctest.Wait()
		jobs, err := m.jobs.List(t.Context(), func(j job.Job) bool {
			return j.State == job.Pending || j.Kind != outbound.LogoutJobKind && !strings.Contains(j.Error, "emails per hour")
		})
		if err == nil && len(jobs) == 0 {
			return
		}
		if time.Now().After(deadline) {
			t.Fatalf("jobs are not done after a minute: %+v, error %v", jobs, err)
		}
	}
}

// restore puts the store back into the state s.
func (m *simulatedMember) restore(t *testing.T, s storeState) {
	t.Helper()
	const maxRestores = 25 // the database retains what a restore replaces, which slows down every scan
	if m.restores++; m.restores > maxRestores && !m.keepsID {
		m.shutDown(t)
		m.runEmpty(t, m.config)
	}
	if err := m.store.Restore(t.Context(), bytes.NewReader(s.backup), nil); err != nil {
		t.Fatal(err)
	}
	synctest.Wait()
}

// trimHistory deletes a long change history, to keep backups small. It returns the state that replaces s.
func (m *simulatedMember) trimHistory(t *testing.T, s storeState) storeState {
	t.Helper()
	var deletions []realm.DocumentWrite
	for _, d := range s.documents {
		if d.Kind == realm.KindChange && d.Realm == realm.Root {
			deletions = append(deletions, realm.DocumentWrite{Document: d, Delete: true})
		}
	}
	if len(deletions) < 5 {
		return s
	}
	must(m.store.WriteDocuments(t.Context(), deletions))
	return readState(t, m)
}

// holdIfClientSide makes a new client-side session a part of the state, and reports whether it did.
func (m *simulatedMember) holdIfClientSide(held session.TokenID) bool {
	if _, isClientSide := held.ClientSideJWT(); !isClientSide || slices.Contains(m.clientSideTokens, held) {
		return false
	}
	m.clientSideTokens = append(m.clientSideTokens, held)
	return true
}
