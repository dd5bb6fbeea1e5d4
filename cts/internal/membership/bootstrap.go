package membership

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"sojourn/cts/internal/coherence"
	"sojourn/cts/internal/disk"
	"sojourn/cts/internal/replication"
	"sojourn/cts/internal/roster"
	"sojourn/cts/internal/state"
	"sojourn/cts/record"
)

const (
	voteVersion = 1
	// interval is how often a member without a cluster looks for one, and a leader at
	// who is alive.
	interval = 200 * time.Millisecond
	// voteTimeout bounds the wait for one vote.
	voteTimeout = time.Second
)

// voteJSON is the content of a vote's file. It is there from the first vote
// until this member is in a cluster, and at the one that founds a cluster until
// enough others have joined.
type voteJSON struct {
	Version int
	roster.Promise
}

// vote says who may found a cluster, as far as this member is asked.
type vote struct {
	path string

	mu      sync.Mutex // also held from winning until there is a cluster
	promise roster.Promise
}

// Recover reads the vote that an earlier process gave. A *disk.DamagedError says that it is not
// what was written.
func (c *Cluster) Recover() error {
	path := c.vote.path
	data, err := os.ReadFile(path) //nolint:gosec // a file of our own folder
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return disk.Damaged(path, err)
	}
	var file voteJSON
	if err := json.Unmarshal(data, &file); err != nil {
		return disk.Damaged(path, fmt.Errorf("read: %w", err))
	}
	if err := record.CheckVersion("the bootstrap vote", file.Version, voteVersion); err != nil {
		return disk.Damaged(path, err)
	}
	c.vote.promise = file.Promise
	return nil
}

// give decides on a request and keeps the promise. mu is held.
func (v *vote) give(self roster.Newcomer, r roster.Request) error {
	next, err := v.promise.Give(self, r)
	if err != nil || next == v.promise {
		return err
	}
	data, err := json.Marshal(voteJSON{Version: voteVersion, Promise: next})
	if err != nil {
		return fmt.Errorf("encode %s: %w", v.path, err)
	}
	if err := state.WriteFile(v.path, data); err != nil {
		return fmt.Errorf("save bootstrap vote: %w", err)
	}
	v.promise = next
	return nil
}

// forget drops the promise: it is of no meaning any more.
func (v *vote) forget() error {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.promise = roster.Promise{}
	if err := os.Remove(v.path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("remove bootstrap vote: %w", err)
	}
	return nil
}

func (c *Cluster) newcomer() roster.Newcomer {
	return roster.Newcomer{Store: c.o.Calls.Self, Expect: c.o.Expect, InCluster: c.o.Raft.InCluster()}
}

// answerVote answers a candidate.
func (c *Cluster) answerVote(r record.Promise) (record.Message, error) {
	expect := int(min(r.Expect, 1<<20)) //nolint:gosec // bounded
	v := &c.vote
	v.mu.Lock()
	defer v.mu.Unlock()
	err := v.give(c.newcomer(), roster.Request{Candidate: r.Candidate, Expect: expect, Have: r.Have})
	if held, ok := errors.AsType[*roster.HeldError](err); ok {
		return nil, record.Refused(held.Error())
	}
	if err != nil {
		return nil, err
	}
	return record.Ack{}, nil
}

// found looks for a cluster, or founds one with others, until this member is in
// one.
func (c *Cluster) found() {
	tick := time.NewTicker(c.o.Calls.Slow(interval))
	defer tick.Stop()
	said := ""
	for !c.o.Raft.InCluster() {
		if why := c.tryToFound(); why != said {
			said = why
			if why != "" {
				c.o.Log.Info("not in a cluster yet", "why", why)
			}
		}
		select {
		case <-c.o.Calls.Life.Done():
			return
		case <-tick.C:
		}
	}
}

// tryToFound founds a cluster if it may. Else it says why not.
func (c *Cluster) tryToFound() string {
	var alive []roster.Newcomer
	for _, p := range c.o.Calls.Peers() {
		alive = append(alive, roster.Newcomer{Store: p.Store, Expect: p.Expect, InCluster: p.Cluster != [16]byte{}})
	}
	self := c.newcomer()
	ballot, err := roster.Bootstrap(self, c.o.Join, alive)
	if err != nil {
		return err.Error()
	}
	have := []string{c.o.Calls.Self}
	request := roster.Request{Candidate: c.o.Calls.Self, Expect: c.o.Expect, Have: have}
	c.vote.mu.Lock()
	err = c.vote.give(self, request)
	c.vote.mu.Unlock()
	if err != nil {
		return err.Error()
	}
	why := ""
	for _, id := range slices.DeleteFunc(ballot.Ask, func(id string) bool { return id == c.o.Calls.Self }) {
		r := record.Promise{Candidate: c.o.Calls.Self, Expect: uint64(c.o.Expect), Have: have} //nolint:gosec // positive
		if _, err := c.o.Calls.Ask(c.o.Calls.Life, id, r, c.o.Calls.Slow(voteTimeout)); err != nil {
			why = fmt.Sprintf("member %s did not vote for the bootstrap: %v", id, err)
			continue
		}
		have = append(have, id)
	}
	won, err := c.bootstrap(have)
	if err != nil {
		return err.Error()
	}
	if !won && why == "" {
		why = "another member may bootstrap the cluster"
	}
	if won {
		c.o.Log.Info("bootstrapping a new cluster", "with", have)
		return ""
	}
	return why
}

// bootstrap begins a cluster of this member alone if the promises of have let
// it; the others are added through its log.
func (c *Cluster) bootstrap(have []string) (won bool, err error) {
	v := &c.vote
	v.mu.Lock()
	defer v.mu.Unlock()
	if !v.promise.Won(c.newcomer(), have) {
		return false, nil
	}
	c.forms()
	return true, c.o.Raft.Found()
}

// formed lets a founded cluster be used once it has the voters that it was
// founded for: before, one loss could lose what was acknowledged.
func (c *Cluster) formed(applied raft.Configuration) {
	if !c.forming.Load() {
		return
	}
	voters := len(replication.Voters(applied))
	if voters < votersFor(c.o.Expect) {
		return
	}
	if err := c.vote.forget(); err != nil {
		c.o.Log.Warn("cannot remove the bootstrap vote file", "err", err)
		return
	}
	c.forming.Store(false)
	c.o.Gate.Set(coherence.Forming, "")
	c.open()
	c.o.Log.Info("cluster formed", "voters", voters)
}

// votersFor is how many of so many members vote.
func votersFor(members int) int {
	if members <= 2 {
		return members
	}
	return min(members-1+members%2, roster.DefaultPolicy().Voters)
}

// Resume goes on with a founding, or a restore, that a restart has interrupted. raft must
// have been started.
func (c *Cluster) Resume() error {
	if c.o.Raft.InCluster() && c.vote.promise.To == c.o.Calls.Self {
		c.forms()
	}
	c.refreshProtocols()
	return c.checkRestore()
}

// forms keeps the store from answering until enough members have joined.
func (c *Cluster) forms() {
	c.forming.Store(true)
	c.o.Gate.Set(coherence.Forming, fmt.Sprintf("the cluster is waiting for %d members", c.o.Expect))
}
