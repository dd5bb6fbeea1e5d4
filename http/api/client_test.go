package api_test

import (
	"bytes"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"sojourn/http/api/apitest"
	"sojourn/http/client"
	"sojourn/http/wire"
	"sojourn/internal/unavailable"
)

// The methods of the Go client work against the server.
func TestThroughClient(t *testing.T) {
	r := apitest.New(t)
	c := r.Client(t)
	ctx := t.Context()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	token, s := r.Login("/alpha", "bjensen")
	own := wire.TokenID(token)

	v, err := c.Validate(ctx, own)
	must(err)
	if v != (wire.Validation{Valid: true, SessionUID: "ctx-bjensen", UID: "bjensen", Realm: "/alpha"}) {
		t.Errorf("validate: %+v", v)
	}
	info, err := c.InfoAndTouch(ctx, own)
	must(err)
	if info.Username != "bjensen" || !info.MaxSessionExpirationTime.Equal(s.MaxExpires()) || len(info.Properties) != 3 {
		t.Errorf("info: %+v", info)
	}
	fresh, err := c.Refresh(ctx, own)
	must(err)
	if fresh.MaxTime != 7200 || fresh.UID != "bjensen" {
		t.Errorf("refresh: %+v", fresh)
	}
	properties, err := c.SetSessionProperties(ctx, own, wire.Properties{{Name: "am.x", Value: "ü\"7"}})
	must(err)
	if len(properties) != 3 || properties[2].Value != "ü\"7" {
		t.Errorf("properties: %+v", properties)
	}
	list, err := c.SessionsOf(ctx, "/alpha", "bjensen")
	must(err)
	if len(list) != 1 || list[0].Handle != string(s.ID.Handle()) {
		t.Fatalf("sessions: %+v", list)
	}
	results, err := c.LogoutByHandle(ctx, list[0].Handle)
	must(err)
	if !results[list[0].Handle] {
		t.Errorf("logoutByHandle returned %v, want true for the handle", results)
	}
	if _, err := c.Info(ctx, own); !client.IsStatus(err, http.StatusUnauthorized) {
		t.Errorf("info of an ended session: got %v, want 401", err)
	}
	if ended, err := c.Logout(ctx, own); err != nil || ended {
		t.Errorf("logout of an ended session: got %t, %v; want false and no error", ended, err)
	}
	token, _ = r.Login("/alpha", "bjensen")
	must(c.LogoutByUser(ctx, "/alpha", "bjensen"))
	if v, err := c.Peek(ctx, wire.TokenID(token)); err != nil || v.Valid {
		t.Errorf("peek: %+v, %v", v, err)
	}

	admin := true
	must(c.CreateUser(ctx, "/", wire.User{Name: "root", Password: "Ch4ng31t", Admin: &admin, Attributes: map[string][]string{"mail": {"r@example.com"}}}))
	if err := c.CreateUser(ctx, "/", wire.User{Name: "root", Password: "Ch4ng31t"}); !client.IsStatus(err, http.StatusConflict) {
		t.Errorf("create again: %v", err)
	}
	u, err := c.UpdateUser(ctx, "/", wire.User{Name: "ROOT", Status: "Inactive", Attributes: map[string][]string{"mail": {}}})
	must(err)
	if u.Name != "root" || u.Status != "Inactive" || len(u.Attributes) != 0 || u.Admin == nil || !*u.Admin {
		t.Errorf("update: %+v", u)
	}
	var lines strings.Builder
	for i := range 1200 {
		fmt.Fprintf(&lines, `{"username":"u%04d","_hash":"$2b$04$abcdefghijklmnopqrstuuV6b1k1iRTRjnJvOeEfr8dtTPKfy2nOO"}`+"\n", i)
	}
	report, err := c.ImportUsers(ctx, "/alpha", strings.NewReader(lines.String()), false, nil)
	must(err)
	if report.Created != 1200 {
		t.Errorf("import: %+v", report)
	}
	n := 0
	for u, err := range c.Users(ctx, "/alpha") {
		must(err)
		if want := fmt.Sprintf("u%04d", n); u.Name != want {
			t.Fatalf("user %d is %s", n, u.Name)
		}
		n++
	}
	if n != 1200 {
		t.Errorf("%d users", n)
	}
	must(c.DeleteUser(ctx, "/alpha", "u0007"))
	if _, err := c.User(ctx, "/alpha", "u0007"); !client.IsStatus(err, http.StatusNotFound) {
		t.Errorf("reading a deleted user: got %v, want 404", err)
	}

	must(c.CreateRealm(ctx, "/", "beta"))
	realms, err := c.Realms(ctx)
	must(err)
	if strings.Join(realms, " ") != "/ /beta" {
		t.Errorf("realms: %v", realms)
	}
	must(c.DeleteRealm(ctx, "/beta"))
	made, err := c.PutNode(ctx, "/alpha", "DataStoreDecisionNode", apitest.NodeID, []byte(`{}`))
	must(err)
	madeTree, err := c.PutTree(ctx, "/alpha", "a b", []byte(apitest.Tree))
	must(err)
	nodes, err := c.Nodes(ctx, "/alpha")
	must(err)
	trees, err := c.Trees(ctx, "/alpha")
	must(err)
	if !made || !madeTree || len(nodes) != 1 || len(trees) != 1 {
		t.Errorf("node created: %t, tree created: %t; got %d nodes and %d trees, want one of each", made, madeTree, len(nodes), len(trees))
	}
	must(c.DeleteTree(ctx, "/alpha", "a b"))
	must(c.DeleteNode(ctx, "/alpha", "DataStoreDecisionNode", apitest.NodeID))
	must(c.PutSettings(ctx, "/alpha", "authentication", []byte(`{"core":{"orgConfig":"X"}}`)))
	if raw, err := c.Settings(ctx, "/alpha", "authentication"); err != nil || !bytes.Contains(raw, []byte(`"orgConfig":"X"`)) {
		t.Errorf("settings: %s, %v", raw, err)
	}

	// A backup may exceed the usual limit for request bodies.
	r.BackupData = bytes.Repeat([]byte("backup. "), 1<<20)
	var backup bytes.Buffer
	must(c.Backup(ctx, &backup))
	r.BackupData = nil
	must(c.Restore(ctx, &backup))
	if len(r.BackupData) != 8<<20 {
		t.Errorf("restored %d bytes", len(r.BackupData))
	}
	version, err := c.Version(ctx)
	must(err)
	if version.Version != "8.0.1" {
		t.Errorf("version: %+v", version)
	}
	must(c.Ready(ctx))
	r.HealthErr = &unavailable.Error{Reason: "no leader"}
	if err := c.Ready(ctx); !client.IsStatus(err, http.StatusServiceUnavailable) {
		t.Errorf("ready: %v", err)
	}
}
