package membership_test

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"sojourn/cts/internal/disk"
	"sojourn/cts/internal/membership"
)

func TestDamagedBootstrapVoteIsRejected(t *testing.T) {
	for name, text := range map[string]string{"no JSON": "{", "later version": `{"Version":2}`} {
		path := filepath.Join(t.TempDir(), "PROMISE")
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		var damaged *disk.DamagedError
		if err := membership.New(membership.Options{VoteFile: path}).LoadBootstrapVote(); !errors.As(err, &damaged) {
			t.Errorf("%s: LoadBootstrapVote = %v, want a DamagedError", name, err)
		}
	}
}
