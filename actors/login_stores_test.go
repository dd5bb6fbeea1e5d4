package actors

import (
	"bytes"
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"sojourn/actors/internal/shutdown"
	"sojourn/cts/token"
	"sojourn/internal/realm"
	"sojourn/internal/unavailable"
)

// storeCase is one of the three stores for logins in progress.
type storeCase struct {
	name  string
	store realm.JourneyStore
	// setting is authenticationSessionsStateManagement.
	setting string
}

func memoryLoginStore() storeCase { return storeCase{"in memory", realm.InMemory, "In-Memory"} }
func ctsLoginStore() storeCase    { return storeCase{"in the store", realm.CTS, "CTS"} }
func clientLoginStore() storeCase { return storeCase{"with its client", realm.JWT, "JWT"} }

// forEachStore runs a test once for each login store, because clients must see the same behavior with all of them.
func forEachStore(t *testing.T, test func(t *testing.T, in storeCase)) {
	t.Helper()
	for _, in := range []storeCase{memoryLoginStore(), ctsLoginStore(), clientLoginStore()} {
		t.Run(in.name, func(t *testing.T) { test(t, in) })
	}
}

// forEachStoreInBubble is like forEachStore, but runs each test in its own synctest bubble.
func forEachStoreInBubble(t *testing.T, test func(t *testing.T, in storeCase)) {
	t.Helper()
	forEachStore(t, func(t *testing.T, in storeCase) {
		synctest.Test(t, func(t *testing.T) { test(t, in) })
	})
}

// newMember is like newMember, but its logins use this store.
func (in storeCase) newMember(t testing.TB, now func() time.Time) *testMember {
	t.Helper()
	m := newMember(t, now)
	in.configure(m)
	return m
}

// newCluster is like newCluster, but its logins use this store.
func (in storeCase) newCluster(t testing.TB, n int) *testCluster {
	t.Helper()
	c := newCluster(t, n)
	in.configure(c.members[0])
	return c
}

func (in storeCase) configure(m *testMember) {
	m.docs.Put(realm.KindSettings, realm.DocumentAuthentication,
		fmt.Sprintf(`{"trees":{"authenticationSessionsStateManagement":%q}}`, in.setting))
	m.catalog.Invalidate(realm.KindSettings, realm.Root)
}

// memoryTokens is a fake token store. All members share one history of writes, and a read may lag behind it.
type memoryTokens struct {
	mu          sync.Mutex
	now         func() time.Time
	index       uint64
	history     map[tokenKey][]token.Token
	puts        int
	chooseFault func() storeFault // chooses each call's fault; nil means no faults
}

type tokenKey struct {
	kind token.Kind
	id   token.ID
}

// storeFault describes what happens to one call.
type storeFault struct {
	// before and after make the call return unavailable, before or after it takes effect.
	before, after bool
	twice         bool          // the write is applied twice
	delay         time.Duration // applies before and after the operation
	// behind is the number of recent writes that a read may miss.
	behind uint64
}

func newTokens(now func() time.Time) *memoryTokens {
	return &memoryTokens{now: now, history: map[tokenKey][]token.Token{}}
}

var errStoreAway = &unavailable.Error{Reason: "no leader", RetryAfter: time.Second, Unknown: true}

func (m *memoryTokens) fault() storeFault {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.chooseFault == nil {
		return storeFault{}
	}
	return m.chooseFault()
}

func (m *memoryTokens) inject(weather func() storeFault) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.chooseFault = weather
}

// injectRandomFaults injects seeded faults: with probability p, a call fails or is applied twice.
func (m *memoryTokens) injectRandomFaults(seed uint64, p float64, delay time.Duration) {
	random := rand.New(rand.NewPCG(seed, 5)) //nolint:gosec // seeded for reproducibility
	m.inject(func() storeFault {
		f := storeFault{delay: time.Duration(random.Int64N(int64(delay))), behind: random.Uint64N(4)}
		if random.Float64() < p {
			switch random.IntN(3) {
			case 0:
				f.before = true
			case 1:
				f.after = true
			default:
				f.twice = true
			}
		}
		return f
	})
}

func pass(ctx context.Context, d time.Duration) error {
	if d > 0 {
		shutdown.Sleep(ctx, d)
	}
	return ctx.Err()
}

// at returns the token as of a log index.
func (m *memoryTokens) at(k tokenKey, index uint64) token.Token {
	var found token.Token
	for _, t := range m.history[k] {
		if t.Index <= index {
			found = t
		}
	}
	if !m.now().Before(found.Expires) {
		return token.Token{}
	}
	return found
}

func (m *memoryTokens) Token(ctx context.Context, kind token.Kind, id token.ID, index uint64) (token.Token, error) {
	f := m.fault()
	if pass(ctx, f.delay) != nil || f.before || f.after {
		return token.Token{}, errStoreAway
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	t := m.at(tokenKey{kind, id}, max(index, m.index-min(m.index, f.behind)))
	if t.Seq == 0 && index == 0 {
		t = m.at(tokenKey{kind, id}, m.index)
	}
	if t.Seq == 0 {
		return t, token.ErrNotFound
	}
	t.Body = bytes.Clone(t.Body)
	return t, nil
}

// LatestToken never returns stale data.
func (m *memoryTokens) LatestToken(ctx context.Context, kind token.Kind, id token.ID) (token.Token, error) {
	m.mu.Lock()
	latest := m.index
	m.mu.Unlock()
	return m.Token(ctx, kind, id, latest)
}

func (m *memoryTokens) PutToken(ctx context.Context, p token.Put) (now token.Token, won bool, err error) {
	f := m.fault()
	if pass(ctx, f.delay) != nil || f.before {
		return token.Token{}, false, &unavailable.Error{Reason: "no leader", RetryAfter: time.Second}
	}
	for range 1 + oneIf(f.twice) {
		now, won = m.put(p)
	}
	if now.Seq == 0 {
		return now, false, token.ErrNotFound
	}
	if pass(ctx, f.delay) != nil || f.after {
		return token.Token{}, false, errStoreAway
	}
	return now, won, nil
}

func (m *memoryTokens) put(p token.Put) (token.Token, bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	k := tokenKey{p.Kind, p.ID}
	now := m.at(k, m.index)
	switch {
	case now.Seq == p.Seq:
		m.puts++
		m.index++
		now = token.Token{Kind: p.Kind, ID: p.ID, Seq: p.Seq + 1, Index: m.index, Expires: p.Expires, Body: bytes.Clone(p.Body)}
		m.history[k] = append(m.history[k], now)
		return now, true
	case now.Seq == p.Seq+1 && bytes.Equal(now.Body, p.Body):
		return now, true
	}
	return now, false
}

// countLive counts the tokens of a kind that have not expired.
func (m *memoryTokens) countLive(kind token.Kind) int {
	m.mu.Lock()
	defer m.mu.Unlock()
	n := 0
	for k := range m.history {
		if k.kind == kind && m.at(k, m.index).Seq > 0 {
			n++
		}
	}
	return n
}
