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

// identify sets the version, unless one was given, and the time of the last commit, which all files get.
func (r *release) identify(ctx context.Context) error {
	seconds, err := r.git(ctx, "log", "-1", "--format=%ct")
	if err != nil {
		return err
	}
	unix, err := strconv.ParseInt(seconds, 10, 64)
	if err != nil {
		return fmt.Errorf("time of the last commit: %w", err)
	}
	r.at = time.Unix(unix, 0).UTC()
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
	source, err := os.ReadFile(filepath.Join(r.clone, versionFile))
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
	out, err := r.output(ctx, nil, "git", args...)
	return strings.TrimSpace(out), err
}

// compile builds the program, static and without what only a debugger needs.
func (r *release) compile(ctx context.Context, program, system, arch string) error {
	target := []string{"CGO_ENABLED=0", "GOOS=" + system, "GOARCH=" + arch}
	_, err := r.output(ctx, target, "go", "build", "-trimpath", "-buildvcs=true", "-ldflags=-s -w -X "+versionVariable+"="+r.version, "-o", program, "./cmd/sojourn")
	return err
}

// output is what a command prints in the clone, with this added to its environment.
func (r *release) output(ctx context.Context, environment []string, name string, args ...string) (string, error) {
	cmd := exec.CommandContext(ctx, name, args...) //nolint:gosec // git, go, and the program that they have made
	var out, said bytes.Buffer
	cmd.Dir, cmd.Stdout, cmd.Stderr = r.clone, &out, &said
	cmd.Env = append(os.Environ(), environment...)
	if err := cmd.Run(); err != nil {
		return "", fmt.Errorf("%s %s: %w\n%s", name, strings.Join(args, " "), err, said.Bytes())
	}
	return out.String(), nil
}
