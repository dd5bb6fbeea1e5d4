package cts

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"testing"
	"time"

	"sojourn/cts/session"
	"sojourn/internal/realm"
	"sojourn/internal/testenv"
)

// quotaRequest returns a request to create a user's n-th session under the given quota.
func quotaRequest(n uint64, user string, limit int, action realm.QuotaAction) session.CreateRequest {
	x := sampleSession(n, time.Now())
	x.Principal.Username = user
	return session.CreateRequest{Session: x, Quota: realm.Quota{Limit: limit, Action: action}}
}

// With many concurrent logins of one user on five members, no member ever reports more live sessions than the
// quota, and no more sessions are evicted than necessary.
func TestQuotaIsExact(t *testing.T) {
	for action, name := range map[realm.QuotaAction]string{
		realm.DestroyNextExpiring: "next expiring", realm.DestroyOldest: "oldest", realm.DestroyAllOld: "all old", realm.DenyAccess: "deny",
	} {
		t.Run(name, func(t *testing.T) {
			inCluster(t, 5, "abcde", func(t *testing.T, c *cluster) { c.checkExactQuota(t, action) })
		})
	}
}

func (c *cluster) checkExactQuota(t *testing.T, action realm.QuotaAction) {
	const limit = 5
	logins := testenv.ChooseSize(500, 100)
	c.waitUntilFormed(5)
	names := c.names()
	var mu sync.Mutex
	var made []session.StoreResult
	denied := 0
	var clients sync.WaitGroup
	for n := range uint64(logins) {
		clients.Go(func() {
			m, other := c.member(names[n%5]), c.member(names[(n+1)%5])
			one, err := m.Create(t.Context(), quotaRequest(n, "demo", limit, action))
			mu.Lock()
			switch {
			case err == nil:
				made = append(made, one)
			case errors.Is(err, session.ErrQuotaExceeded):
				denied++
			default:
				t.Errorf("login %d: %v", n, err)
			}
			mu.Unlock()
			for _, x := range one.Evicted {
				if _, err := other.Session(t.Context(), x.ID, 0); !errors.Is(err, session.ErrNotFound) {
					t.Errorf("lookup of an evicted session = %v, want ErrNotFound", err)
				}
			}
			if found, err := other.ListUserSessions(t.Context(), "/alpha", "demo", session.ID{}, logins); err != nil || len(found) > limit {
				t.Errorf("got %d live sessions, %v; want at most the quota", len(found), err)
			}
		})
	}
	clients.Wait()
	if len(made)+denied != logins || action == realm.DenyAccess && denied != logins-limit || action != realm.DenyAccess && denied != 0 {
		t.Errorf("wrong totals for this quota action: %d sessions created, %d denied", len(made), denied)
	}
	for _, name := range names {
		live := 0
		for _, one := range made {
			_, err := c.member(name).Session(t.Context(), one.Session.ID, one.Index)
			switch {
			case err == nil:
				live++
			case !errors.Is(err, session.ErrNotFound):
				t.Error(err)
			}
		}
		if action == realm.DestroyAllOld && (live < 1 || live > limit) || action != realm.DestroyAllOld && live != limit {
			t.Errorf("%d sessions are live on %s, which does not match the quota", live, name)
		}
	}
}

