package main

import (
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"
)

// writeChart packages the Helm chart, with the release's version in Chart.yaml.
func (r *release) writeChart(name, binary string) error {
	dir := filepath.Join(r.repoDir, "deploy", "chart")
	chartYAML, err := os.ReadFile(filepath.Join(dir, "Chart.yaml"))
	if err != nil {
		return err
	}
	sourceVersion, err := r.readSourceVersion()
	if err != nil {
		return err
	}
	const versionLines = "\nversion: %s\nappVersion: %q\n"
	declared := fmt.Sprintf(versionLines, sourceVersion, sourceVersion)
	if !strings.Contains(string(chartYAML), declared) {
		return fmt.Errorf("the version and appVersion in Chart.yaml must be %s, as in %s", sourceVersion, versionFile)
	}
	set := fmt.Sprintf(versionLines, strings.Replace(r.version, "~", "-", 1), r.imageTag())
	chartFile := filepath.Join(filepath.Dir(binary), "Chart.yaml")
	if err := os.WriteFile(chartFile, []byte(strings.Replace(string(chartYAML), declared, set, 1)), 0o600); err != nil { //nolint:gosec // the path is in the temporary build directory
		return err
	}
	var entries []file
	err = filepath.WalkDir(dir, func(source string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		relative, err := filepath.Rel(dir, source)
		if relative == "Chart.yaml" {
			source = chartFile
		}
		entries = append(entries, file{path: path.Join("sojourn", filepath.ToSlash(relative)), mode: 0o644, source: source})
		return err
	})
	if err != nil {
		return err
	}
	return r.writeTarGz(name, entries)
}
