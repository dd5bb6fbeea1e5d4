package e2e

import (
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"sojourn/http/wire"
	"sojourn/internal/testenv"
)

// TestApplicationsInABrowser signs a user in to unmodified browser applications: the React page of
// docs/guides/app-development.md, Ping's SDK and that SDK's successor. Each request goes to the next of three
// members. BROWSER_SCRIPTS names a directory with the packages of .ci/pages.
func TestApplicationsInABrowser(t *testing.T) {
	packages := testenv.BrowserScripts(t)
	front := newLoadBalancer(t)
	react, reactFolder := webPage(t)
	ping, pingFolder := webPage(t)
	members := bootstrapCluster(t, 3, "--set", "http.publicURL="+front.site, "--set", "http.origins="+ping)
	args := []string{filepath.Join(packages, "applications.mjs"), front.site + "/am", react + "/", ping + "/", "ann", "Correct-Horse-7"}
	for _, m := range members {
		front.hosts = append(front.hosts, m.HTTP)
		args = append(args, m.base())
	}
	bundle(t, packages, filepath.Join(packages, "ping.js"), pingFolder)
	source := filepath.Join(packages, "app.jsx")
	must(t, os.WriteFile(source, []byte(strings.Replace(fileOfManual(t, "app-development.md", "app.jsx"), "http://localhost:8080", front.site, 1)), 0o600))
	bundle(t, packages, source, reactFolder)

	first := members[0]
	for _, realm := range []string{"/", "/alpha"} {
		must(t, first.client(t).CreateUser(t.Context(), realm, wire.User{Name: "ann", Password: "Correct-Horse-7"}))
	}
	for _, client := range [][]string{
		{"rota", "--consent", "--redirect", react + "/", "--logout-redirect", react + "/"}, {"ping", "--redirect", ping + "/"}, {"ping", "--realm", "/alpha", "--redirect", ping + "/"},
	} {
		first.env.run(t, 0, "", append([]string{"clients", "add", "--public", "--server", first.base(), "--secret", first.env.secretFile}, client...)...)
	}

	visit := exec.CommandContext(t.Context(), "node", args...)
	visit.Stdout, visit.Stderr = t.Output(), t.Output()
	must(t, visit.Run())
}

// webPage serves a page on a new origin. The page loads the script app.js from the returned directory.
func webPage(t *testing.T) (origin, folder string) {
	t.Helper()
	folder = t.TempDir()
	must(t, os.WriteFile(filepath.Join(folder, "index.html"), []byte(`<!doctype html><link rel="icon" href="data:,"><main></main><script src="app.js"></script>`), 0o600))
	s := httptest.NewServer(http.FileServer(http.Dir(folder)))
	t.Cleanup(s.Close)
	return strings.Replace(s.URL, "127.0.0.1", "localhost", 1), folder
}

// bundle builds a page's app.js with esbuild.
func bundle(t *testing.T, packages, source, folder string) {
	t.Helper()
	c := exec.CommandContext(t.Context(), filepath.Join(packages, "node_modules/.bin/esbuild"), source, "--bundle", "--jsx=automatic", "--log-level=error", "--outfile="+filepath.Join(folder, "app.js"))
	out, err := c.CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
}
