package logout

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"pgregory.net/rapid"

	"sojourn/cts/session"
	"sojourn/cts/token"
	"sojourn/internal/realm"
	"sojourn/internal/unavailable"
)

// memoryStore is a Store without timers, so that tests can let hours pass.
type memoryStore struct {
	mu       sync.Mutex
	tokens   map[string]token.Token // by kind and ID
	writes   int
	failPut  func(token.Put) bool
	onQueued func(token.Token)
}

func storeKey(kind token.Kind, id []byte) string { return string(rune(kind)) + string(id) }

func (*memoryStore) CatchUp(context.Context) error { return nil }

func (*memoryStore) Token(context.Context, token.Kind, token.ID, uint64) (token.Token, error) {
	return token.Token{}, nil
}

func (m *memoryStore) PutToken(_ context.Context, put token.Put) (token.Token, bool, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.failPut != nil && m.failPut(put) {
		return token.Token{}, false, &unavailable.Error{Reason: "no leader"}
	}
	m.writes++
	key := storeKey(put.Kind, put.ID[:])
	switch old := m.tokens[key]; {
	case old.Expires.After(time.Now()) && old.Seq != put.Seq:
		return old, false, nil
	case !old.Expires.After(time.Now()) && put.Seq > 0:
		return token.Token{}, false, token.ErrNotFound
	}
	m.tokens[key] = token.Token{Kind: put.Kind, ID: put.ID, Seq: put.Seq + 1, Expires: put.Expires, Body: put.Body}
	if put.Kind == token.PendingLogout && put.Seq == 0 {
		m.onQueued(m.tokens[key])
	}
	return m.tokens[key], true, nil
}

func (m *memoryStore) ListTokens(_ context.Context, kind token.Kind, prefix []byte, limit int) (list []token.Token, _ error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for key, t := range m.tokens {
		if strings.HasPrefix(key, storeKey(kind, prefix)) && t.Expires.After(time.Now()) {
			list = append(list, t)
		}
	}
	slices.SortFunc(list, func(a, b token.Token) int { return slices.Compare(a.ID[:], b.ID[:]) })
	return list[:min(len(list), limit)], nil
}

// fixture is a Service and a Dispatcher in a synctest bubble, for a realm with the clients wiki and shop.
type fixture struct {
	*Service
	t          *testing.T
	store      *memoryStore
	clients    map[string]*realm.Client
	dispatcher *Dispatcher
	isLeader   atomic.Bool
	respond    func(ctx context.Context, client string) (int, error)

	mu       sync.Mutex
	attempts []Attempt
}

const testQueueLimit = 40

func withFixture(t *testing.T, test func(f *fixture)) {
	synctest.Test(t, func(t *testing.T) {
		f := &fixture{t: t, store: &memoryStore{tokens: map[string]token.Token{}}, clients: map[string]*realm.Client{"wiki": {}, "shop": {}}}
		f.respond = func(context.Context, string) (int, error) { return 200, nil }
		f.Service = New(Config{
			Store: f.store, Now: time.Now, Rand: rand.Reader,
			Clients: func(context.Context, realm.Name) (map[string]*realm.Client, error) { return f.clients, nil },
		})
		f.dispatcher = f.NewDispatcher(DispatcherConfig{
			IsLeader: f.isLeader.Load, QueueLimit: testQueueLimit,
			Send: func(ctx context.Context, _ *realm.Client, n Notification) (int, error) {
				return f.respond(ctx, n.Client)
			},
			OnAttempt: func(a Attempt) {
				f.mu.Lock()
				defer f.mu.Unlock()
				f.attempts = append(f.attempts, a)
			},
		})
		f.store.onQueued = f.dispatcher.Add
		f.isLeader.Store(true)
		go f.dispatcher.Run(t.Context())
		synctest.Wait()
		test(f)
	})
}

func (f *fixture) must(err error) {
	f.t.Helper()
	if err != nil {
		f.t.Fatal(err)
	}
}

