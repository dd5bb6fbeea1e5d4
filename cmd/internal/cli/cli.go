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
	if slices.Equal(args, []string{workers.Subcommand}) {
		return workers.Main()
	}
	root := rootCommand(env)
	root.SetArgs(args)
	cmd, err := command.CheckSubcommand(root, args)
	if err == nil {
		cmd, err = root.ExecuteContextC(ctx)
	}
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
		Short: "An identity provider for single sign-on, in one binary",
		Long: `Sojourn is an identity provider for single sign-on. It supports OpenID Connect, forward
auth, and the journeys and REST API of PingAM. It needs no external database.

To try it, run "sojourn serve --dev". To set up a real server, run "sojourn init".

Administrative commands connect to a running server. On the server's machine, pass its
configuration file with --config. Elsewhere, run "sojourn login --server URL" first.`,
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
	command.AddHint(root, `groups are values of a user attribute: see "sojourn users set --help"`, "group", "groups")
	command.AddHint(root, `to check a running server, use "sojourn members"`, "status")
	command.ApplyConventions(root)
	addExamples(root)
	completeValues(root)
	return root
}

// helpCommand lets "sojourn help users add" be "sojourn users add --help".
func helpCommand() *cobra.Command {
	return &cobra.Command{
		Use: "help [COMMAND...]", Short: "Show the help of a command", Hidden: true,
		RunE: func(cmd *cobra.Command, args []string) error {
			of, rest, err := cmd.Root().Find(args)
			if err != nil {
				return err
			}
			if command.IsGroup(of) && len(rest) > 0 {
				return of.RunE(of, rest)
			}
			of.InitDefaultHelpFlag()
			return of.Help()
		},
	}
}
