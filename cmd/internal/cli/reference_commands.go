package cli

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"sojourn/cmd/internal/cli/command"
)

const aboutCommands = `# Commands

Made by ` + "`sojourn config reference commands`" + `; a test holds it to the program.

Results go to the standard output, all else to the standard error. Every listing takes ` + "`--json`" + `. The exit code is 0 when it is done, 1 when it failed, and 2 when the command line
makes no sense and nothing was tried. ` + "`bench` and `chaos`" + ` have further ones.
` + "`--help`" + ` explains each command, and [sojourn completion](#sojourn-completion) lets a shell complete them.

## A running member

Commands that talk to a member have these flags:

`

// sharedFlags are flags that several commands have, described in one place.
type sharedFlags struct {
	flags *pflag.FlagSet
	mark  string // the flag by which a command is known to have them
	where string // a link to the place
	home  string // the command that describes them
}

// commandsReference is the whole of docs/reference/commands.md: all commands below root.
func commandsReference(env command.Env, root *cobra.Command) string {
	member, serving := &cobra.Command{}, serveCommand(env)
	command.AddMember(env, member)
	shared := []sharedFlags{
		{flags: member.PersistentFlags(), mark: "server", where: "[a running member](#a-running-member)"},
		{flags: serving.Flags(), mark: "expect", where: "[sojourn serve](#sojourn-serve)", home: "sojourn serve"},
	}
	var b strings.Builder
	b.WriteString(aboutCommands)
	writeFlags(&b, member.PersistentFlags())
	for _, cmd := range root.Commands() {
		writeCommand(&b, "##", cmd, shared)
	}
	return b.String()
}

func writeCommand(b *strings.Builder, heading string, cmd *cobra.Command, shared []sharedFlags) {
	if cmd.Hidden {
		return
	}
	fmt.Fprintf(b, "\n%s %s\n\n", heading, cmd.CommandPath())
	if cmd.Long != "" {
		b.WriteString(markdown(cmd.Long))
	} else {
		b.WriteString(markdown(cmd.Short + "."))
	}
	if !cmd.HasSubCommands() {
		fmt.Fprintf(b, "\n```text\n%s\n```\n", cmd.UseLine())
	}
	if cmd.Example != "" {
		fmt.Fprintf(b, "\nFor example:\n\n```text\n%s\n```\n", strings.TrimPrefix(strings.ReplaceAll(cmd.Example, "\n  ", "\n"), "  "))
	}
	own, elsewhere := ownFlags(cmd, shared)
	if own.HasFlags() {
		b.WriteString("\n")
		writeFlags(b, own)
	}
	for _, where := range elsewhere {
		fmt.Fprintf(b, "\nFlags: those of %s.\n", where)
	}
	for _, sub := range cmd.Commands() {
		writeCommand(b, heading+"#", sub, shared)
	}
}

// ownFlags are the flags that are described with the command, its parents' among
// them; elsewhere says where the others are.
func ownFlags(cmd *cobra.Command, shared []sharedFlags) (own *pflag.FlagSet, elsewhere []string) {
	own = pflag.NewFlagSet("", pflag.ContinueOnError)
	if cmd.HasSubCommands() && cmd.Name() != "members" { // a group does nothing by itself, but for this one
		return own, nil
	}
	has := func(s sharedFlags, name string) bool {
		known, here := s.flags.Lookup(name), cmd.Flag(name)
		return known != nil && here != nil && known.Usage == here.Usage
	}
	var known []sharedFlags
	for _, s := range shared {
		if s.home != cmd.CommandPath() && has(s, s.mark) {
			known, elsewhere = append(known, s), append(elsewhere, s.where)
		}
	}
	add := func(f *pflag.Flag) {
		there := slices.ContainsFunc(known, func(s sharedFlags) bool { return has(s, f.Name) })
		if !there && !f.Hidden && f.Name != "help" {
			own.AddFlag(f)
		}
	}
	cmd.LocalFlags().VisitAll(add)
	cmd.InheritedFlags().VisitAll(add)
	return own, elsewhere
}

func writeFlags(b *strings.Builder, flags *pflag.FlagSet) {
	b.WriteString("| flag | |\n| --- | --- |\n")
	flags.VisitAll(func(f *pflag.Flag) {
		name, value, usage := flagHelp(f)
		if value != "" {
			name += " " + value
		}
		fmt.Fprintf(b, "| `%s` | %s |\n", name, escaped(usage))
	})
}

// flagHelp is what is told of a flag: its name, what kind of value it takes, if any, and
// what it does, with the default.
func flagHelp(f *pflag.Flag) (name, value, usage string) {
	value, usage = pflag.UnquoteUsage(f)
	if !slices.Contains([]string{"", "false", "0", "0s", "[]"}, f.DefValue) {
		usage += " (default `" + f.DefValue + "`)"
	}
	return "--" + f.Name, value, usage
}

// markdown writes a help text: what is indented in it stays as it is.
func markdown(help string) string {
	var b strings.Builder
	fenced := false
	lines := strings.Split(help, "\n")
	for i, line := range lines {
		indented := strings.HasPrefix(line, "  ")
		within := line == "" && fenced && i+1 < len(lines) && strings.HasPrefix(lines[i+1], "  ")
		switch {
		case indented && !fenced:
			if i > 0 && lines[i-1] != "" {
				b.WriteString("\n")
			}
			b.WriteString("```text\n")
		case !indented && !within && fenced:
			b.WriteString("```\n")
			if line != "" {
				b.WriteString("\n")
			}
		}
		fenced = indented || within
		if fenced {
			b.WriteString(line + "\n")
		} else {
			b.WriteString(escaped(line) + "\n")
		}
	}
	if fenced {
		b.WriteString("```\n")
	}
	return b.String()
}

// escaped keeps characters of a help text from meaning something in Markdown.
func escaped(text string) string {
	return strings.NewReplacer("|", `\|`, "<", `\<`, "*", `\*`).Replace(text)
}
