package cli

import (
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"sojourn/cmd/internal/cli/command"
)

// Every command has an example, and each example is a valid command line for that command.
func TestExamples(t *testing.T) {
	left := commandExamples()
	var look func(cmd *cobra.Command)
	look = func(cmd *cobra.Command) {
		if cmd.Hidden {
			return
		}
		delete(left, strings.TrimSpace(strings.TrimPrefix(cmd.CommandPath(), "sojourn")))
		if cmd.Example == "" {
			t.Errorf("%s has no example", cmd.CommandPath())
		}
		for line := range strings.Lines(cmd.Example) {
			checkExample(t, cmd, strings.TrimSpace(line))
		}
		for _, sub := range cmd.Commands() {
			look(sub)
		}
	}
	look(newRootCommand(Env{}))
	for path := range left {
		t.Errorf("there is an example for %q, but no such command", path)
	}
}

func checkExample(t *testing.T, of *cobra.Command, line string) {
	t.Helper()
	_, line, _ = strings.Cut(line, "sojourn ")
	line, _, _ = strings.Cut(line, " | ")
	line, _, _ = strings.Cut(line, " > ")
	line, _, _ = strings.Cut(line, " < ")
	cmd, args, err := newRootCommand(Env{}).Find(words(line))
	if err == nil {
		err = cmd.ParseFlags(args)
	}
	if err == nil {
		err = cmd.ValidateArgs(cmd.Flags().Args())
	}
	if err != nil {
		t.Errorf("%s: %q: %v", of.CommandPath(), line, err)
	}
	if !strings.HasPrefix(cmd.CommandPath(), of.CommandPath()) || command.IsGroup(cmd) && cmd.Flags().NArg() > 0 {
		t.Errorf("%s: %q calls %s", of.CommandPath(), line, cmd.CommandPath())
	}
}

// words splits a command line as a shell does, but performs no expansions.
func words(line string) []string {
	var all []string
	quote := rune(0)
	begun := false
	for _, r := range line {
		switch {
		case r == quote:
			quote = 0
		case quote == 0 && (r == '"' || r == '\''):
			quote = r
		case quote == 0 && r == ' ':
			begun = false
			continue
		case !begun:
			all = append(all, string(r))
			begun = true
			continue
		default:
			all[len(all)-1] += string(r)
			continue
		}
		if !begun {
			all = append(all, "")
			begun = true
		}
	}
	return all
}
