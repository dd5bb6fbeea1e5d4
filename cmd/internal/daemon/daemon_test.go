package daemon

import (
	"context"
	"crypto/rand"
	"errors"
	"flag"
	"io"
	"log/slog"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"go.uber.org/goleak"

	"sojourn/actors/script/workers"
	"sojourn/cmd/internal/config"
	"sojourn/cmd/internal/secret"
	"sojourn/internal/testenv"
)

func TestMain(m *testing.M) {
	if slices.Equal(os.Args[1:], []string{workers.Subcommand}) { // members in tests also start script workers
		os.Exit(workers.Main())
	}
	testenv.UseTmpfs()
	testenv.CollectGarbageRarely()
	flag.Parse()
	if err := flag.Set("test.parallel", "4"); err != nil { // parallel tests mostly wait, so this need not depend on the CPU count
		panic(err)
	}
	// memberlist shuts down without waiting for a probe in progress.
	goleak.VerifyTestMain(m, goleak.IgnoreTopFunction("github.com/hashicorp/memberlist.(*Memberlist).probeNode"))
}

// member is a running member with the demo users and journeys.
type member struct {
	*Daemon
	demo Demo
	base string
	// stop shuts the member down and returns the result of Run.
	stop func() error
}

func testConfig(t testing.TB, change func(*config.Config)) Config {
	t.Helper()
	c := config.Default()
	c.Data, c.HTTP.Addr, c.Limits.MinFreeDisk = t.TempDir(), "127.0.0.1:0", 16<<20
	if change != nil {
		change(&c)
	}
	text, err := secret.Generate(rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	master, err := secret.Parse([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return Config{Config: c, Secret: master, Log: slog.New(slog.NewTextHandler(t.Output(), nil))}
}

// sharedDemoDocuments decodes the demo journeys once, because that costs more than starting a member.
var sharedDemoDocuments = sync.OnceValues(demoDocuments)

// start starts a member and runs it with the given function, or with Run if run is nil.
func start(t testing.TB, c Config, run func(*Daemon, context.Context) error) *member {
	t.Helper()
	documents, err := sharedDemoDocuments()
	if err != nil {
		t.Fatal(err)
	}
	d, err := New(t.Context(), c)
	if err != nil {
		t.Fatal(err)
	}
	if err := d.WaitReady(t.Context()); err != nil {
		t.Fatal(errors.Join(err, d.Close()))
	}
	demo, err := d.seed(t.Context(), documents)
	if err != nil {
		t.Fatal(errors.Join(err, d.Close()))
	}
	m := &member{Daemon: d, demo: demo, base: "http://" + d.Addr().String() + c.HTTP.Path}
	if run == nil {
		run = (*Daemon).Run
	}
	ctx, cancel := context.WithCancel(context.WithoutCancel(t.Context()))
	ended := make(chan error, 1)
	go func() { ended <- run(d, ctx) }()
	stopped := false
	m.stop = func() error {
		cancel()
		stopped = true
		return <-ended
	}
	t.Cleanup(func() {
		if stopped {
			return
		}
		if err := m.stop(); err != nil {
			t.Error(err)
		}
	})
	return m
}

// request sends one request on a new connection, and returns the status and the body.
func (m *member) request(t testing.TB, method, path string, body io.Reader, headers ...string) (int, string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	r, err := http.NewRequestWithContext(ctx, method, m.base+path, body)
	if err != nil {
		t.Fatal(err)
	}
	r.Close = true
	r.Header.Set("Content-Type", "application/json")
	for i := 0; i < len(headers); i += 2 {
		r.Header.Set(headers[i], headers[i+1])
	}
	answer, err := http.DefaultClient.Do(r)
	if err != nil {
		t.Error(err)
		return 0, ""
	}
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	if err != nil {
		t.Error(err)
	}
	return answer.StatusCode, string(text)
}

func (m *member) login(t testing.TB, password string) (int, string) {
	t.Helper()
	return m.request(t, http.MethodPost, "/json/authenticate", nil, "X-OpenAM-Username", m.demo.User, "X-OpenAM-Password", password)
}

// operatorHeader returns the name and value of the header that carries the operator token.
func (m *member) operatorHeader() []string {
	return []string{"Authorization", "Bearer " + m.config.Secret.OperatorToken().Reveal()}
}

func TestRunShutsDownGracefully(t *testing.T) {
	t.Parallel()
	c := testConfig(t, nil)
	m := start(t, c, nil)
	if status, text := m.login(t, m.demo.Password); status != http.StatusOK || !strings.Contains(text, "tokenId") {
		t.Fatalf("login: %d %s", status, text)
	}
	if err := m.stop(); err != nil {
		t.Fatal(err)
	}
	again, err := New(t.Context(), c) // the data directory is no longer locked
	if err != nil {
		t.Fatal(err)
	}
	if err := again.Close(); err != nil {
		t.Fatal(err)
	}
}

// failing is a fake store that fails once its channel is closed.
type failing struct{ failed chan struct{} }

var errFailing = errors.New("the log cannot be applied: bad entry")

func (f failing) Failed() <-chan struct{} { return f.failed }
func (f failing) Ready() error            { return f.Failure() }

func (f failing) CheckDiskSpace() error { return nil }
func (f failing) Failure() error {
	select {
	case <-f.failed:
		return errFailing
	default:
		return nil
	}
}

// If the store fails, the member shuts down gracefully and Run returns the error.
func TestStoreFailureShutsDownMember(t *testing.T) {
	t.Parallel()
	c := testConfig(t, nil)
	store := failing{make(chan struct{})}
	ended := make(chan error, 1)
	m := start(t, c, func(d *Daemon, ctx context.Context) error {
		err := d.run(ctx, store)
		ended <- err
		return err
	})
	if status, _ := m.request(t, http.MethodGet, "/json/health/live", nil); status != http.StatusOK {
		t.Fatalf("before: %d", status)
	}
	close(store.failed)
	select {
	case err := <-ended:
		if !errors.Is(err, errFailing) {
			t.Errorf("Run = %v", err)
		}
	case <-time.After(20 * time.Second):
		t.Fatal("the member is still running after its store failed")
	}
	_ = m.stop()
	again, err := New(t.Context(), c)
	if err != nil {
		t.Fatal(err)
	}
	if err := again.Close(); err != nil {
		t.Fatal(err)
	}
}

// fullStore is a fake store that is ready but has no free disk space.
type fullStore struct{ failing }

func (fullStore) CheckDiskSpace() error { return errFailing }

func TestHealth(t *testing.T) {
	store := failing{make(chan struct{})}
	var leaving atomic.Bool
	h := healthChecker{store, &leaving}
	if h.Live() != nil || h.Ready() != nil {
		t.Error("with a healthy store, the member must be live and ready")
	}
	if full := (healthChecker{fullStore{store}, &leaving}); full.Live() != nil || full.Ready() == nil || full.ReadyForReads() != nil {
		t.Error("with a full disk, the member must be live and ready only for reads")
	}
	leaving.Store(true)
	if h.Live() != nil || h.Ready() == nil {
		t.Error("a member that is shutting down must be live but not ready")
	}
	leaving.Store(false)
	close(store.failed)
	if h.Live() == nil || h.Ready() == nil {
		t.Error("with a failed store, the member must be neither live nor ready")
	}
}