func (f *fixture) track(user string, sid byte, clients ...string) {
	f.t.Helper()
	for _, client := range clients {
		f.must(f.Track(f.t.Context(), AppSession{Realm: "/alpha", Username: user, Session: session.ID{sid}, Client: client, Subject: user}, time.Hour))
	}
}

func (f *fixture) end(user string, sid byte, reason session.EndReason) {
	f.t.Helper()
	f.must(f.NotifySession(f.t.Context(), "/alpha", user, session.ID{sid}, reason))
}

func (f *fixture) setLeader(isLeader bool) {
	f.isLeader.Store(isLeader)
	f.dispatcher.Restart()
	synctest.Wait()
}

// expect checks how many attempts since its last call had each client and outcome.
func (f *fixture) expect(want string) {
	f.t.Helper()
	synctest.Wait()
	f.mu.Lock()
	defer f.mu.Unlock()
	counts := map[string]int{}
	for _, a := range f.attempts {
		counts[a.Client+"/"+string(a.Outcome)]++
	}
	if f.attempts = nil; fmt.Sprint(counts) != "map["+want+"]" {
		f.t.Errorf("attempts: %v, want %s", counts, want)
	}
}

func (f *fixture) status(client string) Status {
	f.t.Helper()
	status, err := f.Status(f.t.Context(), "/alpha", client)
	f.must(err)
	return status
}

func TestEachApplicationSessionIsNotifiedOnce(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.track("ann", 1, "wiki", "shop", "wiki")
		f.track("ann", 2, "wiki")
		f.track("bob", 3, "wiki")
		if f.store.writes != 4 {
			f.t.Errorf("%d writes for 4 application sessions", f.store.writes)
		}
		f.end("ANN", 1, session.Logout)
		f.end("ann", 1, session.Logout)
		f.expect("shop/delivered:1 wiki/delivered:1")

		f.end("ann", 2, session.IdleTimeout)
		f.expect("")
		time.Sleep(minRetention)
		f.must(f.NotifyUser(f.t.Context(), "/alpha", "ann"))
		f.expect("wiki/delivered:1")
	})
}

func TestRefreshExtendsApplicationSession(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.track("ann", 1, "wiki", "shop")
		time.Sleep(minRetention)
		f.track("ann", 1, "wiki")
		time.Sleep(minRetention)
		f.end("ann", 1, session.Logout)
		f.expect("wiki/delivered:1")
	})
}

func TestOnlyCurrentClientsAreNotified(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.track("ann", 1, "wiki", "shop")
		f.clients["shop"] = &realm.Client{Created: time.Now()} // another client with the same ID
		f.end("ann", 1, session.Logout)
		f.expect("wiki/delivered:1")

		f.track("ann", 2, "wiki")
		clear(f.clients)
		before := f.store.writes
		f.end("ann", 2, session.Logout)
		f.must(f.NotifyUser(f.t.Context(), "/alpha", "ann"))
		f.must(f.RememberOwner(f.t.Context(), session.Session{ClientSide: true}))
		if f.store.writes != before {
			f.t.Errorf("%d writes in a realm without back-channel logout", f.store.writes-before)
		}
	})
}

func TestRepeatedLogoutCompletesFailedOne(t *testing.T) {
	for _, kind := range []token.Kind{token.PendingLogout, token.AppSession} {
		withFixture(t, func(f *fixture) {
			f.track("ann", 1, "wiki")
			f.store.failPut = func(put token.Put) bool { return put.Kind == kind }
			if f.NotifySession(f.t.Context(), "/alpha", "ann", session.ID{1}, session.Logout) == nil {
				f.t.Error("the logout succeeded although the store write failed")
			}
			synctest.Wait()
			f.store.failPut = nil
			f.end("ann", 1, session.Logout)
			f.expect("wiki/delivered:1")
		})
	}
}

