package daemon

import (
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"sojourn/cts/record"
	"sojourn/http/wire"
	"sojourn/internal/realm"
	"sojourn/internal/testenv"
	"sojourn/internal/users/identity"
)

// The test deletes and disables directly in the store, which leaves what an interrupted request to 0.4.0 left.
func TestOrphansGrantNoAccess(t *testing.T) {
	testenv.SkipUnlessSlow(t, "runs a member for a virtual minute")
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		m := startSimulated(t)
		ctx := t.Context()
		send := func(status int, method, path, body string, headers ...string) {
			t.Helper()
			e := exchange{caller: "operator", method: method, path: path, body: []string{body}, headers: headers}
			if got := must(e.send(ctx, m.transport, m.member, nil)); got.status != status {
				t.Errorf("%s %s: status %d, want %d: %s", method, path, got.status, status, got.body)
			}
		}
		createRealm := func(status int) {
			send(status, http.MethodPost, "/json/global-config/realms?_action=create&"+wire.ParamDefaultJourney+"=true", `{"name":"beta","parentPath":"/","active":true,"aliases":[]}`)
		}
		createRealm(http.StatusCreated)
		for name, home := range map[string]string{"active": "root", "deleted": "root", "disabled": "root", "homeless": "beta"} {
			send(http.StatusCreated, http.MethodPut, "/json/realms/"+home+"/users/"+name, `{"userpassword":"Correct-Horse-7"}`)
			send(http.StatusOK, http.MethodPost, "/json/realms/"+home+"/authenticate", "", "X-OpenAM-Username: "+name, "X-OpenAM-Password: Correct-Horse-7")
		}
		must(m.store.Commit(ctx, record.DeleteIdentity{Realm: realm.Root, Name: "deleted"}.Transaction()))
		must(m.store.UpdateIdentity(ctx, realm.Root, "disabled", identity.SetStatus{Status: identity.Inactive}))
		must(m.store.DeleteDocument(ctx, realm.KindRealm, realm.Root, "/beta", realm.Precondition{}))
		if err := m.sweepOrphansOnce(ctx); err != nil { // ends nothing, because the cluster has had its sweep
			t.Fatal(err)
		}
		if left := readState(t, m).sessions; len(left) != 4 {
			t.Fatalf("%d sessions exist, want 4", len(left))
		}

		must(m.store.DeleteDocument(ctx, realm.KindMigration, realm.Root, orphanSweepID, realm.Precondition{}))
		time.Sleep(time.Minute)
		if left := readState(t, m).sessions; len(left) != 1 || left[0].Principal.Username != "active" {
			t.Errorf("%d sessions are left, want only that of the active user", len(left))
		}
		createRealm(http.StatusConflict)
		send(http.StatusOK, http.MethodDelete, "/json/global-config/realms/L2JldGE", "")
		createRealm(http.StatusCreated)
		send(http.StatusNotFound, http.MethodGet, "/json/realms/beta/users/homeless", "")

		// The same realm is orphaned again while the first deletion's job is still stored.
		send(http.StatusCreated, http.MethodPut, "/json/realms/beta/users/homeless", "{}")
		must(m.store.DeleteDocument(ctx, realm.KindRealm, realm.Root, "/beta", realm.Precondition{}))
		send(http.StatusOK, http.MethodDelete, "/json/global-config/realms/L2JldGE", "")
		createRealm(http.StatusCreated)
	})
}
