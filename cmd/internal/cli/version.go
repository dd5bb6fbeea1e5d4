package cli

import (
	"fmt"
	"runtime"
	"runtime/debug"

	"github.com/spf13/cobra"

	"sojourn/cmd/internal/cli/command"
)

// releaseVersion is the semantic version of this source. The package build in deploy/build reads it from
// this line, and sets it with the linker when it is given another version.
var releaseVersion = "0.5.0" //nolint:gochecknoglobals // the linker cannot set a constant

func newVersionCommand(env command.Env) *cobra.Command {
	cmd := &cobra.Command{Use: "version", Short: "Print the version", Args: command.RequireArgs()}
	asJSON := command.JSONFlag(cmd)
	cmd.RunE = func(*cobra.Command, []string) error {
		if *asJSON {
			return command.WriteJSON(env.Stdout, readVersion())
		}
		fmt.Fprint(env.Stdout, formatVersionLine())
		return nil
	}
	return cmd
}

// formatVersionLine returns the line that "sojourn version" and "sojourn --version" print.
func formatVersionLine() string {
	v := readVersion()
	return fmt.Sprintf("sojourn %s, revision %s, %s\n", v.Version, v.Revision, v.Go)
}

// versionInfo describes this build of the binary: its release, Git revision, commit date and Go
// version.
type versionInfo struct {
	Version  string `json:"version"`
	Revision string `json:"revision"`
	Date     string `json:"date,omitempty"`
	Go       string `json:"go"`
}

// readVersion returns this binary's release version, Go version, and the revision and date of the
// commit that it was built from.
func readVersion() versionInfo {
	v := versionInfo{Version: releaseVersion, Revision: "unknown", Go: runtime.Version()}
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return v
	}
	for _, s := range info.Settings {
		switch s.Key {
		case "vcs.revision":
			v.Revision = s.Value
		case "vcs.time":
			v.Date = s.Value
		}
	}
	return v
}
