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

// Env holds a command's standard streams and environment variables, so that tests can replace them.
type Env = command.Env

// Main runs one sojourn command and returns the process exit code. args is the command line without
// the binary's name. Canceling ctx stops the command gracefully.
func Main(ctx context.Context, env Env, args []string) int {
	if slices.Equal(args, []string{workers.Subcommand}) {
		return workers.Main()
	}
	root := newRootCommand(env)
	root.SetArgs(args)
	cmd, err := command.CheckSubcommand(root, args)
	if err == nil {
		cmd, err = root.ExecuteContextC(ctx)
	}
	code := command.ExitCode(err)
	if err != nil {
		fmt.Fprintf(env.Stderr, "sojourn: %s\n", sanitizeError(err))
	}
	if code == command.ExitUsage {
		fmt.Fprintf(env.Stderr, "See: %s --help\n", cmd.CommandPath())
	}
	return code
}

// sanitizeError returns the message of err without control characters, except for line breaks.
// Parts of the message may come from a server and must not be able to control the terminal.
func sanitizeError(err error) string {
	lines := strings.Split(err.Error(), "\n")
	for i, line := range lines {
		lines[i] = command.Printable(strings.ReplaceAll(line, "\t", " "))
	}
	return strings.Join(lines, "\n")
}

// newRootCommand returns the top-level "sojourn" command with all subcommands attached.
func newRootCommand(env Env) *cobra.Command {
	root := command.Group(&cobra.Command{
		Use:   "sojourn",
		Short: "An identity provider for single sign-on, in one binary",
		Long: `Sojourn is an identity provider for single sign-on. It supports OpenID Connect, forward
auth, and the journeys and REST API of PingAM. It needs no external database.

To try it, run "sojourn serve --dev". To set up a real server, run "sojourn init".

Administrative commands connect to a running server. On the server's machine, pass its
configuration file with --config. Elsewhere, run "sojourn login --server URL" first.`,
	},
		newInitCommand(env), newServeCommand(env), newDoctorCommand(env), newLDAPCommand(env), newLoginCommand(env), newLogoutCommand(env), newUsersCommand(env), newGroupsCommand(env), newClientsCommand(env), newForwardAuthCommand(env), newPoliciesCommand(env), newSignInMethodsCommand(env), newMFACommand(env), newProvidersCommand(env), newEmailsCommand(env), newWebhooksCommand(env), newAgentsCommand(env), newJourneysCommand(env), newScriptsCommand(env), newSessionsCommand(env), newRealmsCommand(env), newMembersCommand(env), newStandbyCommand(env), newLoginsCommand(env), newChangesCommand(env), newJobsCommand(env),
		newBackupCommand(env), newRestoreCommand(env), newNewClusterCommand(env), newKeysCommand(env), newConfigCommand(env, newReferenceCommand(env, newRootCommand)), bench.Command(env), chaos.Command(env), newCompletionCommand(env), newVersionCommand(env),
	)
	root.SetIn(env.Stdin)
	root.SetOut(env.Stdout)
	root.SetErr(env.Stderr)
	root.SilenceErrors, root.SilenceUsage = true, true
	root.CompletionOptions.DisableDefaultCmd = true // newCompletionCommand replaces cobra's default
	root.Version = "set"                            // any non-empty value enables --version; the version template supplies the output
	root.Flags().Bool("version", false, "print the version")
	root.SetVersionTemplate(formatVersionLine())
	root.SetHelpCommand(newHelpCommand())
	root.SetFlagErrorFunc(command.FlagError)
	command.AddHint(root, `to check a running server, use "sojourn members"`, "status")
	command.ApplyConventions(root)
	addExamples(root)
	registerCompletions(root)
	return root
}

// newHelpCommand returns the hidden "help" command, which makes "sojourn help users add" equivalent
// to "sojourn users add --help".
func newHelpCommand() *cobra.Command {
	return &cobra.Command{
		Use: "help [COMMAND...]", Short: "Show the help of a command", Hidden: true,
		RunE: func(cmd *cobra.Command, args []string) error {
			target, rest, err := cmd.Root().Find(args)
			if err != nil {
				return err
			}
			if command.IsGroup(target) && len(rest) > 0 {
				return target.RunE(target, rest)
			}
			target.InitDefaultHelpFlag()
			return target.Help()
		},
	}
}
