// Package transcript runs data-driven tests from readable golden files. A file consists of blocks
// that are separated by blank lines. A block holds commands, the line "----", and the expected
// output. A block without that line is a comment. The -rewrite flag updates the expected output.
package transcript

import (
	"flag"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// RewriteFlag registers the -rewrite flag, which updates the golden files. Call it once per test
// package.
func RewriteFlag() *bool { return flag.Bool("rewrite", false, "write the transcripts anew") }

// CommandFunc executes one command of a transcript and returns its output.
type CommandFunc func(command string) string

// Play runs each transcript file that matches the glob pattern as a subtest, with a fresh
// CommandFunc from newRunner. It compares the output with the file, or updates the file if rewrite
// is true. It reports whether all files ran, which is false if -run skipped some.
func Play(t *testing.T, pattern string, rewrite bool, newRunner func(t *testing.T) CommandFunc) (allRan bool) {
	t.Helper()
	files, err := filepath.Glob(pattern)
	if err != nil || len(files) == 0 {
		t.Fatalf("no transcripts in %s: %v", pattern, err)
	}
	played := 0
	for _, file := range files {
		t.Run(strings.TrimSuffix(filepath.Base(file), ".txt"), func(t *testing.T) {
			played++
			want, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			got := renderTranscript(string(want), newRunner(t))
			if rewrite {
				if err := os.WriteFile(file, []byte(got), 0o644); err != nil { //nolint:gosec // test data may be world-readable
					t.Fatal(err)
				}
				return
			}
			if got != string(want) {
				t.Errorf("the transcript is not what it was (see -rewrite):\n%s", got)
			}
		})
	}
	return played == len(files)
}

// renderTranscript executes the commands in the text of a golden file, and returns that text with
// the actual output in place of the expected output.
func renderTranscript(transcript string, run CommandFunc) string {
	var out strings.Builder
	for i, block := range strings.Split(strings.TrimRight(transcript, "\n"), "\n\n") {
		if i > 0 {
			out.WriteString("\n")
		}
		commands, _, hasOutput := strings.Cut(block+"\n", "----\n")
		out.WriteString(commands)
		if !hasOutput {
			continue
		}
		out.WriteString("----\n")
		for line := range strings.Lines(commands) {
			line = strings.TrimSpace(line)
			if line == "" || strings.HasPrefix(line, "#") {
				continue
			}
			out.WriteString(run(line))
		}
	}
	return out.String()
}