func TestRetriesAreBoundedAndListed(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.respond = func(_ context.Context, client string) (int, error) {
			if client == "shop" {
				return 302, nil
			}
			return 0, errors.New("connection refused")
		}
		f.track("ann", 1, "wiki", "shop")
		f.end("ann", 1, session.Logout)
		time.Sleep(time.Minute)
		f.expect("shop/abandoned:1 shop/retrying:4 wiki/retrying:6")
		if s := f.status("wiki"); s.Pending != 1 || len(s.Failures) != 1 || s.Failures[0].NextAttempt.IsZero() {
			f.t.Errorf("status during the retries: %+v", s)
		}
		f.setLeader(true) // a new leader continues with the stored count and delay
		f.expect("")
		time.Sleep(5 * time.Hour)
		f.expect("wiki/abandoned:1 wiki/retrying:9")
		if s := f.status("wiki"); s.Pending != 0 || len(s.Failures) != 1 || !s.Failures[0].NextAttempt.IsZero() || s.Failures[0].Error != "connection refused" {
			f.t.Errorf("status after the retries: %+v", s)
		}
		if m := f.dispatcher.Metrics(); m != (Metrics{Retried: 19, Abandoned: 2}) {
			f.t.Errorf("metrics: %+v", m)
		}
	})
}

func TestLocalOutageDoesNotCountAsAttempt(t *testing.T) {
	withFixture(t, func(f *fixture) {
		recovery := time.Now().Add(time.Minute)
		f.respond = func(context.Context, string) (int, error) {
			if time.Now().Before(recovery) {
				return 0, &unavailable.Error{Reason: "no keys"}
			}
			return 204, nil
		}
		f.track("ann", 1, "wiki")
		f.end("ann", 1, session.Logout)
		time.Sleep(time.Minute + time.Second)
		f.expect("wiki/delivered:1")
	})
}

func TestHangingApplicationDelaysNoOther(t *testing.T) {
	withFixture(t, func(f *fixture) {
		var hanging atomic.Int64
		f.respond = func(ctx context.Context, client string) (int, error) {
			if client == "shop" && hanging.Add(1) <= maxWorkersPerClient {
				<-ctx.Done()
				return 0, ctx.Err()
			}
			return 200, nil
		}
		for sid := range byte(testQueueLimit + 5) {
			f.track("ann", sid, "wiki", "shop")
			f.end("ann", sid, session.Logout)
			synctest.Wait()
		}
		f.expect("shop/abandoned:5 wiki/delivered:45")
		if s := f.status("shop"); s.Pending != testQueueLimit || len(s.Failures) != 5 || hanging.Load() != maxWorkersPerClient {
			f.t.Errorf("got %d pending, %d failures and %d requests; want a full queue, 5 failures and maxWorkersPerClient requests", s.Pending, len(s.Failures), hanging.Load())
		}
		f.setLeader(false)
		f.expect("")
		f.setLeader(true)
		f.expect("shop/delivered:40")
	})
}

func TestRetryDelayIsBoundedAndGrows(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var previous time.Duration
		for attempts := 1; ; attempts++ {
			delay, ok := retryDelay(attempts, rapid.IntRange(0, 599).Draw(t, "status"))
			if !ok && attempts >= maxRejectedAttempts {
				return
			}
			if attempts >= maxAttempts || delay < max(previous, firstRetryDelay) || delay > maxRetryDelay {
				t.Fatalf("attempt %d has the delay %s after %s, want a bounded delay that never shrinks", attempts, delay, previous)
			}
			previous = delay
		}
	})
}

func FuzzDecodeNotification(f *testing.F) {
	at := time.Unix(1772359200, 0).UTC()
	seed := Notification{AppSession{"/alpha", "ann", session.ID{1}, "wiki", at, "https://sso.example.com", "E-1"}, session.Logout, at, 2, "timeout", at}
	if decoded := (Notification{}); !decode(encode(&seed), &decoded) || decoded != seed {
		f.Fatalf("decoded %+v", decoded)
	}
	f.Add([]byte(encode(&seed)))
	f.Fuzz(func(t *testing.T, body []byte) {
		var first, second Notification
		if decode(body, &first) && (!decode(encode(&first), &second) || first != second) {
			t.Errorf("after encoding and decoding, %+v became %+v", first, second)
		}
	})
}
