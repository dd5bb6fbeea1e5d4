package e2e

import (
	"path/filepath"
	"strings"
	"testing"

	"sojourn/http/wire"
	"sojourn/internal/testenv"
)

// TestStoredHostsInABrowser sets the public URL and an OpenLDAP directory in the console of one member, and uses them at
// the two others.
func TestStoredHostsInABrowser(t *testing.T) {
	testenv.BrowserScripts(t)
	ldapAddress := startSlapd(t, []*testUser{{name: "ann", email: "ann@example.com", password: "Ann-in-LDAP-7"}, {name: "sojourn", email: "s@example.com", password: "s3cret"}})
	env := newMemberEnv(t)
	env.data = filepath.Join(t.TempDir(), "data") // without what --dev has stored
	first := env.start(t, "--cluster", "127.0.0.1:0")
	var bases []string
	for _, m := range []*member{first, joinNewMember(t, first, "second"), joinNewMember(t, first, "third")} {
		bases = append(bases, strings.Replace(m.base(), "127.0.0.1", "localhost", 1))
	}
	operator := []string{"--server", first.base(), "--secret", env.secretFile}
	env.run(t, 0, "", append([]string{"realms", "create", "/staff"}, operator...)...)
	must(t, first.client(t).CreateUser(t.Context(), "/", wire.User{Name: "chief", Admin: new(true), Password: consolePassword}))
	runBrowserScript(t, "stored-hosts.mjs", append([]string{consolePassword, ldapAddress}, bases...)...)
}
