package state_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"go.uber.org/goleak"

	"sojourn/cts/internal/disk"
	"sojourn/cts/internal/state"
	"sojourn/cts/record"
	"sojourn/cts/session"
	"sojourn/internal/realm"
	"sojourn/internal/testenv"
	"sojourn/internal/users/identity"
)

func TestMain(m *testing.M) {
	testenv.UseTmpfs()
	goleak.VerifyTestMain(m)
}

var start = time.Date(2026, 11, 21, 12, 0, 0, 0, time.UTC)

// member is a state machine and its checkpoints, in one directory.
type member struct {
	*state.Machine
	checkpoints *state.Checkpoints
	failure     error
	effects     int
	admits      int // which call of WaitForSpace reports that the store is closing; 0 for none
}

func open(t testing.TB, dir string) (*member, error) {
	t.Helper()
	log := slog.New(slog.NewTextHandler(t.Output(), nil))
	points, err := state.OpenCheckpoints(dir, bytes.Repeat([]byte{7}, 32))
	if err != nil {
		return nil, err
	}
	half, err := points.RemoveStaleSpools()
	if err == nil && half {
		err = os.RemoveAll(filepath.Join(dir, "state"))
	}
	if err != nil {
		return nil, err
	}
	m := &member{checkpoints: points}
	m.Machine, err = state.OpenMachine(state.MachineOptions{
		Dir: filepath.Join(dir, "state"), Log: log, Checkpoints: points,
		WaitForSpace: func() bool {
			m.admits--
			return m.admits != 0
		},
		Observe:   func(e []record.Effect) { m.effects += len(e) },
		OnFailure: func(err error) { m.failure = err },

		OnInstall: func(bool) {},
	})
	if err == nil && half {
		err = m.ResumeInstall()
	}
	if err != nil {
		return nil, err
	}
	t.Cleanup(func() {
		if err := m.Close(); err != nil {
			t.Error(err)
		}
	})
	return m, nil
}

func mustOpen(t testing.TB, dir string, trust bool) *member {
	t.Helper()
	m, err := open(t, dir)
	if err == nil {
		err = m.Recover(trust)
	}
	if err != nil {
		t.Fatal(err)
	}
	return m
}

func (m *member) checkpoint(t testing.TB, index uint64) {
	t.Helper()
	snapshot, err := m.Snapshot()
	if err != nil {
		t.Fatal(err)
	}
	sink, err := m.checkpoints.Create(1, index, 1, raft.Configuration{}, 1, nil)
	if err != nil {
		t.Fatal(err)
	}
	if err := snapshot.Persist(sink); err != nil {
		t.Fatal(err)
	}
	if err := sink.Close(); err != nil {
		t.Fatal(err)
	}
	snapshot.Release()
}

