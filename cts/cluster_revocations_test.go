package cts

import (
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"sync"
	"testing"
	"time"

	"sojourn/cts/session"
	"sojourn/internal/testenv"
)

// Under random faults, a revocation applies on every member as soon as it is acknowledged, and no member reports a
// session as revoked that never was.
func TestRevocationsUnderFaults(t *testing.T) {
	testenv.SkipUnlessSlow(t, "explores random faults")
	for seed := range testenv.ChooseSize[uint64](3, 1) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			underFaults(t, seed, func(t *testing.T, c *cluster, stop <-chan struct{}) func() {
				var mu sync.Mutex
				var all []*trackedRevocation
				var clients sync.WaitGroup
				for client := range uint64(6) {
					r := rand.New(rand.NewPCG(seed, client)) //nolint:gosec // test randomness
					clients.Go(func() {
						c.repeatOnRandomMember(r, stop, func(m *member, n uint64) {
							if r.IntN(4) == 0 {
								d := newTrackedRevocation(client*1_000_000+n, n%8 == 0)
								mu.Lock()
								all = append(all, d)
								mu.Unlock()
								d.revoke(t, m)
							}
							mu.Lock()
							known := all
							mu.Unlock()
							if len(known) > 0 {
								known[max(0, len(known)-1-r.IntN(20))].read(t, m)
							}
							newTrackedRevocation(client*1_000_000+n+500_000, false).read(t, m)
						})
					})
				}
				return func() {
					clients.Wait()
					final := 0
					for _, d := range all {
						for _, name := range c.names() {
							d.read(t, c.member(name))
						}
						if d.revoked {
							final++
						}
					}
					if final < 50 {
						t.Errorf("the test did too little work: %d revocations, want at least 50", final)
					}
				}
			})
		})
	}
}

// trackedRevocation is a client-side session, and what the clients know about its revocation.
type trackedRevocation struct {
	session session.Session
	ofUser  bool // revoke all sessions of the user

	mu                sync.Mutex
	revoking, revoked bool // the revocation has started; it was acknowledged
}

func newTrackedRevocation(n uint64, ofUser bool) *trackedRevocation {
	d := &trackedRevocation{ofUser: ofUser, session: sampleSession(n, time.Now())}
	binary.BigEndian.PutUint64(d.session.ID[:], n*0x9E3779B97F4A7C15+1)
	d.session.Principal.Username = fmt.Sprint("denied", n)
	return d
}

func (r *trackedRevocation) revoke(t *testing.T, m *member) {
	r.mu.Lock()
	r.revoking = true
	r.mu.Unlock()
	var err error
	until := r.session.MaxExpires()
	if r.ofUser {
		who := r.session.Principal
		err = m.RevokeBefore(t.Context(), session.UserKey(who.Realm, who.Username), r.session.Created.Add(time.Second), until)
	} else {
		err = m.Revoke(t.Context(), session.Logout, session.Revocation{ID: r.session.ID, Until: until})
	}
	if err != nil {
		if unavailableReason(err) == "" {
			t.Errorf("revocation = %v, want success or an unavailable error", err)
		}
		return
	}
	r.mu.Lock()
	r.revoked = true
	r.mu.Unlock()
}

func (r *trackedRevocation) read(t *testing.T, m *member) {
	r.mu.Lock()
	before := r.revoked
	r.mu.Unlock()
	got, err := m.IsRevoked(t.Context(), r.session)
	r.mu.Lock()
	after := r.revoking
	r.mu.Unlock()
	switch {
	case err != nil && unavailableReason(err) == "":
		t.Errorf("IsRevoked = %v, want success or an unavailable error", err)
	case err == nil && before && !got:
		t.Errorf("%v: %s reports revoked session %v as valid (revoked for the whole user: %v)", time.Now(), m.config.Name, r.session.ID, r.ofUser)
	case err == nil && !after && got:
		t.Errorf("%v: %s reports session %v as revoked, but it never was", time.Now(), m.config.Name, r.session.ID)
	}
}

// A member that was down and catches up from a snapshot knows all revocations.
func TestRevocationsInSnapshot(t *testing.T) {
	inCluster(t, 3, "", func(t *testing.T, c *cluster) {
		c.editConfig = func(config *Config) { config.segmentSize = 16 << 10 }
		for _, name := range []string{"a", "b", "c"} {
			c.start(name)
		}
		c.waitUntilFormed(3)
		name, leader := c.leader()
		away := c.others(name)[0]
		over := newTrackedRevocation(3, false)
		over.revoke(t, leader)
		c.stop(away)
		one, all := newTrackedRevocation(1, false), newTrackedRevocation(2, true)
		one.revoke(t, leader)
		all.revoke(t, leader)
		for n := range uint64(400) {
			login(t, leader, n)
		}
		reload := leader.raft.ReloadableConfig()
		reload.TrailingLogs = 10
		if err := leader.raft.ReloadConfig(reload); err != nil {
			t.Fatal(err)
		}
		if err := leader.takeCheckpoint(); err != nil {
			t.Fatal(err)
		}
		back := c.start(away)
		c.waitFor("the store to be sent", func() bool { return back.files.Checkpoints.Last().Installed && back.Ready() == nil })
		for _, d := range []*trackedRevocation{one, all, over} {
			d.read(t, back)
		}
		if n := back.Revocations.stats(); n.Sessions != 2 || n.Cutoffs != 1 {
			t.Errorf("got %d revoked sessions and %d user cutoffs, want 2 and 1", n.Sessions, n.Cutoffs)
		}
	})
}
