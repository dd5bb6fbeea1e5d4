package e2e

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"sojourn/internal/testenv"
	"sojourn/internal/users/ldap/sambatest"
)

// TestActiveDirectoryNewHire follows a new employee in Chromium, against three members and a domain
// controller with an unchanged schema. The service account has no write access. The script
// .ci/pages/new-hire.mjs plays the employee, and asks this test for the administrator's actions.
func TestActiveDirectoryNewHire(t *testing.T) {
	packages := testenv.BrowserScripts(t)
	domain := sambatest.Start(t)
	domain.AddUser("ann", sambatest.Attributes{"pwdLastSet": {"0"}})
	domain.AddGroup("Tier1", "ann")
	domain.AddGroup("HelpDesk", "Tier1")
	site, app := startClusterInDomain(t, domain)

	const resetPassword = "Reset-Horse-9"
	actions := map[string]func(){
		"rename":         func() { domain.Set(sambatest.DN("ann"), "sAMAccountName", "anna") },
		"lock":           func() { domain.Lock("ann") },
		"unlock":         func() { domain.Set(sambatest.DN("ann"), "lockoutTime", "0") },
		"reset password": func() { domain.SetPassword("ann", resetPassword) },
		"expire":         func() { domain.Expire("ann") },
	}
	script := exec.CommandContext(t.Context(), "node", filepath.Join(packages, "new-hire.mjs"), site+"/am", app, sambatest.Password, resetPassword)
	script.Stderr = t.Output()
	confirmations, err := script.StdinPipe()
	must(t, err)
	output, err := script.StdoutPipe()
	must(t, err)
	must(t, script.Start())
	for lines := bufio.NewScanner(output); lines.Scan(); {
		t.Log(lines.Text())
		if action := actions[lines.Text()]; action != nil {
			action()
			fmt.Fprintln(confirmations, "done")
		}
	}
	must(t, script.Wait())
}

// startClusterInDomain starts three members whose realm /corp has its users in the domain. It returns
// the cluster's public URL, and the redirect URI of the OAuth client "tickets".
func startClusterInDomain(t *testing.T, domain *sambatest.Domain) (site, app string) {
	t.Helper()
	config := filepath.Join(t.TempDir(), "sojourn.yaml")
	must(t, os.WriteFile(config, fmt.Appendf(nil,
		"ldap: [{realm: /corp, type: active-directory, servers: [%q], caFile: %q, bindDN: %q, passwordFile: %q, baseDN: %q, writable: [userPassword], timeout: 30s}]\n",
		domain.URL, domain.CAFile, sambatest.Reader, domain.PasswordFile, sambatest.BaseDN), 0o600))
	front := newLoadBalancer(t)
	members := bootstrapCluster(t, 3, "--config", config, "--set", "http.publicURL="+front.site, "--set", longTimeoutFlag)
	for _, m := range members {
		front.hosts = append(front.hosts, m.HTTP)
	}
	app, _ = webPage(t)
	for _, command := range [][]string{
		{"realms", "create", "/corp"},
		{"journeys", "add", "login", "passkey", "authenticator-app", "remember-me", "--realm", "/corp"},
		{"clients", "add", "tickets", "--public", "--redirect", app + "/", "--realm", "/corp"},
	} {
		members[0].env.run(t, 0, "", append(command, "--server", members[0].base(), "--secret", members[0].env.secretFile)...)
	}
	return front.site, app + "/"
}
