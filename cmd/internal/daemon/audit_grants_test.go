package daemon

import (
	"fmt"
	"path/filepath"
	"testing"
	"time"

	"sojourn/cmd/internal/config"
	"sojourn/cts/grant"
)

// The audit log records the grant that a user gives to an application, and its revocation.
func TestAuditOfGrants(t *testing.T) {
	t.Parallel()
	folder := filepath.Join(t.TempDir(), "audit")
	m := start(t, testConfig(t, func(c *config.Config) { c.Audit.Dir = folder }), nil)
	g, err := m.grants.NewGrant(t.Context(), grant.Grant{Realm: "/", Client: "app", Username: "demo", Scopes: []string{"openid"}})
	if err == nil {
		err = m.grants.RedeemCode(t.Context(), grant.Token{Grant: g, Kind: grant.Code, Expires: time.Now().Add(time.Minute)}, time.Hour)
	}
	if err == nil {
		err = m.grants.Revoke(t.Context(), g)
	}
	if err != nil {
		t.Fatal(err)
	}
	if err := m.stop(); err != nil {
		t.Fatal(err)
	}
	said := ""
	for _, e := range auditEvents(t, folder, "activity") {
		if e.Component == "OAuth" {
			said += fmt.Sprintln(e.Name, e.Operation, e.User != "", e.ObjectID == e.TrackingIDs[0], e.Before, e.After)
		}
	}
	if want := "OAUTH2-GRANT-CREATED CREATE true true map[] map[client_id:app scope:[openid]]\n" +
		"OAUTH2-GRANT-REVOKED DELETE true true map[client_id:app scope:[openid]] map[]\n"; said != want {
		t.Errorf("events:\n%s", said)
	}
}
