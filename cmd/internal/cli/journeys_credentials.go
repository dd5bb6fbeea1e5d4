package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"

	"github.com/spf13/cobra"

	"sojourn/actors/analysis"
	"sojourn/actors/tree"
	"sojourn/cmd/internal/cli/command"
	"sojourn/http/client"
	"sojourn/http/manage/journeys"
)

// The levels of credential findings, which are also the values of --fail-on.
const (
	levelWarning = "warning"
	levelUnknown = "unknown"
)

var errTooFewCredentials = errors.New("a path verifies too few credentials")

// credentialFinding is a finding of the credential analysis, as "journeys check --json" prints it.
type credentialFinding struct {
	// Journey is the journey in which the path starts, which may be a caller of the checked journey.
	Journey  string          `json:"journey"`
	Level    string          `json:"level"`
	Kind     analysis.Kind   `json:"kind"`
	Text     string          `json:"text"`
	Verified []string        `json:"verified,omitempty"`
	Before   int             `json:"before,omitempty"`
	Path     []analysis.Step `json:"path"`
	// NeedsDeclaration is true if the path lacks an External Authentication node.
	NeedsDeclaration bool `json:"needsDeclaration,omitempty"`

	formattedPath string
}

// credentialFindings holds the findings of the journeys in a file, by journey name.
type credentialFindings map[string][]credentialFinding

// analyzeCredentials analyzes the journeys in export as they would run after being imported over
// earlier. The findings of another journey that this changes are listed under the journey that changes it.
func analyzeCredentials(earlier journeys.Content, export tree.Export) credentialFindings {
	findings := credentialFindings{}
	for _, f := range journeys.AnalyzeCredentials(earlier, export) {
		level := levelWarning
		if f.Unknown {
			level = levelUnknown
		}
		findings[f.Cause] = append(findings[f.Cause], credentialFinding{
			Journey: f.Journey, Level: level, Kind: f.Kind, Text: f.Summary(), Verified: f.Verified.Names(), Before: f.Before,
			Path: f.Path, NeedsDeclaration: f.NeedsDeclaration, formattedPath: f.FormatPath(f.Journey),
		})
	}
	return findings
}

// write prints each finding with its example path.
func (all credentialFindings) write(w io.Writer) {
	for _, name := range slices.Sorted(maps.Keys(all)) {
		for _, f := range all[name] {
			fmt.Fprintf(w, "%s journey %q: %s\n        path: %s\n", f.Level, f.Journey, f.Text, command.Printable(f.formattedPath))
			if f.NeedsDeclaration {
				fmt.Fprintln(w, "        note: this login cannot change credentials; if the script or service authenticates the user, add an ExternalAuthenticationNode after it")
			}
		}
	}
}

// check returns an error if a finding has at least the level failOn. An empty failOn accepts all.
func (all credentialFindings) check(failOn string) error {
	for _, findings := range all {
		if slices.ContainsFunc(findings, func(f credentialFinding) bool { return failOn == levelUnknown || f.Level == failOn }) {
			return fmt.Errorf("%w (--fail-on %s): add a node that verifies the user, or connect the path to failure", errTooFewCredentials, failOn)
		}
	}
	return nil
}

// credentialFlags holds the flags of "journeys check" that control the credential analysis.
type credentialFlags struct {
	compareFile   string
	compareServer bool
	failOn        string
}

func addCredentialFlags(cmd *cobra.Command) *credentialFlags {
	f := &credentialFlags{}
	cmd.Flags().StringVar(&f.compareFile, "compare", "", "also report paths that verify fewer credentials than in this earlier `file` or directory")
	cmd.Flags().BoolVar(&f.compareServer, "compare-server", false, "also report paths that verify fewer credentials than the server's journeys")
	cmd.Flags().StringVar(&f.failOn, "fail-on", "", "exit with code 1 for credential findings of this `level`: warning, or unknown (includes warning)")
	return f
}

// validate returns a usage error for an invalid combination of the flags and the checked file.
func (f *credentialFlags) validate(checkedFile string) error {
	switch {
	case f.failOn != "" && f.failOn != levelWarning && f.failOn != levelUnknown:
		return command.UsageErrorf("--fail-on: %q is not a level: use warning or unknown", f.failOn)
	case f.compareFile != "" && f.compareServer:
		return command.UsageErrorf("--compare and --compare-server cannot be combined: pass only one")
	case f.compareFile == "-" && checkedFile == "-":
		return command.UsageErrorf("FILE and --compare cannot both be standard input: pass one as a file")
	}
	return nil
}

// readEarlier returns the journeys to compare with, or an empty set if no flag specifies any.
func (f *credentialFlags) readEarlier(cmd *cobra.Command, env command.Env, member *command.Member) (journeys.Content, error) {
	earlier := journeys.Content{Set: &tree.Set{}, Resources: journeys.Resources{Scripts: map[string]tree.Script{}}}
	switch {
	case f.compareServer:
		err := member.WithRealmClient(cmd.Context(), func(ctx context.Context, c *client.Client, realmPath string) (err error) {
			earlier, err = journeys.FetchContent(ctx, c, realmPath)
			return err
		})
		return earlier, err
	case f.compareFile != "":
		export, err := readJourneys(cmd, env, f.compareFile)
		if err == nil {
			err = export.Err()
		}
		if err != nil {
			return earlier, fmt.Errorf("--compare: %w", err)
		}
		earlier.Set = earlier.Set.WithExport(export)
		for _, j := range export.Journeys {
			maps.Copy(earlier.Scripts, j.Scripts)
		}
	}
	return earlier, nil
}

// warnAboutCredentials prints the credential findings of an import, compared with the realm's
// journeys. The findings are only advice, so the import continues if those cannot be read.
func warnAboutCredentials(ctx context.Context, env command.Env, c *client.Client, realmPath string, export tree.Export) {
	stored, err := journeys.FetchContent(ctx, c, realmPath)
	if err != nil {
		fmt.Fprintf(env.Stderr, "warning: credentials were not compared with the stored journeys: %s\n", command.Printable(err.Error()))
		stored.Set = &tree.Set{}
	}
	analyzeCredentials(stored, export).write(env.Stderr)
}
