package e2e

import (
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"sojourn/http/wire"
	"sojourn/internal/testenv"
)

// consolePassword is the password of all users that startConsoleServer creates.
const consolePassword = "Correct-Horse-7"

// startConsoleServer starts a server with the users "chief" (administrator), "desk" (support),
// "wall" (reader) and "anna" (no role). It returns the server and its URL for a browser.
func startConsoleServer(t *testing.T) (m *member, base string) {
	t.Helper()
	m = newMemberEnv(t).start(t)
	m.env.run(t, 0, "", "journeys", "add", "login", "--server", m.base(), "--secret", m.env.secretFile)
	for _, user := range []wire.User{
		{Name: "chief", Admin: new(true)},
		{Name: "desk", Attributes: map[string][]string{"sojournRole": {"support"}}},
		{Name: "wall", Attributes: map[string][]string{"sojournRole": {"reader"}}},
		{Name: "anna"},
	} {
		user.Password = consolePassword
		must(t, m.client(t).CreateUser(t.Context(), "/", user))
	}
	_, port, err := net.SplitHostPort(m.HTTP)
	must(t, err)
	return m, "http://localhost:" + port + "/am"
}

// runBrowserScript runs a script of .ci/pages with Node.js, and fails the test if the script fails.
func runBrowserScript(t *testing.T, name string, args ...string) {
	t.Helper()
	script := exec.CommandContext(t.Context(), "node", append([]string{filepath.Join(testenv.BrowserScripts(t), name)}, args...)...)
	script.Stdout, script.Stderr = t.Output(), t.Output()
	must(t, script.Run())
}

// TestConsoleScreens runs each script in .ci/pages/console against a new server. The scripts open a
// screen's pages and states, and check them with axe.
func TestConsoleScreens(t *testing.T) {
	scripts, err := os.ReadDir(filepath.Join(testenv.BrowserScripts(t), "console"))
	must(t, err)
	for _, script := range scripts {
		screen := strings.TrimSuffix(script.Name(), ".mjs")
		t.Run(screen, func(t *testing.T) {
			_, base := startConsoleServer(t)
			runBrowserScript(t, "console.mjs", base, consolePassword, screen)
		})
	}
}
