package main

import (
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"
)

// writeChart packs the Helm chart, with the release's version in it.
func (r *release) writeChart(name, program string) error {
	folder := filepath.Join(r.clone, "deploy", "chart")
	about, err := os.ReadFile(filepath.Join(folder, "Chart.yaml"))
	if err != nil {
		return err
	}
	sourceVersion, err := r.readSourceVersion()
	if err != nil {
		return err
	}
	const versionLines = "\nversion: %s\nappVersion: %q\n"
	declared := fmt.Sprintf(versionLines, sourceVersion, sourceVersion)
	if !strings.Contains(string(about), declared) {
		return fmt.Errorf("the version and appVersion in Chart.yaml must be %s, as in %s", sourceVersion, versionFile)
	}
	set := fmt.Sprintf(versionLines, strings.Replace(r.version, "~", "-", 1), r.tag())
	named := filepath.Join(filepath.Dir(program), "Chart.yaml")
	if err := os.WriteFile(named, []byte(strings.Replace(string(about), declared, set, 1)), 0o600); err != nil { //nolint:gosec // beside the program, in the workshop
		return err
	}
	var all []file
	err = filepath.WalkDir(folder, func(source string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		inside, err := filepath.Rel(folder, source)
		if inside == "Chart.yaml" {
			source = named
		}
		all = append(all, file{path: path.Join("sojourn", filepath.ToSlash(inside)), mode: 0o644, source: source})
		return err
	})
	if err != nil {
		return err
	}
	return r.zip(name, all)
}
