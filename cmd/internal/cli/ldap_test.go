package cli

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"sojourn/internal/users/ldap/sambatest"
)

// runLDAPTest runs "sojourn ldap test" with a configuration file that has only the ldap list.
func runLDAPTest(t *testing.T, list string, args ...string) (code int, output string) {
	t.Helper()
	file := filepath.Join(t.TempDir(), "sojourn.yaml")
	if err := os.WriteFile(file, []byte("ldap: "+list), 0o600); err != nil {
		t.Fatal(err)
	}
	var out strings.Builder
	env := Env{Stdin: strings.NewReader(""), Stdout: &out, Stderr: &out}
	return Main(t.Context(), env, append([]string{"ldap", "test", "--config", file}, args...)), out.String()
}

func TestLDAPTestNeedsOneValidDirectory(t *testing.T) {
	const rest = "servers: [ldaps://ldap.invalid], baseDN: dc=example}"
	for list, want := range map[string]string{
		"[]":                                  `no "ldap" entry`,
		"[{realm: /, type: ad, " + rest + "]": "ldap[0].type",
		"[{realm: /a, " + rest + ", {realm: /b, " + rest + "]": "/a, /b",
	} {
		if code, output := runLDAPTest(t, list); code == 0 || !strings.Contains(output, want) {
			t.Errorf("%s: exit code %d, %s", list, code, output)
		}
	}
}

func TestActiveDirectoryLDAPTest(t *testing.T) {
	dc := sambatest.Start(t)
	dc.AddUser("ann", nil)
	dc.AddGroup("Tier1", "ann")
	dc.AddGroup("HelpDesk", "Tier1")
	dc.Expire("ann")
	list := fmt.Sprintf("[{realm: /corp, type: active-directory, servers: [%s], caFile: %s, bindDN: %s, passwordFile: %s, baseDN: '%s', timeout: 1m}]",
		dc.URL, dc.CAFile, sambatest.Reader, dc.PasswordFile, sambatest.BaseDN)
	for _, tc := range []struct {
		old, replacement, user string
		code                   int
		want                   []string
	}{
		{user: `CORP\ann`, want: []string{"corp.example.com (CORP)", "is the user ann", "expiry date", "HelpDesk", "mail: ann@example.com", "add userPassword"}},
		{user: "nobody", code: 1, want: []string{"no entry matches"}},
		{old: "'DC=", replacement: "'CN=Builtin,DC=", user: "ann", code: 1, want: []string{sambatest.DN("ann")}},
		{old: "type: active-directory, ", want: []string{"set type to active-directory"}},
		{old: "caFile: " + dc.CAFile + ", ", code: 1, want: []string{"set caFile"}},
		{old: "reader@", replacement: "nobody@", code: 1, want: []string{"check bindDN"}},
		{old: "reader@", replacement: "ann@", code: 1, want: []string{"extend the account"}},
		{old: "'DC=", replacement: "'OU=None,DC=", code: 1, want: []string{"baseDN exists"}},
		{old: dc.URL + "]", replacement: strings.Replace(dc.URL, "ldaps", "ldap", 1) + "], plaintext: true", code: 1, want: []string{"requires encryption"}},
	} {
		code, output := runLDAPTest(t, strings.Replace(list, tc.old, tc.replacement, 1), strings.Fields(tc.user)...)
		for _, want := range tc.want {
			if code != tc.code || !strings.Contains(output, want) {
				t.Errorf("%q for %q: exit code %d; want %d and %q in:\n%s", tc.replacement, tc.old, code, tc.code, want, output)
			}
		}
	}
}
