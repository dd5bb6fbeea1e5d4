package testenv

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

// requireEnvVar turns a missing prerequisite from a skip into a failure. CI sets it once it has
// installed the programs.
const requireEnvVar = "REQUIRE_PROGRAMS"

// Program returns the path of an outside program, or skips the test if it is not installed. It also
// looks in /usr/sbin, where Debian installs servers but which is not on an ordinary user's PATH.
func Program(t testing.TB, name string) string {
	t.Helper()
	for _, candidate := range []string{name, filepath.Join("/usr/sbin", name)} {
		if path, err := exec.LookPath(candidate); err == nil {
			return path
		}
	}
	Missing(t, "the program "+name)
	return ""
}

// Missing skips a test that cannot run without the named prerequisite. With REQUIRE_PROGRAMS in the
// environment, it fails the test instead.
func Missing(t testing.TB, prerequisite string) {
	t.Helper()
	if os.Getenv(requireEnvVar) != "" {
		t.Fatalf("needs %s, and %s forbids skipping", prerequisite, requireEnvVar)
	}
	t.Skip("needs " + prerequisite)
}

// BrowserScripts returns the directory with the scripts of .ci/pages and their npm packages, or
// skips the test if BROWSER_SCRIPTS does not name one.
func BrowserScripts(t testing.TB) string {
	t.Helper()
	dir := os.Getenv("BROWSER_SCRIPTS")
	if dir == "" {
		t.Skip(`needs chromium, node and npm packages: set BROWSER_SCRIPTS, as ".ci/run pages" does`)
	}
	return dir
}
