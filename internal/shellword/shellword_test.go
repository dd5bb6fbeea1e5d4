package shellword_test

import (
	"os/exec"
	"slices"
	"strings"
	"testing"

	"sojourn/internal/shellword"
	"sojourn/internal/testenv"
)

func TestShellSplitsJoinedWords(t *testing.T) {
	shell := testenv.Program(t, "sh")
	words := []string{"ann@example.com", "", "a b", "it's", `"$(exit 1)"`, "a;b", "*", "~", "a\nb", `a\`, "Jörg", "#"}
	out, err := exec.CommandContext(t.Context(), shell, "-c", `printf '%s\0' `+shellword.Join(words...)).Output()
	if got := strings.Split(strings.TrimSuffix(string(out), "\x00"), "\x00"); err != nil || !slices.Equal(got, words) {
		t.Errorf("the shell read %q, want %q (%v)", got, words, err)
	}
	if got := shellword.Join("users", "show", "ann@example.com"); got != "users show ann@example.com" {
		t.Errorf("plain words are quoted: %s", got)
	}
}