// content returns all keys and values, and verifies the key count and checksum.
func (m *member) content(t testing.TB) map[string]string {
	t.Helper()
	all := map[string]string{}
	var got record.Totals
	err := m.View(func(v state.View) error {
		meta, err := v.Meta()
		if err != nil {
			return err
		}
		err = v.Scan(nil, nil, func(key, value []byte) (bool, error) {
			if !record.IsMetadataKey(key) {
				state.AddToTotals(&got, key, value)
			}
			all[string(key)] = string(value)
			return true, nil
		})
		if err == nil && got != meta.Totals {
			err = fmt.Errorf("check failed: %+v, want %v", got, meta)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return all
}

func entry(t testing.TB, index uint64, commands ...record.Command) *raft.Log {
	t.Helper()
	e := record.Entry{Term: 1}
	for _, c := range commands {
		data, err := record.AppendCommand(nil, c)
		if err != nil {
			t.Fatal(err)
		}
		e.Commands = append(e.Commands, data)
	}
	return &raft.Log{Index: index, Term: 1, Type: raft.LogCommand, Data: record.AppendEntry(nil, e)}
}

// randomLog returns a random log in which later entries undo and redo earlier ones.
func randomLog(t testing.TB, seed uint64, n int) []*raft.Log {
	t.Helper()
	r := rand.New(rand.NewPCG(seed, 0)) //nolint:gosec // test randomness
	logs := make([]*raft.Log, n)
	for i := range logs {
		id := session.ID{byte(r.IntN(40)), 1}
		at := start.Add(time.Duration(i) * time.Second)
		var c record.Command
		switch r.IntN(10) {
		case 0, 1, 2, 3:
			c = record.PutSession{Session: session.Session{
				ID: id, Journey: [16]byte{byte(r.IntN(250)), id[0]}, Created: at, LastAccess: at,
				Policy:     session.Policy{MaxSession: time.Hour, MaxIdle: time.Minute},
				Principal:  session.Principal{Realm: "/", Username: fmt.Sprint(id[0] % 5)},
				Properties: map[string]string{"p": strings.Repeat("x", r.IntN(3000))},
			}}
		case 4, 5:
			c = record.DeleteSessions{IDs: []session.ID{id}, At: at}
		case 6:
			c = record.Touch{Accesses: []record.Access{{ID: id, At: at}}}
		case 7:
			c = record.PutIdentity{Identity: identity.Identity{
				Realm: "/", Name: fmt.Sprint(r.IntN(9)), LoginCount: i, Attributes: map[string][]string{"mail": {fmt.Sprint(r.IntN(5))}},
			}}
		case 8:
			c = record.DeleteIdentity{Realm: "/", Name: fmt.Sprint(r.IntN(9))}
		default:
			c = record.PutDocument{Document: realm.Document{
				Kind: realm.KindTree, Realm: "/", ID: fmt.Sprint(r.IntN(9)), Rev: fmt.Sprint(i), Body: json.RawMessage(`{}`),
			}}
		}
		logs[i] = entry(t, uint64(i+1), c)
	}
	return logs
}

// apply applies log entries in batches of random sizes.
func (m *member) apply(t testing.TB, r *rand.Rand, logs []*raft.Log) {
	t.Helper()
	for len(logs) > 0 {
		n := min(len(logs), 1+r.IntN(20))
		m.ApplyBatch(logs[:n])
		logs = logs[n:]
	}
	if m.failure != nil {
		t.Fatal(m.failure)
	}
}

// After a restart, every entry is applied exactly once.
func TestRestart(t *testing.T) {
	for name, trust := range map[string]bool{"clean": true, "from the checkpoint": false} {
		t.Run(name, func(t *testing.T) {
			r := rand.New(rand.NewPCG(7, 7)) //nolint:gosec // test randomness
			logs := randomLog(t, 7, 300)
			dir := t.TempDir()
			m := mustOpen(t, dir, false)
			m.apply(t, r, logs[:100])
			m.checkpoint(t, 100)
			m.apply(t, r, logs[100:])
			want := m.content(t)
			if err := m.Close(); err != nil {
				t.Fatal(err)
			}
			m = mustOpen(t, dir, trust)
			if _, err := m.Snapshot(); trust && err == nil {
				t.Error("Snapshot succeeded before raft had caught up with the store")
			}
			m.apply(t, r, logs[100:])
			if trust && m.effects > 0 {
				t.Errorf("entries that were already applied caused %d effects again", m.effects)
			}
			if got := m.content(t); !maps.Equal(got, want) {
				t.Error("the store differs from the one before the restart")
			}
			m.checkpoint(t, 300)
		})
	}
}

func TestStaleTermChangesNothing(t *testing.T) {
	m := mustOpen(t, t.TempDir(), false)
	l := entry(t, 1, record.PutIdentity{Identity: identity.Identity{Realm: "/", Name: "demo"}})
	l.Term = 2
	results, ok := m.Apply(l).(state.Results)
	if !ok || !errors.Is(results.Each[0].Err, record.ErrStaleTerm) || m.Meta().Totals.Count != 0 || m.Applied() != 1 {
		t.Errorf("got results %+v and metadata %v, want ErrStaleTerm and an empty store at index 1", results, m.Meta())
	}
}

// An unknown command stops the member. It must not be skipped, and no later entry may be applied.
func TestUnknownCommandStops(t *testing.T) {
	m := mustOpen(t, t.TempDir(), false)
	bad := &raft.Log{Index: 2, Term: 1, Type: raft.LogCommand, Data: record.AppendEntry(nil, record.Entry{Term: 1, Commands: [][]byte{{200, 1}}})}
	put := record.PutIdentity{Identity: identity.Identity{Realm: "/", Name: "demo"}}
	m.ApplyBatch([]*raft.Log{entry(t, 1, record.Noop{}), bad, entry(t, 3, put)})
	m.Apply(entry(t, 4, put))
	var version *record.VersionError
	if !errors.As(m.failure, &version) || m.Err() == nil || m.Applied() != 0 || m.Meta().Totals.Count != 0 {
		t.Errorf("got failure %v and metadata %v, want a VersionError and nothing applied", m.failure, m.Meta())
	}
	if _, err := m.Snapshot(); err == nil {
		t.Error("Snapshot succeeded on a failed member")
	}
}

// Installing a snapshot replaces all of a member's data with the data of the source.
func TestInstall(t *testing.T) {
	r := rand.New(rand.NewPCG(3, 3)) //nolint:gosec // test randomness
	from := mustOpen(t, t.TempDir(), false)
	logs := randomLog(t, 3, 400)
	servers := raft.Configuration{Servers: []raft.Server{{ID: "a", Address: "b"}}}
	from.apply(t, r, []*raft.Log{
		{Index: 1, Term: 1, Type: raft.LogConfiguration, Data: raft.EncodeConfiguration(servers)},
		entry(t, 2, record.SetClusterID{ID: [16]byte{1}}),
	})
	from.apply(t, r, logs[2:])
	from.checkpoint(t, 400)
	meta, source, err := from.checkpoints.Open("")
	if err != nil {
		t.Fatal(err)
	}
	if meta.Index != 400 || meta.ConfigurationIndex != 1 || len(meta.Configuration.Servers) != 1 {
		t.Fatalf("the snapshot's metadata is %+v, want index 400 and the configuration of entry 1", meta)
	}
	toDir := t.TempDir()
	to := mustOpen(t, toDir, false)
	to.apply(t, r, randomLog(t, 4, 50))
	sink, err := to.checkpoints.Create(1, meta.Index, meta.Term, meta.Configuration, meta.ConfigurationIndex, nil)
	if err != nil {
		t.Fatal(err)
	}
	if n, err := io.Copy(sink, source); err != nil || n != meta.Size {
		t.Fatalf("copied %d of %d, %v", n, meta.Size, err)
	}
	if err := errors.Join(source.Close(), sink.Close(), sink.Close()); err != nil {
		t.Fatal(err)
	}
	got, received, err := to.checkpoints.Open(sink.ID())
	if err != nil || got.Index != 400 {
		t.Fatal(got, err)
	}
	spool, err := os.ReadFile(filepath.Join(toDir, "snapshot-"+sink.ID()))
	if err != nil {
		t.Fatal(err)
	}
	if bytes.Contains(spool, []byte("sojourn")) {
		t.Error("the spooled snapshot is not encrypted")
	}
	if err := to.Restore(received); err != nil {
		t.Fatal(err)
	}
	if err := received.Close(); err != nil {
		t.Fatal(err)
	}
	want := from.content(t)
	if got := to.content(t); !maps.Equal(got, want) || to.Applied() != 400 {
		t.Errorf("installed %d keys at %d, want %d", len(got), to.Applied(), len(want))
	}
	if err := to.Close(); err != nil {
		t.Fatal(err)
	}
	resumed(t, toDir, spool, sink.ID(), want)
	to = mustOpen(t, toDir, true)
	more := entry(t, 401, record.PutIdentity{Identity: identity.Identity{Realm: "/", Name: "later"}})
	to.Apply(more)
	if err := to.Close(); err != nil {
		t.Fatal(err)
	}
	for _, trust := range []bool{true, false} {
		again := mustOpen(t, toDir, trust)
		again.apply(t, r, []*raft.Log{more})
		if got := again.content(t); len(got) != len(want)+1 {
			t.Errorf("after restart: %d keys, want %d", len(got), len(want)+1)
		}
		if err := again.Close(); err != nil {
			t.Fatal(err)
		}
	}
}

// resumed checks that an interrupted snapshot installation is repeated. It copies the directory, and adds the files
// that a kill during the installation leaves.
func resumed(t *testing.T, from string, spool []byte, id string, want map[string]string) {
	t.Helper()
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS(from)); err != nil {
		t.Fatal(err)
	}
	for name, content := range map[string][]byte{"snapshot-" + id: spool, "snapshot-other": nil, "INSTALLING": []byte(id)} {
		if err := os.WriteFile(filepath.Join(dir, name), content, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	m, err := open(t, dir)
	if err != nil {
		t.Fatal(err)
	}
	if got := m.content(t); !maps.Equal(got, want) || m.Applied() != 400 || !m.checkpoints.Last().Installed {
		t.Errorf("resumed %d keys at %d, want %d", len(got), m.Applied(), len(want))
	}
	if err := m.Close(); err != nil {
		t.Fatal(err)
	}
	for _, pattern := range []string{"snapshot-*", "INSTALLING"} {
		if left, err := filepath.Glob(filepath.Join(dir, pattern)); err != nil || len(left) > 0 {
			t.Errorf("temporary files were left behind: %v, %v", left, err)
		}
	}
}

func TestInterruptedInstallIsRefused(t *testing.T) {
	dir := t.TempDir()
	m := mustOpen(t, dir, false)
	var half bytes.Buffer
	w, err := state.NewStreamWriter(&half, state.StreamHeader{Index: 9, Term: 1}, nil)
	if err == nil {
		err = w.Close(record.Totals{Count: 5})
	}
	if err != nil {
		t.Fatal(err)
	}
	if err := m.Restore(io.NopCloser(&half)); err == nil || m.failure == nil {
		t.Fatalf("Restore of an incomplete snapshot = %v with failure %v, want both to be errors", err, m.failure)
	}
	if err := m.Close(); err != nil {
		t.Fatal(err)
	}
	var damaged *disk.DamagedError
	if _, err := open(t, dir); !errors.As(err, &damaged) {
		t.Errorf("open after the failed installation = %v, want a DamagedError", err)
	}
}

// A Wipe that needs several transactions deletes everything before it and nothing after it, even within the same
// batch and the same entry.
func TestWipe(t *testing.T) {
	testenv.SkipUnlessSlow(t, "writes many megabytes")
	m := mustOpen(t, t.TempDir(), false)
	put := func(name string) record.Command {
		return record.PutIdentity{Identity: identity.Identity{Realm: "/", Name: name}}
	}
	name := func(i int) string { return fmt.Sprintf("%s%d", strings.Repeat("x", 100), i) }
	var logs []*raft.Log
	for i := range 20_000 {
		logs = append(logs, entry(t, uint64(i+1), put(name(i))))
	}
	r := rand.New(rand.NewPCG(1, 1)) //nolint:gosec // test randomness
	m.apply(t, r, logs)
	m.ApplyBatch([]*raft.Log{
		entry(t, 20_001, put("before")),
		entry(t, 20_002, put("with"), record.Wipe{RestoreID: [16]byte{1}}, put(name(1)), put(name(19_999))),
		entry(t, 20_003, put("after"), put(name(1))),
	})
	if m.failure != nil {
		t.Fatal(m.failure)
	}
	count := 0
	for key := range m.content(t) {
		if !record.IsMetadataKey([]byte(key)) {
			count++
		}
	}
	if count != 3 || m.Applied() != 20_003 {
		t.Errorf("got %d keys at index %d, want 3 at 20003", count, m.Applied())
	}
}
