package e2e

import (
	"testing"

	"sojourn/http/client"
	"sojourn/internal/testenv"
)

// TestOperatorsInABrowser has an administrator, a support user and a reader use the console to help
// a user who is locked out.
func TestOperatorsInABrowser(t *testing.T) {
	testenv.BrowserScripts(t)
	m, base := startConsoleServer(t)
	for _, name := range []string{"nobody", "anna", "anna", "anna", "anna", "anna"} {
		if _, err := m.client(t).Start(t.Context(), client.Journey{Username: name, Password: "x"}); err == nil {
			t.Fatalf("%s signed in with a wrong password", name)
		}
	}
	runBrowserScript(t, "operate.mjs", base, consolePassword)
}
