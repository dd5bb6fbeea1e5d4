package cli

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"sojourn/cmd/internal/cli/command"
)

// writePages writes a manual page for each command into a folder, which is made when it is
// not there. The same program writes the same pages, whenever and wherever it runs.
func writePages(env command.Env, root *cobra.Command, folder string) error {
	if err := os.MkdirAll(folder, 0o755); err != nil { //nolint:gosec // manual pages are for everybody
		return fmt.Errorf("create the directory for the man pages: %w", err)
	}
	pages := 0
	var write func(cmd *cobra.Command) error
	write = func(cmd *cobra.Command) error {
		if cmd.Hidden {
			return nil
		}
		path := filepath.Join(folder, pageName(cmd)+".1")
		if err := os.WriteFile(path, []byte(page(cmd)), 0o644); err != nil { //nolint:gosec // as above
			return fmt.Errorf("write a man page: %w", err)
		}
		pages++
		for _, sub := range cmd.Commands() {
			if err := write(sub); err != nil {
				return err
			}
		}
		return nil
	}
	if err := write(root); err != nil {
		return err
	}
	fmt.Fprintf(env.Stderr, "wrote %d pages into %s; read one with: man -l %s\n", pages, folder, filepath.Join(folder, pageName(root)+".1"))
	return nil
}

// pageName is what "man" calls the page of a command: sojourn-users-add.
func pageName(cmd *cobra.Command) string { return strings.ReplaceAll(cmd.CommandPath(), " ", "-") }

// page is the manual page of a command in the macros of man(7).
func page(cmd *cobra.Command) string {
	var b strings.Builder
	section := func(title string) { fmt.Fprintf(&b, ".SH %s\n", title) }
	fmt.Fprintf(&b, ".TH %s 1 \"\" \"Sojourn\" \"Sojourn Manual\"\n", roff(strings.ToUpper(pageName(cmd))))
	section("NAME")
	fmt.Fprintf(&b, "%s \\- %s\n", roff(pageName(cmd)), roff(cmd.Short))
	section("SYNOPSIS")
	if cmd.HasSubCommands() {
		fmt.Fprintf(&b, ".B %s\n.I COMMAND\n", roff(cmd.CommandPath()))
	} else {
		fmt.Fprintf(&b, ".B %s\n", roff(cmd.UseLine()))
	}
	section("DESCRIPTION")
	if cmd.Long != "" {
		writeText(&b, cmd.Long)
	} else {
		writeText(&b, cmd.Short+".")
	}
	if len(cmd.Aliases) > 0 {
		section("ALIASES")
		writeText(&b, strings.Join(cmd.Aliases, ", "))
	}
	seeAlso := []string{}
	if cmd.HasParent() {
		seeAlso = append(seeAlso, pageName(cmd.Parent()))
	}
	if cmd.HasSubCommands() {
		section("COMMANDS")
		for _, sub := range cmd.Commands() {
			if !sub.Hidden {
				fmt.Fprintf(&b, ".TP\n.B %s\n%s.\n", roff(sub.Name()), roff(sub.Short))
				seeAlso = append(seeAlso, pageName(sub))
			}
		}
	}
	writeOptions(&b, cmd)
	if cmd.Example != "" {
		section("EXAMPLES")
		writeText(&b, cmd.Example)
	}
	section("EXIT STATUS")
	b.WriteString("0 on success, 1 on failure, and 2 if the command line is invalid and nothing was attempted.\n")
	if len(seeAlso) > 0 {
		section("SEE ALSO")
		for i, name := range seeAlso {
			comma := ","
			if i == len(seeAlso)-1 {
				comma = ""
			}
			fmt.Fprintf(&b, ".BR %s (1)%s\n", roff(name), comma)
		}
	}
	return b.String()
}

func writeOptions(b *strings.Builder, cmd *cobra.Command) {
	all := pflag.NewFlagSet("", pflag.ContinueOnError)
	all.AddFlagSet(cmd.LocalFlags())
	all.AddFlagSet(cmd.InheritedFlags())
	begun := false
	all.VisitAll(func(f *pflag.Flag) {
		if f.Hidden || f.Name == "help" {
			return
		}
		if !begun {
			b.WriteString(".SH OPTIONS\n")
			begun = true
		}
		name, value, usage := flagHelp(f)
		fmt.Fprintf(b, ".TP\n\\fB%s\\fR", roff(name))
		if value != "" {
			fmt.Fprintf(b, " \\fI%s\\fR", roff(value))
		}
		fmt.Fprintf(b, "\n%s\n", roff(usage))
	})
}

// writeText writes a help text: what is indented in it stays as it is.
func writeText(b *strings.Builder, text string) {
	lines := strings.Split(strings.TrimRight(text, "\n"), "\n")
	verbatim := false
	for i, line := range lines {
		indented := strings.HasPrefix(line, "  ")
		switch {
		case line == "" && verbatim && i+1 < len(lines) && strings.HasPrefix(lines[i+1], "  "):
			b.WriteString("\n")
			continue
		case indented && !verbatim:
			b.WriteString(".PP\n.nf\n")
		case !indented && verbatim:
			b.WriteString(".fi\n")
		}
		verbatim = indented
		if line == "" {
			b.WriteString(".PP\n")
		} else {
			b.WriteString(roff(line) + "\n")
		}
	}
	if verbatim {
		b.WriteString(".fi\n")
	}
}

// roff keeps the characters of a line from meaning something to the formatter.
func roff(line string) string {
	line = strings.NewReplacer(`\`, `\e`, "-", `\-`, "`", `\(ga`, "^", `\(ha`, "~", `\(ti`).Replace(line)
	if strings.HasPrefix(line, ".") || strings.HasPrefix(line, "'") {
		line = `\&` + line
	}
	return line
}
