package cli

import (
	"io"
	"slices"

	"github.com/spf13/cobra"

	"sojourn/cmd/internal/cli/command"
)

// referenceCommand is the command "config reference". root makes the command that has all others.
func referenceCommand(env command.Env, root func(command.Env) *cobra.Command) *cobra.Command {
	references := []string{"settings", "ignored-settings", "nodes", "commands", "man"}
	cmd := &cobra.Command{
		Use:   "reference [settings | ignored-settings | nodes | commands | man --to DIR]",
		Short: "Print what every setting of the API means, which nodes run, or all commands",
		Long: `Print in Markdown what every setting of the API means, which nodes run, or all commands.

With "man --to DIR" it writes a manual page for each command into the folder DIR, where
pages of the same names are replaced. A program always writes the same pages.`,
		ValidArgs: references,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) > 1 || len(args) == 1 && !slices.Contains(references, args[0]) {
				return command.Misuse("there are references of settings, nodes and commands, and man for manual pages")
			}
			return nil
		},
	}
	to := cmd.Flags().String("to", "", "with man: `folder` for the manual pages")
	cmd.RunE = func(_ *cobra.Command, args []string) error {
		which := "settings"
		if len(args) > 0 {
			which = args[0]
		}
		if (which == "man") != (*to != "") {
			return command.Misuse("manual pages need a folder, and nothing else does: sojourn config reference man --to DIR")
		}
		text := ""
		switch which {
		case "man":
			return writePages(env, root(env), *to)
		case "settings":
			text = settingsReference()
		case "ignored-settings":
			text = ignoredSettingsReference()
		case "nodes":
			text = nodesReference()
		default:
			text = commandsReference(env, root(env))
		}
		_, err := io.WriteString(env.Stdout, text)
		return err
	}
	return cmd
}
