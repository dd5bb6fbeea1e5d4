package cli

import (
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"sojourn/cmd/internal/cli/command"
	"sojourn/cmd/internal/config"
	"sojourn/cts/clientside"
	"sojourn/internal/realm/settings"
)

func newCompletionCommand(env Env) *cobra.Command {
	writers := map[string]func(root *cobra.Command) error{
		"bash":       func(root *cobra.Command) error { return root.GenBashCompletionV2(env.Stdout, true) },
		"zsh":        func(root *cobra.Command) error { return root.GenZshCompletion(env.Stdout) },
		"fish":       func(root *cobra.Command) error { return root.GenFishCompletion(env.Stdout, true) },
		"powershell": func(root *cobra.Command) error { return root.GenPowerShellCompletionWithDesc(env.Stdout) },
	}
	return &cobra.Command{
		Use: "completion (bash | zsh | fish | powershell)", Short: "Print a shell completion script",
		Long: `Print a script that completes commands, flags and some flag values in your shell.
To enable completion in the current shell:

  source <(sojourn completion bash)
  source <(sojourn completion zsh)
  sojourn completion fish | source
  sojourn completion powershell | Out-String | Invoke-Expression

To enable completion in every new shell, save the script in the shell's completion
directory:

  sojourn completion bash > /etc/bash_completion.d/sojourn
  sojourn completion zsh > "${fpath[1]}/_sojourn"
  sojourn completion fish > ~/.config/fish/completions/sojourn.fish

Bash requires the bash-completion package, and Zsh requires the line
"autoload -U compinit; compinit" in ~/.zshrc.`,
		ValidArgs: []string{"bash", "zsh", "fish", "powershell"},
		Args:      command.RequireArgs("SHELL"),
		RunE: func(cmd *cobra.Command, args []string) error {
			write, known := writers[args[0]]
			if !known {
				return command.UsageErrorf("unsupported shell %q: use bash, zsh, fish or powershell", args[0])
			}
			return write(cmd.Root())
		},
	}
}

// registerCompletions sets up shell completion for the arguments and flag values of cmd and all its
// subcommands. The placeholder in the help text, such as FILE, DIR or SERVICE, determines what is
// completed.
func registerCompletions(cmd *cobra.Command) {
	if cmd.ValidArgs == nil && cmd.ValidArgsFunction == nil {
		names := parseArgumentNames(cmd.Use)
		cmd.ValidArgsFunction = func(cmd *cobra.Command, args []string, prefix string) ([]cobra.Completion, cobra.ShellCompDirective) {
			if len(names) == 0 {
				return nil, cobra.ShellCompDirectiveNoFileComp
			}
			return completionFuncFor(names[min(len(args), len(names)-1)])(cmd, args, prefix)
		}
	}
	complete := func(f *pflag.Flag) {
		kind, _ := pflag.UnquoteUsage(f)
		if f.Name == "set" {
			kind = "KEY=VALUE"
		}
		_ = cmd.RegisterFlagCompletionFunc(f.Name, completionFuncFor(kind)) // fails only if the flag already has a completion function
	}
	cmd.Flags().VisitAll(complete)
	cmd.PersistentFlags().VisitAll(complete)
	for _, sub := range cmd.Commands() {
		registerCompletions(sub)
	}
}

// parseArgumentNames returns the positional argument names in a cobra usage line. The last element
// applies to all further arguments: it is the name of a repeatable argument such as NAME..., or ""
// if there is none.
func parseArgumentNames(usageLine string) []string {
	var names []string
	for _, word := range strings.Fields(usageLine)[1:] {
		if strings.ContainsAny(word, "|({") || strings.HasPrefix(strings.Trim(word, "["), "-") {
			break
		}
		name, repeated := strings.CutSuffix(strings.Trim(word, "[]"), "...")
		names = append(names, name)
		if repeated {
			return names
		}
	}
	return append(names, "")
}

// completionFuncFor returns the shell completion function for a help text placeholder, such as FILE
// or DIR.
func completionFuncFor(placeholder string) cobra.CompletionFunc {
	switch placeholder {
	case "FILE", "file", "program":
		return func(*cobra.Command, []string, string) ([]cobra.Completion, cobra.ShellCompDirective) {
			return nil, cobra.ShellCompDirectiveDefault
		}
	case "DIR", "directory", "folder":
		return func(*cobra.Command, []string, string) ([]cobra.Completion, cobra.ShellCompDirective) {
			return nil, cobra.ShellCompDirectiveFilterDirs
		}
	case "SERVICE":
		return cobra.FixedCompletions(settings.GlobalDocumentIDs(), cobra.ShellCompDirectiveNoFileComp)
	case "PURPOSE":
		return cobra.FixedCompletions(listKeyPurposes(), cobra.ShellCompDirectiveNoFileComp)
	case "KEY=VALUE":
		return func(*cobra.Command, []string, string) ([]cobra.Completion, cobra.ShellCompDirective) {
			return listConfigKeys(), cobra.ShellCompDirectiveNoFileComp | cobra.ShellCompDirectiveNoSpace
		}
	}
	return cobra.NoFileCompletions
}

// listConfigKeys returns the configuration keys that --set accepts, each followed by "=", for shell
// completion.
func listConfigKeys() []string {
	var keys []string
	for _, v := range (config.Loaded{Config: config.Default()}).Values() {
		if v.Key != "secret" && v.Key != "dev" { // --set does not accept these two keys
			keys = append(keys, v.Key+"=")
		}
	}
	return keys
}

// listKeyPurposes returns the key purposes that "keys rotate" accepts, such as session-signing.
func listKeyPurposes() []string {
	var names []string
	for _, p := range clientside.RingIDs() {
		names = append(names, string(p))
	}
	return names
}
