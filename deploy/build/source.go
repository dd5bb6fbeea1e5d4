package main

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// The source declares its version in one variable.
const (
	versionFile     = "cmd/internal/cli/version.go"
	versionVariable = "sojourn/cmd/internal/cli.releaseVersion"
)

// resolveVersion defaults the version to the one in the source and validates it. It also reads the time of
// the last commit, which becomes the modification time of all files.
func (r *release) resolveVersion(ctx context.Context) error {
	seconds, err := r.git(ctx, "log", "-1", "--format=%ct")
	if err != nil {
		return err
	}
	unix, err := strconv.ParseInt(seconds, 10, 64)
	if err != nil {
		return fmt.Errorf("time of the last commit: %w", err)
	}
	r.modTime = time.Unix(unix, 0).UTC()
	if r.version == "" {
		if r.version, err = r.readSourceVersion(); err != nil {
			return err
		}
	}
	if !regexp.MustCompile(`^\d+\.\d+\.\d+([+~][0-9A-Za-z.]+)?$`).MatchString(r.version) {
		return fmt.Errorf("version %q is not like 1.2.0, 1.2.0~rc1 or 1.2.0+7", r.version)
	}
	return nil
}

// readSourceVersion returns the version that the source declares.
func (r *release) readSourceVersion() (string, error) {
	source, err := os.ReadFile(filepath.Join(r.repoDir, versionFile))
	if err != nil {
		return "", fmt.Errorf("read the version: %w", err)
	}
	found := regexp.MustCompile(`(?m)^var releaseVersion = "([^"]+)"`).FindSubmatch(source)
	if found == nil {
		return "", fmt.Errorf("%s does not declare releaseVersion", versionFile)
	}
	return string(found[1]), nil
}

func (r *release) git(ctx context.Context, args ...string) (string, error) {
	out, err := r.runCommand(ctx, nil, "git", args...)
	return strings.TrimSpace(out), err
}

// compile builds a static binary without debug information.
func (r *release) compile(ctx context.Context, binary, goos, arch string) error {
	target := []string{"CGO_ENABLED=0", "GOOS=" + goos, "GOARCH=" + arch}
	_, err := r.runCommand(ctx, target, "go", "build", "-trimpath", "-buildvcs=true", "-ldflags=-s -w -X "+versionVariable+"="+r.version, "-o", binary, "./cmd/sojourn")
	return err
}

// runCommand runs a command in the repository with additional environment variables and returns its standard
// output.
func (r *release) runCommand(ctx context.Context, env []string, name string, args ...string) (string, error) {
	cmd := exec.CommandContext(ctx, name, args...) //nolint:gosec // runs only git, go and the binary that was just built
	var out, stderr bytes.Buffer
	cmd.Dir, cmd.Stdout, cmd.Stderr = r.repoDir, &out, &stderr
	cmd.Env = append(os.Environ(), env...)
	if err := cmd.Run(); err != nil {
		return "", fmt.Errorf("%s %s: %w\n%s", name, strings.Join(args, " "), err, stderr.Bytes())
	}
	return out.String(), nil
}
