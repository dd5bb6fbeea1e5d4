package e2e

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"sojourn/internal/testenv"
)

// TestGoClientImportPaths compiles a program that was written for release 0.3.0. It uses a separate
// module, which cannot import internal packages, as a user's program would.
func TestGoClientImportPaths(t *testing.T) {
	testenv.SkipUnlessSlow(t, "compiles another module")
	root, err := filepath.Abs("../../..")
	must(t, err)
	dir := t.TempDir()
	must(t, os.CopyFS(dir, os.DirFS("testdata/goclient")))
	// With this module's requirements and checksums, the build needs no network.
	for _, name := range []string{"go.mod", "go.sum"} {
		content, err := os.ReadFile(filepath.Join(root, name))
		must(t, err)
		must(t, os.WriteFile(filepath.Join(dir, name), content, 0o600))
	}
	for _, args := range [][]string{
		{"mod", "edit", "-module", "example.com/app", "-require", module + "@v0.0.0", "-replace", module + "=" + root},
		{"build", "-o", os.DevNull, "."},
	} {
		cmd := exec.CommandContext(t.Context(), "go", args...)
		cmd.Dir = dir
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("go %v: %v\n%s", args, err, out)
		}
	}
}
