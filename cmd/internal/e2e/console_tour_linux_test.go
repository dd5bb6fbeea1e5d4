package e2e

import (
	"bufio"
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"sojourn/http/wire"
	"sojourn/internal/testenv"
)

// TestConsoleTour sets up a new cluster of three members in Chromium, with only the admin console:
// branding, a group, an invitation, and an application that is limited to the group and requires MFA.
// The user signs in to that application, and loses its session when disabled. The leader is killed on
// the way. The script .ci/pages/console-tour.mjs plays both people.
func TestConsoleTour(t *testing.T) {
	packages := testenv.BrowserScripts(t)
	for _, inputDevice := range []string{"mouse", "keyboard"} {
		t.Run(inputDevice, func(t *testing.T) {
			cluster, base := startConsoleCluster(t)
			app := newExpressApp(t, "wiki")

			script := exec.CommandContext(t.Context(), "node", filepath.Join(packages, "console-tour.mjs"), base, consolePassword, app.url, inputDevice)
			answerScript(t, script, func(request string) (reply string) {
				switch secret, startsApp := strings.CutPrefix(request, "start the application with secret "); {
				case startsApp:
					app.start(t, packages, base+"/oauth2", secret)
				case request == "read the invitation":
					return cluster.mailbox.takeURL(t, "ann@example.com")
				case request == "kill the leader":
					cluster.members[cluster.findLeader(t)].kill(t)
				default:
					t.Fatalf("unknown request %q", request)
				}
				return "done"
			})
		})
	}
}

// TestEditorTour changes the journey Login in Chromium, on three members that take turns to serve requests. An
// administrator adds a retry limit, tries it, saves the run as a test, publishes it, sees a login on the new edge,
// and rolls back while another login is in progress. The script is .ci/pages/editor-tour.mjs.
func TestEditorTour(t *testing.T) {
	packages := testenv.BrowserScripts(t)
	for _, inputDevice := range []string{"mouse", "keyboard"} {
		t.Run(inputDevice, func(t *testing.T) {
			cluster, base := startConsoleCluster(t)
			must(t, cluster.newOperatorClient(t).CreateUser(t.Context(), "/", wire.User{Name: "ann", Password: consolePassword}))
			script := exec.CommandContext(t.Context(), "node", filepath.Join(packages, "editor-tour.mjs"), base, consolePassword, inputDevice)
			answerScript(t, script, func(request string) (reply string) {
				if request != "run the stored tests" {
					t.Fatalf("unknown request %q", request)
				}
				cluster.runCommand(t, 2, "journeys", "test", "--stored", "Login")
				return "done"
			})
		})
	}
}

// startConsoleCluster starts three members behind a proxy, with the administrator "chief". It returns the proxy's
// base URL.
func startConsoleCluster(t *testing.T) (_ *testCluster, base string) {
	t.Helper()
	proxy := newLoadBalancer(t)
	cluster := startTestCluster(t, "", 3, "--set", "http.publicURL="+proxy.site, "--set", longTimeoutFlag)
	proxy.hosts = cluster.addresses
	must(t, cluster.newOperatorClient(t).CreateUser(t.Context(), "/", wire.User{Name: "chief", Password: consolePassword, Admin: new(true)}))
	return cluster, proxy.site + "/am"
}

// answerScript runs a script, and replies to each line of its output that starts with "? ".
func answerScript(t *testing.T, script *exec.Cmd, answer func(request string) string) {
	t.Helper()
	script.Stderr = t.Output()
	replies, err := script.StdinPipe()
	must(t, err)
	output, err := script.StdoutPipe()
	must(t, err)
	must(t, script.Start())
	for lines := bufio.NewScanner(output); lines.Scan(); {
		if request, ok := strings.CutPrefix(lines.Text(), "? "); ok {
			fmt.Fprintln(replies, answer(request))
		} else {
			t.Log(lines.Text())
		}
	}
	must(t, script.Wait())
}
