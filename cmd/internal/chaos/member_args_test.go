//go:build unix

package chaos

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
)

func TestMembersOfOtherReleasesKeepImportedHashes(t *testing.T) {
	const setting = "argon2.keepImported=true"
	for sample, supported := range map[string]bool{"keepImported: false": true, "memory: 19MiB": false} {
		binary := filepath.Join(t.TempDir(), "sojourn")
		if err := os.WriteFile(binary, []byte("#!/bin/sh\necho '"+sample+"'\n"), 0o700); err != nil {
			t.Fatal(err)
		}
		all, current := memberArgs(t.Context(), "", binary)
		if slices.Contains(all, setting) != supported || slices.Contains(current, setting) == supported {
			t.Errorf("sample %q: all members get %q, and those of this release also %q", sample, all, current)
		}
	}
}
