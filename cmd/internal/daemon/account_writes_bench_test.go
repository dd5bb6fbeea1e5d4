package daemon

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"strings"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"sojourn/cts/session"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// startWithoutLog starts a member with default settings, whose log would drown a benchmark's results.
func startWithoutLog(b *testing.B) *member {
	b.Helper()
	c := testConfig(b, nil)
	c.Log = slog.New(slog.DiscardHandler)
	return start(b, c, nil)
}

// writeInParallel calls write with the numbers from 0 to count-1.
func writeInParallel(b *testing.B, count int, write func(ctx context.Context, n int) error) {
	b.Helper()
	group, ctx := errgroup.WithContext(b.Context())
	group.SetLimit(128)
	for n := range count {
		group.Go(func() error { return write(ctx, n) })
	}
	if err := group.Wait(); err != nil {
		b.Fatal(err)
	}
}

// BenchmarkDisableUser measures the request, whose time must not depend on the number of sessions.
func BenchmarkDisableUser(b *testing.B) {
	m := startWithoutLog(b)
	policy := session.Policy{MaxSession: time.Hour, MaxIdle: time.Hour, TouchInterval: time.Minute}
	for _, sessions := range []int{5, 5000} {
		b.Run(fmt.Sprint("sessions=", sessions), func(b *testing.B) {
			for b.Loop() {
				b.StopTimer()
				user := session.Principal{Realm: realm.Root, Username: rand.Text()}
				m.mustOperate(b, http.MethodPost, "/json/realms/root/users?_action=create", `{"username":"`+user.Username+`"}`, http.StatusCreated)
				writeInParallel(b, sessions, func(ctx context.Context, _ int) error {
					sess := session.New(policy, user, time.Now())
					_, _ = rand.Read(sess.ID[:])
					sess.Journey = sess.ID
					_, err := m.store.Create(ctx, session.CreateRequest{Session: sess})
					return err
				})
				b.StartTimer()
				m.mustOperate(b, http.MethodPut, "/json/realms/root/users/"+user.Username, `{"inetUserStatus":"Inactive"}`, http.StatusOK)
				b.StopTimer()
				awaitTrue(func() bool { return m.jobs.CountPending(sessionCleanupKind, "") == 0 })
				b.StartTimer()
			}
		})
	}
}

// BenchmarkDeleteRealm measures a deletion until its job ends. The time per user must not grow with the realm.
func BenchmarkDeleteRealm(b *testing.B) {
	for _, users := range []int{10_000, 100_000} {
		b.Run(fmt.Sprint("users=", users), func(b *testing.B) {
			m := startWithoutLog(b)
			for b.Loop() {
				b.StopTimer()
				m.mustOperate(b, http.MethodPost, "/json/global-config/realms?_action=create", `{"name":"shop","parentPath":"/"}`, http.StatusCreated)
				m.mustOperate(b, http.MethodPut, "/json/realms/root/realms/shop/realm-config/services/oauth-oidc", `{}`, http.StatusCreated)
				writeInParallel(b, users, func(ctx context.Context, n int) error {
					name := fmt.Sprint("user", n)
					user := identity.Identity{Realm: "/shop", Name: name, Attributes: map[string][]string{"mail": {name + "@example.com"}}}
					return m.store.PutIdentity(ctx, user, true)
				})
				b.StartTimer()
				status, text := m.request(b, http.MethodDelete, "/json/global-config/realms/L3Nob3A", nil, m.operatorHeader()...)
				if status != http.StatusOK && !strings.Contains(text, string(realm.Deleting)) {
					b.Fatalf("status %d: %s", status, text)
				}
				awaitTrue(func() bool {
					_, err := m.store.Document(b.Context(), realm.KindRealm, realm.Root, "/shop")
					return errors.Is(err, realm.ErrNoDocument)
				})
			}
			b.ReportMetric(float64(b.Elapsed().Microseconds())/float64(b.N*users), "µs/user")
		})
	}
}
