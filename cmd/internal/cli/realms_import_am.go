package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"sojourn/cmd/internal/cli/command"
	"sojourn/http/client"
	"sojourn/http/manage/amimport"
	"sojourn/http/manage/migration"
	"sojourn/internal/amexport"
	"sojourn/internal/realm"
)

// exitBlockers is the exit code of an import after which blockers remain.
const exitBlockers = 3

func newRealmsImportAMCommand(env Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{
		Use: "import-am PATH", Short: "Move the configuration of a PingAM or OpenAM deployment", Args: command.RequireArgs("PATH"),
		Long: `Import the realms in an export of Amster, frodo, fr-config-manager or PingAM's file-based
configuration. PATH is a directory, a JSON file or a zip archive ("-" for standard input).
Missing realms are created, and each realm is stored in one change. Nothing is deleted.

The report lists every object as added, changed, unchanged, unused, manual (to set up in
another way) or blocked, with the next step. It also shows whether each realm's default login
admits a test user in the sandbox. A realm keeps its default login if the new one would fail.

You can run the command again. It stores only what differs from the export, and never replaces
a stored secret. Users are not part of an export: see "sojourn users import".

The exit code is 3 if blockers remain, also with --dry-run.`,
	}
	var options amimport.Options
	flags := addAMExportFlags(cmd)
	asJSON := command.JSONFlag(cmd)
	target := cmd.Flags().String("to", "", "import into the realm at this `path`, such as / or /alpha")
	isComplete := cmd.Flags().Bool("all", false, "list the name of every object")
	cmd.Flags().BoolVar(&options.DryRun, "dry-run", false, "only report what the import would do")
	cmd.Flags().BoolVar(&options.StockChain, "stock-chain", false, "use PingAM's stock chain ldapService and module DataStore if the export lacks them")
	cmd.Flags().BoolVar(&options.Global, "global", false, "also import the global settings that all realms inherit, but never those of the cookie")
	cmd.RunE = func(cmd *cobra.Command, args []string) (err error) {
		if options.Target, err = parseOptionalRealm(*target); err != nil {
			return err
		}
		if err := flags.apply(env, &options); err != nil {
			return err
		}
		return withAMExport(env, args[0], func(export *amimport.Export) error {
			return member.WithClient(cmd.Context(), func(ctx context.Context, c *client.Client) error {
				report, err := amimport.Import(ctx, c, export, options)
				if err != nil && len(report.Sections) == 0 {
					return explainSelection(err)
				}
				return errors.Join(err, printMigrationReport(env, report, *asJSON, *isComplete, err == nil))
			})
		})
	}
	return member.AddRetryFlag(cmd)
}

// printMigrationReport prints a report. If the import has finished, it returns an error for remaining blockers.
func printMigrationReport(env Env, report migration.Report, asJSON, isComplete, hasFinished bool) error {
	if asJSON {
		if err := command.WriteJSON(env.Stdout, report); err != nil {
			return err
		}
	} else {
		for _, line := range report.Lines(isComplete) {
			fmt.Fprintln(env.Stdout, command.Printable(line))
		}
	}
	if len(report.Placeholders) > 0 {
		fmt.Fprintln(env.Stderr, "supply the values of placeholders with --value NAME=VALUE or --values FILE")
	}
	if blockers := report.Count(migration.Blocked); blockers > 0 && hasFinished {
		return command.WithExitCode(exitBlockers, fmt.Errorf("blockers that remain: %d", blockers))
	}
	return nil
}

// explainSelection names the flag that an error about the export's realms calls for.
func explainSelection(err error) error {
	switch selection, isSelection := errors.AsType[*amimport.SelectionError](err); {
	case !isSelection:
		return err
	case selection.NeedsTarget:
		return command.UsageErrorf("%v: choose one with --to", err)
	}
	return command.UsageErrorf("%s: select one with --source-realm", command.Printable(err.Error()))
}

// amExportFlags are the flags of the commands that read an export of PingAM.
type amExportFlags struct {
	source, valuesFile string
	values             []string
}

func addAMExportFlags(cmd *cobra.Command) *amExportFlags {
	f := &amExportFlags{}
	cmd.Flags().StringVar(&f.source, sourceRealmFlag, "", sourceRealmUsage)
	cmd.Flags().StringArrayVar(&f.values, "value", nil, "`NAME=VALUE` of a placeholder such as &{NAME}; can be repeated")
	cmd.Flags().StringVar(&f.valuesFile, "values", "", "`file` with a line NAME=VALUE for each placeholder")
	return f
}

const (
	sourceRealmFlag  = "source-realm"
	sourceRealmUsage = "read only the realm that has this `path` in the export"
)

func (f *amExportFlags) apply(env Env, options *amimport.Options) (err error) {
	options.Values = amimport.Values{}
	if f.valuesFile != "" {
		text, err := command.ReadInput(env, f.valuesFile, realm.MaxDocumentBytes)
		if err != nil {
			return err
		}
		if err := options.Values.Parse(string(text)); err != nil {
			return fmt.Errorf("%s: %w", f.valuesFile, err)
		}
	}
	for _, pair := range f.values {
		name, value, isPair := strings.Cut(pair, "=")
		if !isPair {
			return command.UsageErrorf("--value must be NAME=VALUE")
		}
		options.Values[name] = value
	}
	options.Source = amexport.ParseRealm(f.source)
	return nil
}

func parseOptionalRealm(flag string) (realm.Name, error) {
	if flag == "" {
		return "", nil
	}
	name, err := command.ParseRealmFlag(flag)
	return realm.Name(name), err
}

// withAMExport calls use with the export at path, whose files stay open until it returns.
func withAMExport(env Env, path string, use func(*amimport.Export) error) error {
	info, err := os.Stat(path)
	if path != "-" && err != nil {
		return fmt.Errorf("%w; check the path of the export", err)
	}
	var export *amimport.Export
	if path == "-" || !info.IsDir() && (!amexport.IsJSON(path) || !info.Mode().IsRegular()) {
		if export, err = readAMExportFile(env, path); err != nil {
			return fmt.Errorf("%s: %w", command.InputName(path), err)
		}
		return use(export)
	}
	dir, err := filepath.Abs(path)
	if err == nil {
		dir, err = filepath.EvalSymlinks(dir)
	}
	if err != nil {
		return err
	}
	var names []string
	if !info.IsDir() { // it can refer to scripts in its directory
		names = []string{filepath.Base(dir)}
		dir = filepath.Dir(dir)
	}
	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer root.Close() //nolint:errcheck // the directory is only read
	if export, err = amimport.ReadDir(&amexport.Dir{FS: root.FS(), Path: filepath.ToSlash(dir), MaxFileBytes: amexport.MaxFileBytes}, names...); err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	return use(export)
}

func readAMExportFile(env Env, path string) (*amimport.Export, error) {
	file, _, err := command.OpenInput(env, path)
	if err != nil {
		return nil, err
	}
	data, err := io.ReadAll(io.LimitReader(file, amexport.MaxFileBytes+1))
	if err := errors.Join(err, file.Close()); err != nil {
		return nil, err
	}
	if len(data) > amexport.MaxFileBytes {
		return nil, fmt.Errorf("larger than %d MiB", amexport.MaxFileBytes>>20)
	}
	return amimport.ReadFile(filepath.Base(path), data, amexport.MaxBytes)
}
