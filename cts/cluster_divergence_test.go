package cts

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"sojourn/cts/internal/divergence"
	"sojourn/cts/internal/state"
	"sojourn/cts/record"
	"sojourn/internal/realm"
	"sojourn/internal/testenv"
)

// copyDisk copies the data directory of a stopped member, replacing the target.
func (c *cluster) copyDisk(from, to string) {
	c.t.Helper()
	target := filepath.Join(c.dir, to)
	if err := errors.Join(os.RemoveAll(target), os.Mkdir(target, 0o700), state.CopyDataDir(c.t.Context(), filepath.Join(c.dir, from), target)); err != nil {
		c.t.Fatal(err)
	}
}

// serve starts the named members, elects a leader the given number of times, writes, and stops them.
func (c *cluster) serve(t *testing.T, names string, elections int, firstLogin, logins uint64) {
	t.Helper()
	for range elections {
		for _, name := range names {
			c.start(string(name))
		}
		_, leader := c.leader()
		for range logins {
			login(t, leader, firstLogin)
			firstLogin++
		}
		time.Sleep(time.Second)
		for _, name := range names {
			c.kill(string(name))
		}
	}
}

// wantOnlyDiverged checks that the named member stops, refuses to start again and keeps its data, and
// that the others serve.
func (c *cluster) wantOnlyDiverged(name string) {
	c.t.Helper()
	m := c.member(name)
	c.waitFor("the stop of "+name, func() bool { return m.Failure() != nil })
	if err := m.Failure(); !errors.Is(err, divergence.ErrDiverged) || m.Ready() == nil {
		c.t.Errorf("%s failed with %v, and its readiness is %v", name, err, m.Ready())
	}
	c.stop(name)
	if _, err := c.open(name, name); !errors.Is(err, divergence.ErrDiverged) {
		c.t.Errorf("restart: got %v, want %v", err, divergence.ErrDiverged)
	}
	if err := BackupDataDir(c.t.Context(), *m.config, c.dir, io.Discard); err != nil {
		c.t.Errorf("back up the diverged data: %v", err)
	}
	time.Sleep(5 * time.Second)
	for _, other := range c.names() {
		if err := c.member(other).Ready(); err != nil {
			c.t.Errorf("%s does not serve: %v", other, err)
		}
	}
}

// Two of three disks are restored from snapshots and serve. The third member then has another history.
func TestMemberStopsAfterOthersWereRestored(t *testing.T) {
	testenv.SkipUnlessSlow(t, "starts or fills several stores")
	for name, tc := range map[string]struct {
		lostElections, newElections int
		lostLogins, newLogins       uint64
		intactLeads                 bool
	}{
		"the others have later terms":      {lostElections: 1, newElections: 3, lostLogins: 5, newLogins: 5},
		"same term and a shorter log":      {lostElections: 1, lostLogins: 20, newLogins: 2},
		"same term and a longer log":       {lostElections: 1, lostLogins: 2, newLogins: 20},
		"the intact member wins the votes": {lostElections: 4, lostLogins: 5, newLogins: 2, intactLeads: true},
	} {
		t.Run(name, func(t *testing.T) {
			inCluster(t, 3, "abc", func(t *testing.T, c *cluster) {
				c.waitUntilFormed(3)
				for _, name := range c.names() {
					c.kill(name)
					c.copyDisk(name, name+".snapshot")
				}
				c.serve(t, "abc", tc.lostElections, 0, tc.lostLogins)
				c.copyDisk("b.snapshot", "b")
				c.copyDisk("c.snapshot", "c")
				c.serve(t, "bc", tc.newElections, 100, tc.newLogins)
				c.start("b")
				c.start("c")
				_, leader := c.leader()
				for i := range tc.newLogins {
					login(t, leader, 200+i)
				}
				time.Sleep(time.Second)
				intact := c.start("a")
				if tc.intactLeads {
					if err := intact.raft.StartElection(); err != nil {
						t.Fatal(err)
					}
					c.waitFor("the election of a", intact.raft.IsLeader)
				}
				c.wantOnlyDiverged("a")
			})
		})
	}
}

// misapply makes the named members apply the next log entry differently from the others, as a bug would.
func (c *cluster) misapply(t *testing.T, leader *member, names ...string) {
	t.Helper()
	login(t, leader, 1)
	time.Sleep(time.Second)
	synctest.Wait()
	term := leader.raft.CurrentTerm()
	entry := func(cmd record.Command) []byte {
		encoded, err := record.AppendCommand(nil, cmd)
		if err != nil {
			c.t.Fatal(err)
		}
		return record.AppendEntry(nil, record.Entry{Term: term, Commands: [][]byte{encoded}})
	}
	index := leader.raft.LastIndex() + 1
	for _, name := range names {
		wrong := record.PutDocument{Document: realm.Document{Kind: realm.KindScript, Realm: realm.Root, ID: name, Rev: "1", Body: []byte("{}")}}
		c.member(name).fsm.Apply(&raft.Log{Index: index, Term: term, Type: raft.LogCommand, Data: entry(wrong)})
	}
	if err := leader.raft.Apply(entry(record.Noop{}), 0).Error(); err != nil {
		c.t.Fatal(err)
	}
}

func TestMemberWithOtherDataStops(t *testing.T) {
	for _, role := range []string{"leader", "follower"} {
		t.Run(role, func(t *testing.T) {
			inCluster(t, 3, "abc", func(t *testing.T, c *cluster) {
				c.waitUntilFormed(3)
				name, leader := c.leader()
				if role == "follower" {
					name = c.others(name)[0]
				}
				c.misapply(t, leader, name)
				c.wantOnlyDiverged(name)
			})
		})
	}
}

func TestNobodyStopsWithoutAQuorumThatAgrees(t *testing.T) {
	for _, names := range []string{"ab", "abc"} {
		t.Run(names, func(t *testing.T) {
			inCluster(t, len(names), names, func(t *testing.T, c *cluster) {
				c.waitUntilFormed(len(names))
				name, leader := c.leader()
				c.misapply(t, leader, c.others(name)...)
				time.Sleep(5 * time.Second)
				for _, name := range c.names() {
					if err := c.member(name).Failure(); err != nil {
						t.Errorf("%s stopped: %v", name, err)
					}
				}
			})
		})
	}
}
