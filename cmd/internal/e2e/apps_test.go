package e2e

import (
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"sojourn/internal/testenv"
)

// TestAMSDKAppInABrowser opens the web page of docs/guides/am-sdks.md in a browser, and follows its redirects to the
// login page and back. BROWSER_SCRIPTS names a directory with the packages of .ci/pages.
func TestAMSDKAppInABrowser(t *testing.T) {
	packages := testenv.BrowserScripts(t)
	text := fileOfManual(t, "am-sdks.md", "app.html")
	app := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "text/html")
		_, _ = io.WriteString(w, text)
	}))
	t.Cleanup(app.Close)
	origin := strings.Replace(app.URL, "127.0.0.1", "localhost", 1)

	p := newMemberEnv(t)
	m := p.start(t, "--set", "http.origins="+origin)
	must(t, m.client(t).PutSettings(t.Context(), "/", "validation", []byte(`{"validGotoDestinations":["`+origin+`/*"]}`)))
	_, port, err := net.SplitHostPort(m.HTTP)
	must(t, err)
	text = strings.Replace(text, "http://localhost:8080/am", "http://localhost:"+port+"/am", 1)
	visit := exec.CommandContext(t.Context(), "node", filepath.Join(packages, "app.mjs"), origin+"/", p.seed.User, p.seed.Password)
	visit.Stdout, visit.Stderr = t.Output(), t.Output()
	must(t, visit.Run())
}

// fileOfManual returns the content of the file called name that a page of docs/guides shows.
func fileOfManual(t *testing.T, page, name string) string {
	t.Helper()
	manual, err := os.ReadFile(filepath.Join("../../../docs/guides", page))
	must(t, err)
	_, block, _ := strings.Cut(string(manual), "<!-- file "+name+" -->\n```")
	_, text, _ := strings.Cut(block, "\n")
	text, _, found := strings.Cut(text, "```\n")
	if !found {
		t.Fatalf("docs/guides/%s has no %s", page, name)
	}
	return text
}
