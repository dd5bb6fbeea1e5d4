package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
)

// Paths of the shell completion files, relative to /usr or /usr/local. Debian uses a different directory for
// zsh.
const (
	bashCompletion      = "share/bash-completion/completions/sojourn"
	fishCompletion      = "share/fish/vendor_completions.d/sojourn.fish"
	zshCompletion       = "share/zsh/site-functions/_sojourn"
	zshCompletionDebian = "share/zsh/vendor-completions/_sojourn"
)

// generateReference runs the binary to generate the manual pages and shell completions, and adds them to
// r.reference. When cross-compiling, it first builds a native binary.
func (r *release) generateReference(ctx context.Context, binary string) error {
	buildDir := filepath.Dir(binary)
	if r.arch != runtime.GOARCH || runtime.GOOS != "linux" {
		binary = filepath.Join(buildDir, "native")
		if err := r.compile(ctx, binary, runtime.GOOS, runtime.GOARCH); err != nil {
			return err
		}
	}
	for shell, path := range map[string]string{"bash": bashCompletion, "fish": fishCompletion, "zsh": zshCompletion} {
		script, err := r.runCommand(ctx, nil, binary, "completion", shell)
		if err != nil {
			return err
		}
		scriptFile := filepath.Join(buildDir, shell)
		if err := os.WriteFile(scriptFile, []byte(script), 0o600); err != nil {
			return err
		}
		r.reference = append(r.reference, file{path: path, mode: 0o644, source: scriptFile})
	}
	pages := filepath.Join(buildDir, "man")
	if _, err := r.runCommand(ctx, nil, binary, "config", "reference", "man", "--to", pages); err != nil {
		return err
	}
	entries, err := os.ReadDir(pages)
	if err != nil {
		return fmt.Errorf("read the manual pages: %w", err)
	}
	for _, page := range entries {
		r.reference = append(r.reference, file{path: "share/man/man1/" + page.Name(), mode: 0o644, source: filepath.Join(pages, page.Name())})
	}
	// Map iteration order is random, so sort the files to keep the artifacts reproducible.
	slices.SortFunc(r.reference, func(a, b file) int { return strings.Compare(a.path, b.path) })
	return nil
}
