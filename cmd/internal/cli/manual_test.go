package cli

import (
	"bytes"
	"flag"
	"os"
	"testing"

	"sojourn/cmd/internal/cli/command"
)

var rewrite = flag.Bool("rewrite", false, "write what is generated in docs anew")

// The reference pages for settings, commands, configuration and nodes match what the binary generates.
func TestReferencesAreUpToDate(t *testing.T) {
	for page, of := range map[string]string{
		"reference/realm-settings.md":   "settings",
		"reference/ignored-settings.md": "ignored-settings",

		"reference/commands.md":      "commands",
		"reference/configuration.md": "configuration",

		"reference/nodes.md": "nodes",
	} {
		var out bytes.Buffer
		if code := Main(t.Context(), Env{Stdout: &out, Stderr: t.Output()}, []string{"config", "reference", of}); code != command.ExitOK {
			t.Fatalf("reference of %s: exit code %d", of, code)
		}
		expectGeneratedPage(t, page, out.String())
	}
}

// expectGeneratedPage compares a file in docs with the generated text, or replaces the file if
// -rewrite is set.
func expectGeneratedPage(t *testing.T, page, text string) {
	t.Helper()
	path := "../../../docs/" + page
	if raw, err := os.ReadFile(path); err == nil && string(raw) == text {
		return
	}
	if !*rewrite {
		t.Errorf("docs/%s is out of date: go test ./cmd/internal/cli -run References -rewrite", page)
	} else if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}
