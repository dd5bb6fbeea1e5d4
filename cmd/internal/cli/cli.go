package cli

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"sojourn/actors/script/workers"
	"sojourn/cmd/internal/bench"
	"sojourn/cmd/internal/chaos"
	"sojourn/cmd/internal/cli/command"
)

// Env is what a command sees of the world.
type Env = command.Env

// Main runs one command line, without the program's name, and returns the exit
// code. When ctx ends, a command stops in order.
func Main(ctx context.Context, env Env, args []string) int {
	if slices.Equal(args, []string{workers.Argument}) {
		return workers.Main()
	}
	root := rootCommand(env)
	root.SetArgs(args)
	cmd, err := root.ExecuteContextC(ctx)
	code := command.ExitCode(err)
	if err != nil {
		fmt.Fprintf(env.Stderr, "sojourn: %s\n", printable(err))
	}
	if code == command.ExitMisuse {
		fmt.Fprintf(env.Stderr, "See: %s --help\n", cmd.CommandPath())
	}
	return code
}

// printable is what an error says, in its lines: a server may have said some of it.
func printable(err error) string {
	lines := strings.Split(err.Error(), "\n")
	for i, line := range lines {
		lines[i] = command.Printable(strings.ReplaceAll(line, "\t", " "))
	}
	return strings.Join(lines, "\n")
}

func rootCommand(env Env) *cobra.Command {
	root := command.Group(&cobra.Command{
		Use:   "sojourn",
		Short: "Login journeys and sessions for clients of PingAM, in one binary",
	},
		initCommand(env), serveCommand(env), doctorCommand(env), loginCommand(env), logoutCommand(env), usersCommand(env), clientsCommand(env), mfaCommand(env), providersCommand(env), journeysCommand(env), scriptsCommand(env), sessionsCommand(env), realmsCommand(env), membersCommand(env), loginsCommand(env),
		backupCommand(env), restoreCommand(env), keysCommand(env), configCommand(env, referenceCommand(env, rootCommand)), bench.Command(env), chaos.Command(env), completionCommand(env), versionCommand(env),
	)
	root.SetIn(env.Stdin)
	root.SetOut(env.Stdout)
	root.SetErr(env.Stderr)
	root.SilenceErrors, root.SilenceUsage = true, true
	root.CompletionOptions.DisableDefaultCmd = true // there is one of our own
	root.Version = "told"                           // turns the flag on; the template has the text
	root.Flags().Bool("version", false, "print the version")
	root.SetVersionTemplate(versionLine())
	root.SetHelpCommand(helpCommand())
	root.SetFlagErrorFunc(command.FlagError)
	addExamples(root)
	completeValues(root)
	return root
}

// helpCommand lets "sojourn help users add" be "sojourn users add --help".
func helpCommand() *cobra.Command {
	return &cobra.Command{
		Use: "help [COMMAND...]", Short: "Explain a command", Hidden: true,
		RunE: func(cmd *cobra.Command, args []string) error {
			of, rest, err := cmd.Root().Find(args)
			if err != nil {
				return err
			}
			if isGroup(of) && len(rest) > 0 {
				return of.RunE(of, rest)
			}
			of.InitDefaultHelpFlag()
			return of.Help()
		},
	}
}

// isGroup reports whether a command has others below it and takes no arguments of its own.
func isGroup(cmd *cobra.Command) bool { return cmd.HasSubCommands() && cmd.Use == cmd.Name() }
