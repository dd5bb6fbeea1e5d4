package command

import (
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"sojourn/internal/textfile"
)

// verbAliases maps a command's name to the other names that it accepts.
func verbAliases() map[string][]string {
	return map[string][]string{
		"add": {"create"}, "create": {"add"}, "new": {"create", "add"},
		"remove": {"delete", "rm"}, "delete": {"remove", "rm"}, "remove-device": {"delete-device"},
		"list": {"ls"}, "show": {"get"}, "get": {"show"}, "set": {"update"}, "check": {"validate"},
	}
}

// ApplyConventions makes cmd and its subcommands accept the common aliases of their names (see
// verbAliases), and makes their duration flags accept days, such as "7d". An alias is left out if a
// sibling command already has that name.
func ApplyConventions(cmd *cobra.Command) {
	acceptDays := func(f *pflag.Flag) {
		if _, done := f.Value.(durationValue); !done && f.Value.Type() == "duration" {
			f.Value = durationValue{f.Value}
			f.DefValue = f.Value.String()
		}
	}
	cmd.Flags().VisitAll(acceptDays)
	cmd.PersistentFlags().VisitAll(acceptDays)
	for _, sub := range cmd.Commands() {
		for _, alias := range verbAliases()[sub.Name()] {
			if subcommandsByName(cmd)[alias] == nil {
				sub.Aliases = append(sub.Aliases, alias)
			}
		}
		ApplyConventions(sub)
	}
}

// durationValue wraps the value of a duration flag to parse it with textfile.ParseDuration.
type durationValue struct{ pflag.Value }

// Set parses the value of a duration flag. Unlike pflag's own parser, it also accepts days and
// weeks, such as "7d".
func (v durationValue) Set(s string) error {
	d, err := textfile.ParseDuration(s)
	if err != nil {
		return err
	}
	return v.Value.Set(d.String())
}

// String formats the flag's duration. It returns "0" instead of "0s", so that pflag omits a zero
// default from the help text.
func (v durationValue) String() string {
	if s := v.Value.String(); s != "0s" {
		return s
	}
	return "0"
}

// subcommandsByName returns the visible subcommands by their names and aliases.
func subcommandsByName(cmd *cobra.Command) map[string]*cobra.Command {
	all := map[string]*cobra.Command{}
	for _, sub := range cmd.Commands() {
		for _, name := range append([]string{sub.Name()}, sub.Aliases...) {
			if !sub.Hidden {
				all[name] = sub
			}
		}
	}
	return all
}

// IsGroup reports whether cmd has subcommands and takes no positional arguments.
func IsGroup(cmd *cobra.Command) bool { return cmd.HasSubCommands() && cmd.Use == cmd.Name() }

// CheckSubcommand returns the command that args select, and an error if args name a subcommand that
// does not exist in that group. Call it before parsing flags, so that a mistyped command is not
// reported as an unknown flag.
func CheckSubcommand(root *cobra.Command, args []string) (*cobra.Command, error) {
	root.InitDefaultHelpCmd()
	group, rest, err := root.Find(args)
	if err != nil || !IsGroup(group) {
		return group, err
	}
	known := subcommandsByName(group)
	group.InitDefaultHelpFlag()
	flags := pflag.NewFlagSet("", pflag.ContinueOnError)
	flags.ParseErrorsAllowlist.UnknownFlags = true
	flags.AddFlagSet(group.Flags())
	_ = flags.ParseAll(rest, func(*pflag.Flag, string) error { return nil }) // cobra reports flag errors
	name := flags.Arg(0)
	afterUnknownFlag := len(rest) > 0 && rest[0] != name && slices.ContainsFunc(rest, func(arg string) bool { return known[arg] != nil })
	if name == "" || afterUnknownFlag || strings.HasPrefix(name, cobra.ShellCompRequestCmd) {
		return group, nil
	}
	return group, missingSubcommandError(group, flags.Args())
}

// missingSubcommandError returns the usage error for a group that was run without a known
// subcommand. It lists the subcommands and suggests the closest match.
func missingSubcommandError(group *cobra.Command, args []string) error {
	var names []string
	for _, sub := range group.Commands() {
		if !sub.Hidden {
			names = append(names, sub.Name())
		}
	}
	list := strings.Join(names, ", ")
	if len(args) == 0 {
		return UsageErrorf("a command is required: %s", list)
	}
	known, advice := subcommandsByName(group), ""
	if suggestion := known[textfile.Closest(args[0], known)]; suggestion != nil {
		advice = "; did you mean " + suggestion.Name() + "?"
	}
	if hint := group.Annotations[args[0]]; hint != "" {
		advice = "; " + hint
	}
	return UsageErrorf("%s has no command %q; its commands are: %s%s", group.CommandPath(), args[0], list, advice)
}

// AddHint registers hint as the advice to print when a user runs one of the named subcommands,
// which users may expect in the command group but which do not exist.
func AddHint(group *cobra.Command, hint string, names ...string) {
	if group.Annotations == nil {
		group.Annotations = map[string]string{}
	}
	for _, name := range names {
		group.Annotations[name] = hint
	}
}

// flagSynonyms maps flag names that users know from other tools to Sojourn's equivalents, for "did
// you mean" suggestions.
func flagSynonyms() map[string]string {
	return map[string]string{
		"password": "password-stdin", "client-secret": "client-secret-file", "secret-file": "secret", "config-file": "config",
		"redirect-uri": "redirect", "redirect-url": "redirect", "username": "user", "data-dir": "data", "port": "http",
		"listen": "http", "cacert": "ca", "ca-file": "ca", "journey": "tree", "tree": "journey",
	}
}

// FlagError converts a flag parsing error to a usage error. For an unknown flag, it suggests a
// known flag with a similar name or meaning.
func FlagError(cmd *cobra.Command, err error) error {
	unknown, ok := errors.AsType[*pflag.NotExistError](err)
	if !ok || unknown.GetSpecifiedShortnames() != "" {
		return WithExitCode(ExitUsage, err)
	}
	known := map[string]*pflag.Flag{}
	cmd.Flags().VisitAll(func(f *pflag.Flag) { known["--"+f.Name] = f })
	maps.DeleteFunc(known, func(_ string, f *pflag.Flag) bool { return f.Hidden })
	if suggestion := "--" + flagSynonyms()[unknown.GetSpecifiedName()]; known[suggestion] != nil {
		return UsageErrorf("%w; did you mean %s?", err, suggestion)
	}
	return UsageErrorf("%w%s", err, textfile.DidYouMean("--"+unknown.GetSpecifiedName(), known))
}
