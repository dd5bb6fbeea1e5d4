package logout

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"sojourn/cts/job"
	"sojourn/cts/job/jobtest"
	"sojourn/cts/session"
	"sojourn/cts/token"
	"sojourn/internal/realm"
	"sojourn/internal/unavailable"
)

// fixture is a Service and a job queue in a synctest bubble, for a realm with the clients wiki and shop.
type fixture struct {
	*Service
	t       *testing.T
	store   *jobtest.Store
	clients map[string]*realm.Client
	queue   *jobtest.Member
	respond func(ctx context.Context, client string) (int, error)

	mu       sync.Mutex
	attempts []Attempt
}

const testQueueLimit = 40

func withFixture(t *testing.T, test func(f *fixture)) {
	synctest.Test(t, func(t *testing.T) {
		f := &fixture{t: t, store: &jobtest.Store{}, clients: map[string]*realm.Client{"wiki": {}, "shop": {}}}
		f.respond = func(context.Context, string) (int, error) { return 200, nil }
		f.Service = New(Config{
			Store: f.store, Now: time.Now, Rand: rand.Reader,
			Clients: func(context.Context, realm.Name) (map[string]*realm.Client, error) { return f.clients, nil },
		})
		send := func(ctx context.Context, _ *realm.Client, n Notification) (int, error) {
			return f.respond(ctx, n.Client)
		}
		handler := f.NewHandler(send, func(a Attempt) {
			f.mu.Lock()
			defer f.mu.Unlock()
			f.attempts = append(f.attempts, a)
		})
		handler.Limit = testQueueLimit
		f.queue = f.store.Start(t, map[job.Kind]job.Handler{JobKind: handler})
		f.queue.SetLeader(true)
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
		if f.store.Writes() != 4 {
			f.t.Errorf("%d writes for 4 application sessions", f.store.Writes())
		}
		f.end("ANN", 1, session.Logout)
		f.end("ann", 1, session.Logout)
		f.expect("shop/delivered:1 wiki/delivered:1")

		f.end("ann", 2, session.IdleTimeout)
		f.expect("")
		time.Sleep(minRetention)
		f.must(f.NotifyUser(f.t.Context(), "/alpha", "ann", func(uint64) bool { return true }))
		f.expect("")
		f.must(f.NotifyUser(f.t.Context(), "/alpha", "ann", nil))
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
		before := f.store.Writes()
		f.end("ann", 2, session.Logout)
		f.must(f.NotifyUser(f.t.Context(), "/alpha", "ann", nil))
		f.must(f.RememberOwner(f.t.Context(), session.Session{ClientSide: true}))
		if f.store.Writes() != before {
			f.t.Errorf("%d writes in a realm without back-channel logout", f.store.Writes()-before)
		}
	})
}

func TestRepeatedLogoutCompletesFailedOne(t *testing.T) {
	for _, kind := range []token.Kind{token.PendingLogout, token.AppSession} {
		withFixture(t, func(f *fixture) {
			f.track("ann", 1, "wiki")
			f.store.FailPut = func(put token.Put) bool { return put.Kind == kind }
			if f.NotifySession(f.t.Context(), "/alpha", "ann", session.ID{1}, session.Logout) == nil {
				f.t.Error("the logout succeeded although the store write failed")
			}
			synctest.Wait()
			f.store.FailPut = nil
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
		f.queue.Reload() // a restarted leader continues with the stored count and delay
		f.expect("")
		time.Sleep(5 * time.Hour)
		f.expect("wiki/abandoned:1 wiki/retrying:9")
		if s := f.status("wiki"); s.Pending != 0 || len(s.Failures) != 1 || !s.Failures[0].NextAttempt.IsZero() || s.Failures[0].Error != "connection refused" {
			f.t.Errorf("status after the retries: %+v", s)
		}
		if m := f.queue.Metrics()[JobKind]; m != (job.Metrics{Retried: 19, Failed: 2}) {
			f.t.Errorf("metrics: %+v", m)
		}
	})
}

func TestAbandonedNotificationsCanBeRetried(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.respond = func(context.Context, string) (int, error) { return 400, nil }
		for sid := range byte(2) {
			f.track("ann", sid, "wiki")
			f.end("ann", sid, session.Logout)
		}
		all := func(job.Job) bool { return true }
		for _, status := range []int{400, 400, 200} {
			time.Sleep(20 * time.Second)
			f.expect("wiki/abandoned:2 wiki/retrying:8")
			f.respond = func(context.Context, string) (int, error) { return status, nil }
			failed, err := f.queue.List(f.t.Context(), all)
			f.must(err)
			for _, j := range failed {
				f.must(f.queue.Retry(f.t.Context(), j.ID, all))
			}
		}
		f.expect("wiki/delivered:2")
		if s := f.status("wiki"); s.Pending+len(s.Failures) > 0 {
			f.t.Errorf("status after the retry: %+v", s)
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
		f.queue.SetLeader(false)
		f.expect("")
		f.queue.SetLeader(true)
		f.expect("shop/delivered:40")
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
