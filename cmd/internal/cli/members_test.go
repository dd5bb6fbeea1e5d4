package cli

import (
	"context"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"sojourn/cmd/internal/cli/command"
	"sojourn/cmd/internal/secret"
	"sojourn/http/api"
	"sojourn/http/api/admin"
	"sojourn/http/wire"
	"sojourn/internal/realm"
	"sojourn/internal/unavailable"
)

// fakeCluster is a fake member list with four entries: a leader, a dead voter, the same host with a new disk, and a
// member whose name is a terminal escape sequence.
type fakeCluster struct {
	mu   sync.Mutex
	all  []wire.ClusterMember
	fail error
}

func newFakeCluster() *fakeCluster {
	lease, over, lag := 700*time.Millisecond, time.Duration(0), uint64(12)
	waiting, outstanding := int64(70), int64(4)
	seen := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	return &fakeCluster{all: []wire.ClusterMember{
		{
			ID: "aaaaaaaa00000001", Process: "11", Name: "one", Address: "10.0.0.1:7946", HTTP: "10.0.0.1:8080", Voter: true, Leader: true, Self: true,
			State: wire.MemberAlive, Lease: wire.Seconds(lease), Lag: new(uint64), LastSeen: &seen, Sees: []string{"one", "two"}, Protocol: 1, Version: "v0.0.0-20260301120000-0123456789ab", Median: wire.Seconds(38 * time.Millisecond), Flush: wire.Seconds(2 * time.Millisecond),
		},
		{ID: "bbbbbbbb00000002", Name: "two", Address: "10.0.0.2:7946", Voter: true, State: wire.MemberDead, Sees: []string{}},
		{
			ID: "bbbbbbbb11000003", Process: "33", Name: "two", Address: "10.0.0.2:7946", HTTP: "10.0.0.2:8080",
			State: wire.MemberAlive, Lease: wire.Seconds(over), Lag: &lag, Waiting: &waiting, Outstanding: &outstanding, LastSeen: &seen, Sees: []string{"one", "two"}, Protocol: 1, Version: "0.1.0",
		},
		{ID: "cccccccc00000004", Name: "\x1b[2J", State: wire.MemberUnknown, Sees: []string{}},
	}}
}

func (c *fakeCluster) Members(context.Context) ([]wire.ClusterMember, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.all), c.fail
}

func (c *fakeCluster) Remove(_ context.Context, id string) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	i := slices.IndexFunc(c.all, func(m wire.ClusterMember) bool { return m.ID == id })
	if c.all[i].Leader {
		return &api.ConflictError{Reason: "0 of 1 voters would be alive"}
	}
	c.all = slices.Delete(c.all, i, i+1)
	return c.fail
}

func (c *fakeCluster) Promote(_ context.Context, id string) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	i := slices.IndexFunc(c.all, func(m wire.ClusterMember) bool { return m.ID == id })
	c.all[i].Voter = true
	return c.fail
}

// startCluster implements "cluster [no-leader]". It serves the API for four fake members until the script ends,
// and sets SOJOURN_SERVER and SOJOURN_SECRET_FILE so that commands use it.
func startCluster(ts *testscript.TestScript, args []string) {
	file := ts.MkAbs("cluster-secret")
	if _, err := os.Stat(file); err != nil {
		ts.Check(command.CreateSecretFile(file))
	}
	text, err := os.ReadFile(file)
	ts.Check(err)
	master, err := secret.Parse(text)
	ts.Check(err)
	members := newFakeCluster()
	if len(args) > 0 {
		members.fail = &unavailable.Error{Reason: args[0]}
	}
	h, err := api.New(api.Config{
		Path:     "/am",
		Sessions: struct{ api.Sessions }{}, Realms: struct{ api.Realms }{},
		OperatorToken:   api.OperatorToken(master.OperatorToken().Reveal()),
		ProcessSettings: realm.DefaultDeployment(),
		TransactionID:   func(context.Context) string { return "" },
		ClientIP:        func(r *http.Request) string { return r.RemoteAddr },
		Log:             slog.New(slog.DiscardHandler),
	}, admin.Cluster{Members: members})
	ts.Check(err)
	s := httptest.NewServer(h)
	ts.Defer(s.Close)
	ts.Setenv("SOJOURN_SERVER", s.URL+"/am")
	ts.Setenv("SOJOURN_SECRET_FILE", file)
}

// findMember returns an error unless the text identifies exactly one member, so that a command never removes the
// wrong one.
func TestFindMember(t *testing.T) {
	all := []wire.ClusterMember{
		{ID: "aa11", Name: "one"}, {ID: "aa22", Name: "two"}, {ID: "bb", Name: "two"}, {ID: "bb33", Name: "aa1"}, {ID: "cc", Name: ""},
	}
	for text, want := range map[string]string{
		"aa11": "aa11", "aa2": "aa22", "one": "aa11", "bb": "bb", "bb3": "bb33", "c": "cc",
		"a": "", "two": "", "aa1": "", "b": "", "zz": "", "aa111": "", "ONE": "",
	} {
		m, err := findMember(all, text)
		if m.ID != want || (err == nil) != (want != "") {
			t.Errorf("%q selects %q, %v; want %q", text, m.ID, err, want)
		}
	}
}
