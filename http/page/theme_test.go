package page_test

import (
	"maps"
	"net"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"sojourn/internal/testenv"
)

// TestBrowser checks all pages in Chromium. BROWSER_SCRIPTS names a directory with the packages of .ci/pages. PICTURES, if
// set, names a directory for screenshots.
func TestBrowser(t *testing.T) {
	packages := testenv.BrowserScripts(t)
	g := newGallery(t)
	g.offerAllLinks()
	s := httptest.NewServer(g.http)
	defer s.Close()
	_, port, err := net.SplitHostPort(s.Listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	args := append([]string{filepath.Join(packages, "look.mjs"), "http://localhost:" + port + "/am", os.Getenv("PICTURES")}, slices.Sorted(maps.Keys(gallerySteps()))...)
	out, err := exec.CommandContext(t.Context(), "node", args...).CombinedOutput()
	if err != nil {
		t.Errorf("%v\n%s", err, out)
	}
	given := strings.Join(g.passkeys, "\n")
	for _, part := range []string{`"type":"webauthn.create"`, `"type":"webauthn.get"`} {
		if !strings.Contains(given, part) {
			t.Errorf("no passkey has %s:\n%s", part, given)
		}
	}
}
