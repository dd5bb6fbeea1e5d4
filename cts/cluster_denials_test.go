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
				var all []*denial
				var clients sync.WaitGroup
				for client := range uint64(6) {
					r := rand.New(rand.NewPCG(seed, client)) //nolint:gosec // test randomness
					clients.Go(func() {
						c.each(r, stop, func(m *member, n uint64) {
							if r.IntN(4) == 0 {
								d := newDenial(client*1_000_000+n, n%8 == 0)
								mu.Lock()
								all = append(all, d)
								mu.Unlock()
								d.deny(t, m)
							}
							mu.Lock()
							known := all
							mu.Unlock()
							if len(known) > 0 {
								known[max(0, len(known)-1-r.IntN(20))].read(t, m)
							}
							newDenial(client*1_000_000+n+500_000, false).read(t, m)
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
						if d.denied {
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

// denial is a client-side session, and what the clients know about its revocation.
type denial struct {
	session session.Session
	ofUser  bool // revoke all sessions of the user

	mu              sync.Mutex
	denying, denied bool // the revocation has started; it was acknowledged
}

func newDenial(n uint64, ofUser bool) *denial {
	d := &denial{ofUser: ofUser, session: aSession(n, time.Now())}
	binary.BigEndian.PutUint64(d.session.ID[:], n*0x9E3779B97F4A7C15+1)
	d.session.Principal.Username = fmt.Sprint("denied", n)
	return d
}

func (d *denial) deny(t *testing.T, m *member) {
	d.mu.Lock()
	d.denying = true
	d.mu.Unlock()
	var err error
	until := d.session.MaxExpires()
	if d.ofUser {
		who := d.session.Principal
		err = m.RevokeBefore(t.Context(), session.UserKey(who.Realm, who.Username), d.session.Created.Add(time.Second), until)
	} else {
		err = m.Revoke(t.Context(), session.Logout, session.Revocation{ID: d.session.ID, Until: until})
	}
	if err != nil {
		if unavailableReason(err) == "" {
			t.Errorf("revocation = %v, want success or an unavailable error", err)
		}
		return
	}
	d.mu.Lock()
	d.denied = true
	d.mu.Unlock()
}

func (d *denial) read(t *testing.T, m *member) {
	d.mu.Lock()
	before := d.denied
	d.mu.Unlock()
	got, err := m.IsRevoked(t.Context(), d.session)
	d.mu.Lock()
	after := d.denying
	d.mu.Unlock()
	switch {
	case err != nil && unavailableReason(err) == "":
		t.Errorf("IsRevoked = %v, want success or an unavailable error", err)
	case err == nil && before && !got:
		t.Errorf("%v: %s reports revoked session %v as valid (revoked for the whole user: %v)", time.Now(), m.config.Name, d.session.ID, d.ofUser)
	case err == nil && !after && got:
		t.Errorf("%v: %s reports session %v as revoked, but it never was", time.Now(), m.config.Name, d.session.ID)
	}
}

// A member that was down and catches up from a snapshot knows all revocations.
func TestRevocationsInSnapshot(t *testing.T) {
	inCluster(t, 3, "", func(t *testing.T, c *cluster) {
		c.change = func(config *Config) { config.segmentSize = 16 << 10 }
		for _, name := range []string{"a", "b", "c"} {
			c.start(name)
		}
		c.formed(3)
		name, leader := c.leader()
		away := c.others(name)[0]
		over := newDenial(3, false)
		over.deny(t, leader)
		c.stop(away)
		one, all := newDenial(1, false), newDenial(2, true)
		one.deny(t, leader)
		all.deny(t, leader)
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
		c.until("the store to be sent", func() bool { return back.files.Checkpoints.Last().Installed && back.Ready() == nil })
		for _, d := range []*denial{one, all, over} {
			d.read(t, back)
		}
		if n := back.Revocations.stats(); n.Sessions != 2 || n.Cutoffs != 1 {
			t.Errorf("got %d revoked sessions and %d user cutoffs, want 2 and 1", n.Sessions, n.Cutoffs)
		}
	})
}
