package e2e

import (
	"bufio"
	"io"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// runGuideCLI runs a program of docs/guides/command-line-apps.md. It calls logIn with the URL that the
// program asks the user to open, and checks that the program then greets the user.
func runGuideCLI(t *testing.T, programs, name, issuer string, logIn func(address string)) {
	t.Helper()
	source := filepath.Join(programs, name)
	must(t, os.WriteFile(source, []byte(fileOfManual(t, "command-line-apps.md", name)), 0o600))
	program := exec.CommandContext(t.Context(), "node", source)
	program.Env, program.Stderr = append(os.Environ(), "ISSUER="+issuer), t.Output()
	pipe, err := program.StdoutPipe()
	must(t, err)
	must(t, program.Start())
	output := bufio.NewReader(pipe)
	prompt, err := output.ReadString('\n')
	must(t, err)
	logIn(regexp.MustCompile(`http\S+`).FindString(prompt))
	rest, _ := io.ReadAll(output)
	if err := program.Wait(); err != nil || !strings.Contains(string(rest), "Logged in as user0") {
		t.Errorf("%s printed %q and ended with %v", name, rest, err)
	}
}

// testCommandLineApps logs in to a sub-realm with openid-client, by the device flow and by a loopback
// redirect.
func testCommandLineApps(t *testing.T, m *member, site, programs string) {
	registerClient(t, m, "deploy-cli", "--realm", "/alpha", "--public", "--device", "--redirect", "http://127.0.0.1/callback", "--name", "Deploy CLI")
	m.env.run(t, 0, "", "realms", "set", "/alpha", "oauth-oidc", "deviceCodeConfig.devicePollInterval=1", "--server", m.base(), "--secret", m.env.secretFile)
	for _, issuer := range []string{site + "/am/oauth2/alpha", site + "/am/oauth2/realms/root/realms/alpha"} {
		runGuideCLI(t, programs, "login-device.mjs", issuer, func(address string) {
			user := newBrowser(t, "user0", cheapPassword)
			loginURL, _, err := user.visit(address, nil, site+"/am/XUI/")
			must(t, err)
			if page, err := user.open(loginURL, nil); err != nil || !strings.Contains(page.body, "Deploy CLI") {
				t.Errorf("the login page does not name the application: %s, %v", afterBody(page.body), err)
			}
			_, page, err := user.visit(loginURL, nil, "")
			must(t, err)
			form := url.Values{"user_code": {hiddenField(page.body, "user_code")}, "csrf": {hiddenField(page.body, "csrf")}, "decision": {"allow"}}
			if page, err = user.open(issuer+"/device/user", form); err != nil || !strings.Contains(page.body, "Device connected") {
				t.Fatalf("the approval leads to %d %s, %v", page.status, afterBody(page.body), err)
			}
		})
	}
	runGuideCLI(t, programs, "login-loopback.mjs", site+"/am/oauth2/alpha", func(address string) {
		_, _, err := newBrowser(t, "user0", cheapPassword).visit(address, nil, "")
		must(t, err)
	})
}
