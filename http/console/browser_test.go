package console_test

import (
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"sojourn/internal/testenv"
)

// TestBrowser checks the pages that refresh themselves in Chromium, in each scene. BROWSER_SCRIPTS names a
// directory with the packages of .ci/pages. PICTURES, if set, names a directory for screenshots.
func TestBrowser(t *testing.T) {
	packages := testenv.BrowserScripts(t)
	s := newServer(t)
	s.Mux.HandleFunc("/scene", func(_ http.ResponseWriter, r *http.Request) {
		if scene := r.URL.Query().Get("name"); scene == "locked" {
			s.AddLockedUser("anna")
		} else {
			s.AddSampleData(scene)
		}
	})
	s.Mux.HandleFunc("/as", func(w http.ResponseWriter, r *http.Request) {
		token, _ := s.Login("/", r.URL.Query().Get("name"))
		http.SetCookie(w, &http.Cookie{Name: "iPlanetDirectoryPro", Value: string(token), Path: "/"})
	})
	server := httptest.NewServer(s.Mux)
	defer server.Close()
	script := exec.CommandContext(t.Context(), "node", filepath.Join(packages, "wall.mjs"), server.URL, os.Getenv("PICTURES"))
	script.Stdout, script.Stderr = t.Output(), t.Output()
	if err := script.Run(); err != nil {
		t.Fatal(err)
	}
}
