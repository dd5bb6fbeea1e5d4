package main

import (
	"errors"
	"fmt"
	"os"
	"path"
	"path/filepath"

	"github.com/goreleaser/nfpm/v2"
	"github.com/goreleaser/nfpm/v2/deb"
	"github.com/goreleaser/nfpm/v2/files"
	"github.com/goreleaser/nfpm/v2/rpm"
)

func (r *release) writeDeb(name, program string) error {
	info := r.info(program, zshCompletionDebian)
	info.Depends = []string{"passwd"} // has useradd
	info.Section, info.Priority = "net", "optional"
	return write(name, deb.Default, info)
}

func (r *release) writeRPM(name, program string) error {
	info := r.info(program, zshCompletion)
	info.Depends = []string{"shadow-utils"} // has useradd
	info.RPM.BuildHost = "localhost"
	return write(name, rpm.DefaultRPM, info)
}

func write(name string, packager nfpm.Packager, info *nfpm.Info) error {
	out, err := os.Create(name)
	if err != nil {
		return err
	}
	return errors.Join(packager.Package(info, out), out.Close())
}

// info describes the package that both systems get. zsh is where theirs looks for
// completions.
func (r *release) info(program, zsh string) *nfpm.Info {
	system := func(name string) string { return filepath.Join(r.clone, "deploy", "system", name) }
	info := &nfpm.Info{
		Name: "sojourn", Arch: r.arch, Platform: "linux",
		Version: r.version, VersionSchema: "none",
		Maintainer:      "Sojourn <sojourn@localhost>",
		Description:     "Identity provider with OpenID Connect and the PingAM REST API\nSingle sign-on in one binary, as a single server or a highly available cluster.",
		DisableGlobbing: true,
		MTime:           r.at,
	}
	info.Scripts = nfpm.Scripts{
		PostInstall: system("after-install"),
		PreRemove:   system("before-remove"),
		PostRemove:  system("after-remove"),
	}
	all := []file{
		{path: "usr/bin/sojourn", mode: 0o755, source: program},
		{path: "usr/lib/sojourn", mode: os.ModeDir | 0o755},
		{path: "usr/lib/sojourn/secret", mode: 0o755, source: system("secret")},
		{path: "usr/lib/systemd/system/sojourn.service", mode: 0o644, source: system("sojourn.service")},
		{path: "etc/sojourn", mode: os.ModeDir | 0o755},
		{path: "etc/sojourn/sojourn.yaml", mode: 0o644, source: system("sojourn.yaml"), config: true},
	}
	for _, f := range r.reference {
		if f.path == zshCompletion {
			f.path = zsh
		}
		f.path = path.Join("usr", f.path)
		all = append(all, f)
	}
	for _, f := range all {
		kind := files.TypeFile
		switch {
		case f.config:
			kind = files.TypeConfigNoReplace
		case f.mode.IsDir():
			kind = files.TypeDir
		}
		info.Contents = append(info.Contents, &files.Content{
			Source: f.source, Destination: fmt.Sprint("/", f.path), Type: kind,
			FileInfo: &files.ContentFileInfo{Mode: f.mode, MTime: r.at},
		})
	}
	return nfpm.WithDefaults(info)
}
