package daemon

import (
	"bytes"
	"context"
	"errors"
	"io"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"sojourn/cmd/internal/config"
	"sojourn/internal/realm"
	"sojourn/internal/testenv"
)

// founded runs a member until it is ready, passes it to look, stops it, and returns its log.
func founded(t *testing.T, c Config, look func(*Daemon)) (said string) {
	t.Helper()
	var log bytes.Buffer
	c.Log = slog.New(slog.NewTextHandler(io.MultiWriter(&log, t.Output()), nil))
	d, err := New(t.Context(), c)
	if err != nil {
		t.Fatal(err)
	}
	if err := d.WaitReady(t.Context()); err != nil {
		t.Fatal(errors.Join(err, d.Close()))
	}
	look(d)
	if err := stopMember(t, d); err != nil {
		t.Fatal(err)
	}
	return log.String()
}

// stopMember shuts a member down gracefully.
func stopMember(t *testing.T, d *Daemon) error {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	return d.Run(ctx)
}

func journeysOf(t *testing.T, d *Daemon) string {
	t.Helper()
	all, err := d.store.Documents(t.Context(), realm.KindTree, realm.Root)
	if err != nil {
		t.Error(err)
	}
	names := make([]string, len(all))
	for i := range all {
		names[i] = all[i].ID
	}
	return strings.Join(names, " ")
}

// A new server has a login journey and lockout settings, and logs how to add an administrator. A journey or
// setting that an operator deletes is not installed again.
func TestDefaultJourneyIsInstalledOnce(t *testing.T) {
	t.Parallel()
	c := testConfig(t, func(c *config.Config) { c.SecretFile = "it's secret" })
	want := func(want string) func(*Daemon) {
		return func(d *Daemon) {
			t.Helper()
			if got := journeysOf(t, d); got != want {
				t.Errorf("journeys %q, want %q", got, want)
			}
		}
	}
	taken, err := (&net.ListenConfig{}).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	failing := c
	failing.HTTP.Addr = taken.Addr().String()
	if d, err := New(t.Context(), failing); err == nil {
		t.Error("a second server started on a port that is in use", d.Close())
	}
	if err := taken.Close(); err != nil {
		t.Fatal(err)
	}
	said := founded(t, c, want("Login"))
	if !strings.Contains(said, "sojourn users add amadmin --admin --password-stdin --server http://127.0.0.1:") || !strings.Contains(said, `/it'\\''s secret'`) {
		t.Errorf("the log does not explain how to add an administrator:\n%s", said)
	}
	said = founded(t, c, func(d *Daemon) {
		want("Login")(d)
		for id, kind := range map[string]realm.DocumentKind{"Login": realm.KindTree, realm.DocumentAuthentication: realm.KindGlobal, realm.DocumentSojourn: realm.KindGlobal} {
			if _, err := d.store.DeleteDocument(t.Context(), kind, realm.Root, id, realm.Precondition{}); err != nil {
				t.Error(id, err)
			}
		}
	})
	if strings.Contains(said, "new cluster: installed") {
		t.Errorf("the installation was logged again after a restart:\n%s", said)
	}
	founded(t, c, func(d *Daemon) {
		want("")(d)
		if all, err := d.store.Documents(t.Context(), realm.KindGlobal, realm.Root); err != nil || len(all) > 0 {
			t.Errorf("settings that an operator deleted were installed again: %v, %v", all, err)
		}
	})
}

// A server that has a realms directory has only the journeys in that directory, and installs no default journey.
func TestNoDefaultJourneyWithRealmsDirectory(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "Other.json"), []byte(journeyFile("Other", "UsernameCollectorNode")), 0o600); err != nil {
		t.Fatal(err)
	}
	founded(t, testConfig(t, func(c *config.Config) { c.RealmsDir = dir }), func(d *Daemon) {
		if got := journeysOf(t, d); got != "Other" {
			t.Errorf("journeys %q", got)
		}
	})
}

// Members that bootstrap a cluster together install the login journey once, and only one of them logs it. A new
// member of an existing cluster does not install the journey.
func TestClusterInstallsDefaultJourneyOnce(t *testing.T) {
	testenv.SkipUnlessSlow(t, "starts three members on real sockets")
	t.Parallel()
	listed := make([]string, 3)
	for i := range listed {
		port, err := (&net.ListenConfig{}).Listen(t.Context(), "tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		listed[i] = port.Addr().String()
		if err := port.Close(); err != nil {
			t.Fatal(err)
		}
	}
	c := testConfig(t, func(c *config.Config) { c.Cluster.Join, c.Cluster.Expect = listed, 3 })
	var log bytes.Buffer
	c.Log = slog.New(slog.NewTextHandler(&log, nil)) // the handler serializes its writes
	members := make([]*Daemon, len(listed))
	together := func(do func(*Daemon) error) {
		t.Helper()
		errs := make([]error, len(members))
		var all sync.WaitGroup
		for i, d := range members {
			all.Go(func() { errs[i] = do(d) })
		}
		all.Wait()
		if err := errors.Join(errs...); err != nil {
			t.Error(err)
		}
	}
	folders := []string{t.TempDir(), t.TempDir(), t.TempDir()}
	begin := func(want string) {
		t.Helper()
		for i, addr := range listed {
			one := c
			one.Name, one.Data, one.Cluster.Addr = string(rune('a'+i)), folders[i], addr
			var err error
			if members[i], err = New(t.Context(), one); err != nil {
				t.Fatal(err)
			}
		}
		together(func(d *Daemon) error {
			err := d.WaitReady(t.Context())
			got := journeysOf(t, d)
			// A journey that another member has stored arrives a moment later.
			for until := time.Now().Add(10 * time.Second); got != want && time.Now().Before(until); got = journeysOf(t, d) {
				time.Sleep(time.Millisecond)
			}
			if got != want {
				t.Errorf("a ready member has the journeys %q, want %q", got, want)
			}
			return err
		})
	}
	begin("Login")
	if _, err := members[0].store.DeleteDocument(t.Context(), realm.KindTree, realm.Root, "Login", realm.Precondition{}); err != nil {
		t.Error(err)
	}
	together(func(d *Daemon) error { return stopMember(t, d) })
	folders[2] = t.TempDir() // replaces the member with an empty one that has the same configuration
	begin("")
	together(func(d *Daemon) error { return stopMember(t, d) })
	if count := strings.Count(log.String(), "new cluster: installed"); count != 1 {
		t.Errorf("%d members logged the installation of the journey, want 1:\n%s", count, log.String())
	}
}