// The session quota also applies while members fail and leaders change. A login whose response was lost evicts
// sessions only once, and no member accepts an evicted session.
func TestQuotaUnderFaults(t *testing.T) {
	testenv.SkipUnlessSlow(t, "explores random faults")
	const limit = 3
	for seed := range testenv.ChooseSize[uint64](3, 1) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			underFaults(t, seed, func(t *testing.T, c *cluster, stop <-chan struct{}) func() {
				var clients sync.WaitGroup
				var mu sync.Mutex
				logins, refused := 0, 0
				for client := range uint64(6) {
					r := rand.New(rand.NewPCG(seed, client)) //nolint:gosec // test randomness
					user := fmt.Sprint("user", client%2)
					clients.Go(func() {
						c.repeatOnRandomMember(r, stop, func(m *member, n uint64) {
							made, err := m.Create(t.Context(), quotaRequest(client*1_000_000+n, user, limit, realm.DestroyOldest))
							mu.Lock()
							logins++
							if err != nil {
								refused++
							}
							mu.Unlock()
							if err != nil && unavailableReason(err) == "" && !errors.Is(err, session.ErrNotFound) {
								t.Errorf("login: %v", err)
							}
							c.checkSessionLimit(t, r, user, limit, made.Evicted)
						})
					})
				}
				return func() {
					clients.Wait()
					for _, user := range []string{"user0", "user1"} {
						for range 10 {
							c.checkSessionLimit(t, rand.New(rand.NewPCG(seed, 1)), user, limit, nil) //nolint:gosec // test randomness
						}
					}
					if logins-refused < 100 {
						t.Errorf("the test did too little work: %d logins, %d refused", logins, refused)
					}
				}
			})
		})
	}
}

// checkSessionLimit checks on a random member that the user has at most limit sessions, and that the ended ones are invalid.
func (c *cluster) checkSessionLimit(t *testing.T, r *rand.Rand, user string, limit int, ended []session.Session) {
	m := c.member([]string{"a", "b", "c"}[r.IntN(3)])
	if m == nil {
		return
	}
	found, err := m.ListUserSessions(t.Context(), "/alpha", user, session.ID{}, 100)
	if err == nil && len(found) > limit {
		t.Errorf("%v: %s has %d live sessions of %s, more than the quota", time.Now(), m.config.Name, len(found), user)
	}
	for _, x := range ended {
		if _, err := m.Session(t.Context(), x.ID, 0); err == nil {
			t.Errorf("%v: %s reports evicted session %v as valid", time.Now(), m.config.Name, x.ID)
		}
	}
}

// underFaults runs clients against three members while it injects faults, until the cluster has recovered. begin
// starts the clients, and returns a function that waits for them.
func underFaults(t *testing.T, seed uint64, begin func(t *testing.T, c *cluster, stop <-chan struct{}) (wait func())) {
	inCluster(t, 3, "abc", func(t *testing.T, c *cluster) {
		c.waitUntilFormed(3)
		stop := make(chan struct{})
		wait := begin(t, c, stop)
		c.injectFaults(rand.New(rand.NewPCG(seed, 99))) //nolint:gosec // test randomness
		c.recover(t)
		close(stop)
		wait()
	})
}

// repeatOnRandomMember repeatedly calls do with a random member until stop is closed.
func (c *cluster) repeatOnRandomMember(r *rand.Rand, stop <-chan struct{}, do func(m *member, n uint64)) {
	for n := uint64(0); ; n++ {
		select {
		case <-stop:
			return
		default:
		}
		time.Sleep(time.Duration(r.IntN(20)) * time.Millisecond)
		if m := c.member([]string{"a", "b", "c"}[r.IntN(3)]); m != nil {
			do(m, n)
		}
	}
}

// The quota applies even if a much lower limit evicts more sessions than fit in one raft command.
func TestQuotaEvictsMoreThanOneCommandHolds(t *testing.T) {
	s := openStore(t, testConfig(t, t.TempDir()))
	const before = 2*500 + 20
	var clients sync.WaitGroup
	for w := range uint64(32) {
		clients.Go(func() {
			for n := w; n < before; n += 32 {
				if _, err := s.Create(t.Context(), quotaRequest(n, "demo", 0, 0)); err != nil {
					t.Error(err)
				}
			}
		})
	}
	clients.Wait()
	made, err := s.Create(t.Context(), quotaRequest(before, "demo", 5, realm.DestroyOldest))
	if err != nil || len(made.Evicted) == 0 {
		t.Errorf("Create evicted %d sessions, %v; want some", len(made.Evicted), err)
	}
	if found, err := s.ListUserSessions(t.Context(), "/alpha", "demo", session.ID{}, before); err != nil || len(found) != 5 {
		t.Errorf("got %d live sessions, %v; want 5", len(found), err)
	}
	countKeys(t, s)
}
