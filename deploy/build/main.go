// Command build builds Sojourn's release artifacts from this repository: deb and rpm packages, a tar.gz
// archive, a container image and a Helm chart. The build is reproducible: the same commit always produces
// the same bytes.
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"runtime"
	"syscall"
	"time"

	"github.com/goreleaser/nfpm/v2/deb"
	"github.com/goreleaser/nfpm/v2/rpm"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	var r release
	out := flag.String("out", "../dist", "output `directory`")
	flag.StringVar(&r.version, "version", "", "`version` to build, such as 0.4.0+7 (default: the version in the source)")
	flag.StringVar(&r.arch, "arch", runtime.GOARCH, "target `architecture` (GOARCH)")
	flag.StringVar(&r.repoDir, "clone", "../..", "`directory` of the Git repository")
	flag.Parse()
	if err := build(ctx, r, *out); err != nil {
		fmt.Fprintln(os.Stderr, "build:", err)
		os.Exit(1)
	}
}

// release describes the release to build.
type release struct {
	repoDir string    // root of the Git working tree
	version string    // such as 1.2.0, 1.2.0~rc1 or 1.2.0+7
	arch    string    // GOARCH
	modTime time.Time // time of the last commit, used for all files

	reference []file // manual pages and shell completions, with paths relative to /usr
}

// file is a file or directory in a release artifact.
type file struct {
	path   string // destination, relative to the artifact's root
	mode   os.FileMode
	source string // path on disk, in the repository or the temporary build directory
	config bool   // a configuration file, whose local changes survive upgrades
}

// build writes all release artifacts to the directory out and prints their paths.
func build(ctx context.Context, r release, out string) error {
	if err := r.resolveVersion(ctx); err != nil {
		return err
	}
	buildDir, err := os.MkdirTemp("", "sojourn-build-")
	if err != nil {
		return fmt.Errorf("create the build directory: %w", err)
	}
	defer os.RemoveAll(buildDir) //nolint:errcheck // a leftover temporary directory is harmless
	binary := filepath.Join(buildDir, "sojourn")
	if err := r.compile(ctx, binary, "linux", r.arch); err != nil {
		return err
	}
	if err := r.generateReference(ctx, binary); err != nil {
		return err
	}
	if err := os.MkdirAll(out, 0o755); err != nil { //nolint:gosec // release artifacts are public
		return fmt.Errorf("create the output directory: %w", err)
	}
	for _, artifact := range []struct {
		name  string
		write func(path, binary string) error
	}{
		{deb.Default.ConventionalFileName(r.packageInfo(binary, "")), r.writeDeb},
		{rpm.DefaultRPM.ConventionalFileName(r.packageInfo(binary, "")), r.writeRPM},
		{fmt.Sprintf("sojourn-%s-linux-%s.tar.gz", r.version, r.arch), r.writeArchive},
		{fmt.Sprintf("sojourn-%s-image-%s.tar", r.version, r.arch), r.writeImage},
		{fmt.Sprintf("sojourn-%s.tgz", r.version), r.writeChart},
	} {
		path := filepath.Join(out, artifact.name)
		if err := artifact.write(path, binary); err != nil {
			return fmt.Errorf("%s: %w", artifact.name, err)
		}
		fmt.Println(path)
	}
	return nil
}
