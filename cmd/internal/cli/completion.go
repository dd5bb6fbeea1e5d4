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

func completionCommand(env Env) *cobra.Command {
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

Bash requires the bash-completion package. For completion, Zsh requires the line "autoload
-U compinit; compinit" in ~/.zshrc.`,
		ValidArgs: []string{"bash", "zsh", "fish", "powershell"},
		Args:      command.Wants("SHELL"),
		RunE: func(cmd *cobra.Command, args []string) error {
			write, known := writers[args[0]]
			if !known {
				return command.Misuse("unsupported shell %q: use bash, zsh, fish or powershell", args[0])
			}
			return write(cmd.Root())
		},
	}
}

// completeValues says of cmd and all below it what arguments and flags can be. What a
// value is follows from its name in the help text: a FILE, a DIR, a SERVICE of settings.
func completeValues(cmd *cobra.Command) {
	if cmd.ValidArgs == nil && cmd.ValidArgsFunction == nil {
		names := argumentNames(cmd.Use)
		cmd.ValidArgsFunction = func(cmd *cobra.Command, args []string, begun string) ([]cobra.Completion, cobra.ShellCompDirective) {
			if len(names) == 0 {
				return nil, cobra.ShellCompDirectiveNoFileComp
			}
			return valuesOf(names[min(len(args), len(names)-1)])(cmd, args, begun)
		}
	}
	complete := func(f *pflag.Flag) {
		kind, _ := pflag.UnquoteUsage(f)
		if f.Name == "set" {
			kind = "KEY=VALUE"
		}
		_ = cmd.RegisterFlagCompletionFunc(f.Name, valuesOf(kind)) // fails where a flag has one already
	}
	cmd.Flags().VisitAll(complete)
	cmd.PersistentFlags().VisitAll(complete)
	for _, sub := range cmd.Commands() {
		completeValues(sub)
	}
}

// argumentNames are the names of the arguments in a usage line, the last once more for each
// further argument if it may be repeated, else followed by an empty one.
func argumentNames(use string) []string {
	var names []string
	for _, word := range strings.Fields(use)[1:] {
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

// valuesOf completes a value that is called so.
func valuesOf(name string) cobra.CompletionFunc {
	switch name {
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
		return cobra.FixedCompletions(purposes(), cobra.ShellCompDirectiveNoFileComp)
	case "KEY=VALUE":
		return cobra.FixedCompletions(settingKeys(), cobra.ShellCompDirectiveNoFileComp|cobra.ShellCompDirectiveNoSpace)
	}
	return cobra.NoFileCompletions
}

// settingKeys are the keys that --set takes, each with its "=".
func settingKeys() []string {
	var keys []string
	for _, v := range (config.Loaded{Config: config.Default()}).Values() {
		if v.Key != "secret" && v.Key != "dev" { // which no --set can give
			keys = append(keys, v.Key+"=")
		}
	}
	return keys
}

func purposes() []string {
	var names []string
	for _, p := range clientside.RingIDs() {
		names = append(names, string(p))
	}
	return names
}
