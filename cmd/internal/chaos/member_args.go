package chaos

import (
	"bytes"
	"context"
	"os/exec"
	"slices"
)

// memberArgs returns the command-line arguments for all members, and further ones for members that
// run this binary. otherBinaries are the executables of other releases, of which empty ones are
// ignored.
//
// Members must not upgrade the load's cheap password hashes to argon2id. Each upgrade is a user
// change, which waits for a killed member's read lease and would count as a stalled login. Releases
// before 0.3.0 never upgrade hashes, and reject the setting.
func memberArgs(ctx context.Context, otherBinaries ...string) (all, current []string) {
	all = []string{"--set", "limits.minFreeDisk=64MiB"}
	keepHashes := []string{"--set", "argon2.keepImported=true"}
	if slices.ContainsFunc(otherBinaries, func(binary string) bool { return binary != "" && !supportsKeepImported(ctx, binary) }) {
		return all, keepHashes
	}
	return append(all, keepHashes...), nil
}

// supportsKeepImported reports whether a binary's sample configuration has argon2.keepImported. It
// returns false if the binary cannot be run, which starting the members then reports.
func supportsKeepImported(ctx context.Context, binary string) bool {
	sample, err := exec.CommandContext(ctx, binary, "config", "sample").Output() //nolint:gosec // the operator named the binary
	return err == nil && bytes.Contains(sample, []byte("keepImported:"))
}
