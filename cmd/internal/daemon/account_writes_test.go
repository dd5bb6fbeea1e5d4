package daemon

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"sojourn/cmd/internal/config"
	"sojourn/cts/session"
	"sojourn/http/server"
	"sojourn/internal/realm"
	"sojourn/internal/unavailable"
	"sojourn/internal/users/identity"
)

// startWithPausableJobs starts a member whose background writes fail while paused is true.
func startWithPausableJobs(t *testing.T) (m *member, paused *atomic.Bool) {
	t.Helper()
	paused = &atomic.Bool{}
	c := testConfig(t, func(c *config.Config) { c.Dev = true })
	c.beforeWrite = func(ctx context.Context) error {
		if paused.Load() && server.TransactionID(ctx) == "" {
			return &unavailable.Error{Reason: "background writes are paused"}
		}
		return nil
	}
	return start(t, c, nil), paused
}

// mustOperate sends an operator's request, and fails the test unless it gets the status want.
func (m *member) mustOperate(t testing.TB, method, path, body string, want int) {
	t.Helper()
	if status, text := m.request(t, method, path, strings.NewReader(body), m.operatorHeader()...); status != want {
		t.Fatalf("%s %s: status %d, want %d: %s", method, path, status, want, text)
	}
}

// awaitTrue polls until done returns true. The test's deadline limits the wait.
func awaitTrue(done func() bool) {
	for !done() {
		time.Sleep(5 * time.Millisecond)
	}
}

func TestClosedAccountHasNoSessionBeforeTheCleanup(t *testing.T) {
	t.Parallel()
	for method, body := range map[string]string{http.MethodDelete: "", http.MethodPut: `{"inetUserStatus":"Inactive"}`} {
		t.Run(method, func(t *testing.T) {
			t.Parallel()
			m, paused := startWithPausableJobs(t)
			if status, text := m.login(t, m.demo.Password); status != http.StatusOK {
				t.Fatalf("login: status %d: %s", status, text)
			}
			count := func(list func(context.Context, realm.Name, string, session.ID, int) ([]session.Session, error)) int {
				found, err := list(t.Context(), realm.Root, m.demo.User, session.ID{}, 10)
				if err != nil {
					t.Fatal(err)
				}
				return len(found)
			}
			paused.Store(true)
			m.mustOperate(t, method, "/json/realms/root/users/"+m.demo.User, body, http.StatusOK)
			if valid, revoked := count(m.store.ListUserSessions), count(m.store.ListCutOffSessions); valid != 0 || revoked != 1 {
				t.Fatalf("%d valid and %d revoked sessions before the cleanup, want 0 and 1", valid, revoked)
			}
			paused.Store(false)
			awaitTrue(func() bool { return count(m.store.ListCutOffSessions) == 0 })
		})
	}
}

func TestInterruptedRealmDeletionFinishes(t *testing.T) {
	t.Parallel()
	const (
		create  = "/json/global-config/realms?_action=create"
		shop    = `{"name":"shop","parentPath":"/"}`
		addUser = "/json/realms/root/realms/shop/users?_action=create"
	)
	m, paused := startWithPausableJobs(t)
	m.mustOperate(t, http.MethodPost, create, shop, http.StatusCreated)
	m.mustOperate(t, http.MethodPost, addUser, `{"username":"ann"}`, http.StatusCreated)
	records := identity.DirectoryRecords("/shop")
	if err := m.store.PutIdentity(t.Context(), identity.Identity{Realm: records, Name: "entry"}, false); err != nil {
		t.Fatal(err)
	}
	paused.Store(true)
	request, hangUp := context.WithCancel(t.Context())
	r, err := http.NewRequestWithContext(request, http.MethodDelete, m.base+"/json/global-config/realms/L3Nob3A", nil)
	if err != nil {
		t.Fatal(err)
	}
	r.Header.Set(m.operatorHeader()[0], m.operatorHeader()[1])
	state := func() (realm.State, error) {
		d, err := m.store.Document(t.Context(), realm.KindRealm, realm.Root, "/shop")
		return realm.StateOf(d), err
	}
	go func() {
		awaitTrue(func() bool { s, _ := state(); return s == realm.Deleting || request.Err() != nil })
		hangUp()
	}()
	if response, err := http.DefaultClient.Do(r); err == nil {
		t.Fatalf("status %d although the deletion cannot finish: %v", response.StatusCode, response.Body.Close())
	}
	m.mustOperate(t, http.MethodPost, addUser, `{"username":"late"}`, http.StatusNotFound)
	m.mustOperate(t, http.MethodPost, create, shop, http.StatusConflict)
	m.mustOperate(t, http.MethodPut, "/json/global-config/realms/L3Nob3A", shop, http.StatusConflict)

	paused.Store(false)
	awaitTrue(func() bool { _, err := state(); return errors.Is(err, realm.ErrNoDocument) })
	m.mustOperate(t, http.MethodPost, create, shop, http.StatusCreated)
	for _, name := range []realm.Name{"/shop", records} {
		if users, err := m.store.Identities(t.Context(), name, "", 10); err != nil || len(users) > 0 {
			t.Errorf("%s has the users %v, error %v", name, users, err)
		}
	}
}

func TestOnlyOneOfRacingUsersGetsALink(t *testing.T) {
	t.Parallel()
	m := start(t, testConfig(t, func(c *config.Config) { c.Dev = true }), nil)
	var created atomic.Int32
	var racers sync.WaitGroup
	for n := range 8 {
		racers.Go(func() {
			body := fmt.Sprintf(`{"username":"user%d","aliasList":["google-1093"]}`, n)
			switch status, text := m.request(t, http.MethodPost, "/json/realms/root/users?_action=create", strings.NewReader(body), m.operatorHeader()...); status {
			case http.StatusCreated:
				created.Add(1)
			case http.StatusConflict:
			default:
				t.Errorf("status %d: %s", status, text)
			}
		})
	}
	if racers.Wait(); created.Load() != 1 {
		t.Errorf("%d users have the link, want 1", created.Load())
	}
}

// A copy of a cluster has the closed realm, but not the job that deletes it.
func TestClosedRealmWithoutAJobIsDeleted(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		m := startSimulated(t)
		declared := realm.Document{Kind: realm.KindRealm, Realm: realm.Root, ID: "/beta", Body: []byte(`{"name":"beta","parentPath":"/","active":true}`)}
		if _, _, err := m.store.PutDocument(t.Context(), must(realm.WithState(declared, realm.Deleting)), realm.Precondition{}); err != nil {
			t.Fatal(err)
		}
		time.Sleep(removalCheckInterval)
		m.settle(t)
		if _, err := m.store.Document(t.Context(), declared.Kind, declared.Realm, declared.ID); !errors.Is(err, realm.ErrNoDocument) {
			t.Errorf("reading the realm: got %v, want that it is gone", err)
		}
	})
}
