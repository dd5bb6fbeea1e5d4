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

func (r *release) writeDeb(name, binary string) error {
	info := r.packageInfo(binary, zshCompletionDebian)
	info.Depends = []string{"passwd"} // provides useradd
	info.Section, info.Priority = "net", "optional"
	return writePackage(name, deb.Default, info)
}

func (r *release) writeRPM(name, binary string) error {
	info := r.packageInfo(binary, zshCompletion)
	info.Depends = []string{"shadow-utils"} // provides useradd
	info.RPM.BuildHost = "localhost"
	return writePackage(name, rpm.DefaultRPM, info)
}

func writePackage(name string, packager nfpm.Packager, info *nfpm.Info) error {
	out, err := os.Create(name)
	if err != nil {
		return err
	}
	return errors.Join(packager.Package(info, out), out.Close())
}

// packageInfo describes the contents that the deb and rpm packages share. zshPath is the distribution's path
// for the zsh completion file.
func (r *release) packageInfo(binary, zshPath string) *nfpm.Info {
	system := func(name string) string { return filepath.Join(r.repoDir, "deploy", "system", name) }
	info := &nfpm.Info{
		Name: "sojourn", Arch: r.arch, Platform: "linux",
		Version: r.version, VersionSchema: "none",
		Maintainer:      "Sojourn <sojourn@localhost>",
		Description:     "Identity provider with OpenID Connect and the PingAM REST API\nSingle sign-on in one binary, as a single server or a highly available cluster.",
		DisableGlobbing: true,
		MTime:           r.modTime,
	}
	info.Scripts = nfpm.Scripts{
		PostInstall: system("after-install"),
		PreRemove:   system("before-remove"),
		PostRemove:  system("after-remove"),
	}
	entries := []file{
		{path: "usr/bin/sojourn", mode: 0o755, source: binary},
		{path: "usr/lib/sojourn", mode: os.ModeDir | 0o755},
		{path: "usr/lib/sojourn/secret", mode: 0o755, source: system("secret")},
		{path: "usr/lib/systemd/system/sojourn.service", mode: 0o644, source: system("sojourn.service")},
		{path: "etc/sojourn", mode: os.ModeDir | 0o755},
		{path: "etc/sojourn/sojourn.yaml", mode: 0o644, source: system("sojourn.yaml"), config: true},
	}
	for _, f := range r.reference {
		if f.path == zshCompletion {
			f.path = zshPath
		}
		f.path = path.Join("usr", f.path)
		entries = append(entries, f)
	}
	for _, f := range entries {
		kind := files.TypeFile
		switch {
		case f.config:
			kind = files.TypeConfigNoReplace
		case f.mode.IsDir():
			kind = files.TypeDir
		}
		info.Contents = append(info.Contents, &files.Content{
			Source: f.source, Destination: fmt.Sprint("/", f.path), Type: kind,
			FileInfo: &files.ContentFileInfo{Mode: f.mode, MTime: r.modTime},
		})
	}
	return nfpm.WithDefaults(info)
}
