// Command build makes the installable forms of Sojourn out of this clone: packages for
// Debian and for systems with rpm, an archive, a container image and a Helm chart. Built
// twice from the same commit, they have the same bytes.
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
	out := flag.String("out", "../dist", "`folder` for what is built")
	flag.StringVar(&r.version, "version", "", "`version` to build, such as 0.4.0+7 (default: the version in the source)")
	flag.StringVar(&r.arch, "arch", runtime.GOARCH, "`architecture` as Go calls it")
	flag.StringVar(&r.clone, "clone", "../..", "`folder` with the source")
	flag.Parse()
	if err := build(ctx, r, *out); err != nil {
		fmt.Fprintln(os.Stderr, "build:", err)
		os.Exit(1)
	}
}

// release is what is built.
type release struct {
	clone   string // its folder
	version string // such as 1.2.0, 1.2.0~rc1 or 1.2.0+7
	arch    string // GOARCH
	at      time.Time

	reference []file // manual pages and completions, below /usr
}

// file is one of those that a form of the release has.
type file struct {
	path   string // below the root, or below an archive's folder
	mode   os.FileMode
	source string // its path in the clone or in the workshop
	config bool   // what an operator has changed in it stays
}

// build writes every form of the release into the folder out, and prints their names.
func build(ctx context.Context, r release, out string) error {
	if err := r.identify(ctx); err != nil {
		return err
	}
	workshop, err := os.MkdirTemp("", "sojourn-build-")
	if err != nil {
		return fmt.Errorf("make a workshop: %w", err)
	}
	defer os.RemoveAll(workshop) //nolint:errcheck // the system empties its temporary folder
	program := filepath.Join(workshop, "sojourn")
	if err := r.compile(ctx, program, "linux", r.arch); err != nil {
		return err
	}
	if err := r.refer(ctx, program); err != nil {
		return err
	}
	if err := os.MkdirAll(out, 0o755); err != nil { //nolint:gosec // what it has is for everybody
		return fmt.Errorf("make the folder: %w", err)
	}
	for _, form := range []struct {
		name  string
		write func(path, program string) error
	}{
		{deb.Default.ConventionalFileName(r.info(program, "")), r.writeDeb},
		{rpm.DefaultRPM.ConventionalFileName(r.info(program, "")), r.writeRPM},
		{fmt.Sprintf("sojourn-%s-linux-%s.tar.gz", r.version, r.arch), r.writeArchive},
		{fmt.Sprintf("sojourn-%s-image-%s.tar", r.version, r.arch), r.writeImage},
		{fmt.Sprintf("sojourn-%s.tgz", r.version), r.writeChart},
	} {
		path := filepath.Join(out, form.name)
		if err := form.write(path, program); err != nil {
			return fmt.Errorf("%s: %w", form.name, err)
		}
		fmt.Println(path)
	}
	return nil
}
