package ldap

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"sojourn/internal/testenv"
	"sojourn/internal/users/identity"
)

// listed is an operator's allowlist of the LDAP servers that journeys may use. A "~" prefix marks a server that is
// allowed only through a pattern.
type listed []string

func (l listed) AllowsHost(host, port string) bool {
	return l.ListsHostByName(host, port) || slices.Contains(l, "~"+net.JoinHostPort(host, port))
}

func (l listed) ListsHostByName(host, port string) bool {
	return slices.Contains(l, net.JoinHostPort(host, port))
}

func (listed) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	return new(net.Dialer).DialContext(ctx, network, address)
}

// toDirectory returns the server's settings as a journey's node specifies them.
func (s *slapd) toDirectory() identity.Directory {
	return identity.Directory{
		Servers: "ldap://" + s.plain, BindDN: "cn=service,dc=example,dc=com", BindPassword: "service secret",
		BaseDN: "ou=people,dc=example,dc=com", NameAttribute: "uid", LoginAttributes: "uid mail",
	}
}

func TestDirectories(t *testing.T) {
	s := startSlapd(t)
	all := NewDirectories(DirectoriesConfig{Allowlist: listed{s.plain, "~" + s.tls}, TLS: &tls.Config{RootCAs: s.roots, MinVersion: tls.VersionTLS12}})
	t.Cleanup(all.Close)
	login := func(to identity.Directory, name string) (verdict identity.Verdict, err error) {
		err = all.WithRepository(to, func(users identity.DirectoryRepository) error {
			var err error
			verdict, _, err = users.Authenticate(t.Context(), "/alpha", name, testPassword, identity.Guess{})
			return err
		})
		return verdict, err
	}
	for name, tc := range map[string]struct {
		edit func(*identity.Directory)
		user string
		want identity.Verdict
		err  string // the expected error if the settings are rejected
	}{
		"in clear":            {func(*identity.Directory) {}, "demo@example.com", identity.Match, ""},
		"StartTLS":            {func(d *identity.Directory) { d.StartTLS = true }, "demo", identity.Match, ""},
		"LDAPS":               {func(d *identity.Directory) { d.Servers = "ldaps://" + s.tls }, "demo", identity.Match, ""},
		"must change":         {func(*identity.Directory) {}, "reset", identity.Expired, ""},
		"filtered away":       {func(d *identity.Directory) { d.Filter = "(sn=Carter)" }, "demo", identity.Unknown, ""},
		"another level":       {func(d *identity.Directory) { d.BaseDN, d.Scope = "dc=example,dc=com", identity.OneLevel }, "demo", identity.Unknown, ""},
		"the level":           {func(d *identity.Directory) { d.Scope = identity.OneLevel }, "demo", identity.Match, ""},
		"one entry":           {func(d *identity.Directory) { d.BaseDN, d.Scope = "uid=demo,ou=people,dc=example,dc=com", identity.Base }, "demo", identity.Match, ""},
		"a pattern, in clear": {func(d *identity.Directory) { d.Servers = "ldap://" + s.tls }, "demo", 0, "add its exact host name"},
		"not listed":          {func(d *identity.Directory) { d.Servers += " ldap://127.0.0.1:1" }, "demo", 0, "127.0.0.1:1 is not allowed: add it to scripts.hosts"},
		"no password":         {func(d *identity.Directory) { d.BindPassword = "" }, "demo", 0, "the password of cn=service,dc=example,dc=com is missing"},
		"no DN":               {func(d *identity.Directory) { d.BaseDN = "people" }, "demo", 0, "not a distinguished name"},
	} {
		t.Run(name, func(t *testing.T) {
			to := s.toDirectory()
			tc.edit(&to)
			verdict, err := login(to, tc.user)
			fault, refused := errors.AsType[*identity.DirectoryError](err)
			switch {
			case tc.err == "" && (err != nil || verdict != tc.want):
				t.Errorf("verdict %d, %v; want %d", verdict, err, tc.want)
			case tc.err != "" && (!refused || !strings.Contains(fault.Message, tc.err)):
				t.Errorf("got %v, want %q", err, tc.err)
			}
		})
	}
	if len(all.open) != 7 {
		t.Errorf("%d repositories are open, want 7", len(all.open))
	}
}

// TestIdleDirectoryConnectionsAreClosed checks that the connections to an LDAP directory are closed when it is idle, and never while
// it is in use.
func TestIdleDirectoryConnectionsAreClosed(t *testing.T) {
	testenv.SkipUnlessSlow(t, "starts several servers")
	s := startSlapd(t)
	all := NewDirectories(DirectoriesConfig{Allowlist: listed{s.plain}})
	ask := func(to identity.Directory) error {
		return all.WithRepository(to, func(users identity.DirectoryRepository) error {
			_, err := users.Lookup(t.Context(), "/alpha", "demo")
			return err
		})
	}
	to := s.toDirectory()
	if err := ask(to); err != nil {
		t.Fatal(err)
	}
	first := all.open[to]
	all.closeIfIdle(to, first) // as the idle timer does after a minute
	if len(all.open) != 0 || idleConnections(first.servicePool) != 0 {
		t.Errorf("%d repositories are open with %d idle connections, want none", len(all.open), idleConnections(first.servicePool))
	}

	// A repository that is in use survives a late idle timer, while other repositories evict each other.
	err := all.WithRepository(to, func(users identity.DirectoryRepository) error {
		all.closeIfIdle(to, all.open[to])
		other := to
		for n := range 2 * maxDirectories {
			other.Timeout = time.Duration(n+1) * time.Second
			if err := ask(other); err != nil {
				return err
			}
		}
		_, err := users.Lookup(t.Context(), "/alpha", "demo")
		return err
	})
	if err != nil || len(all.open) > maxDirectories {
		t.Errorf("%d repositories are open, %v; want at most maxDirectories and no error", len(all.open), err)
	}

	// Concurrent callers share one repository.
	var asked sync.WaitGroup
	for range 50 {
		asked.Go(func() {
			if err := ask(to); err != nil {
				t.Error(err)
			}
		})
	}
	asked.Wait()
	if m := all.open[to].Metrics(); m.Busy != 0 || m.Opened > 2*maxConnections {
		t.Errorf("got the metrics %+v, want no busy connections and a bounded number opened", m)
	}
	all.Close()
	if err := ask(to); !errors.Is(err, identity.ErrUnavailable) {
		t.Errorf("after Close: got %v, want ErrUnavailable", err)
	}
}
