package cli

import (
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"sojourn/cmd/internal/cli/command"
)

// newReferenceCommand returns the "config reference" command, which generates the reference
// documentation and the man pages. newRoot builds the command tree to document.
func newReferenceCommand(env command.Env, newRoot func(command.Env) *cobra.Command) *cobra.Command {
	references := []string{"settings", "ignored-settings", "configuration", "nodes", "commands", "man"}
	cmd := &cobra.Command{
		Use:   "reference [settings | ignored-settings | configuration | nodes | commands | man --to DIR]",
		Short: "Print reference documentation, or write man pages",
		Long: `Print reference documentation in Markdown.

  settings           realm settings (the default)
  ignored-settings   AM settings that Sojourn accepts but ignores
  configuration      keys of the configuration file, with their environment variables
  nodes              node types for journeys
  commands           all commands and flags

With the arguments "man --to DIR", the command writes one man page per command to DIR, and
overwrites existing pages. The output is reproducible.`,
		ValidArgs: references,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) > 1 || len(args) == 1 && !slices.Contains(references, args[0]) {
				return command.UsageErrorf("unknown reference %q: use one of %s", strings.Join(args, " "), strings.Join(references, ", "))
			}
			return nil
		},
	}
	dir := cmd.Flags().String("to", "", "with man: `directory` for the man pages")
	cmd.RunE = func(_ *cobra.Command, args []string) error {
		topic := "settings"
		if len(args) > 0 {
			topic = args[0]
		}
		if (topic == "man") != (*dir != "") {
			return command.UsageErrorf("man and --to must be used together: sojourn config reference man --to DIR")
		}
		output := ""
		switch topic {
		case "man":
			return writeManPages(env, newRoot(env), *dir)
		case "settings":
			output = renderSettingsReference()
		case "ignored-settings":
			output = renderIgnoredSettingsReference()
		case "configuration":
			output = renderConfigurationReference()
		case "nodes":
			output = renderNodesReference()
		default:
			output = renderCommandsReference(env, newRoot(env))
		}
		_, err := io.WriteString(env.Stdout, output)
		return err
	}
	return cmd
}
