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

// writeManPages writes a man page for each command into dir, and creates dir if necessary. The
// output is reproducible: it depends only on the binary.
func writeManPages(env command.Env, root *cobra.Command, dir string) error {
	if err := os.MkdirAll(dir, 0o755); err != nil { //nolint:gosec // man pages must be readable by all users
		return fmt.Errorf("create the directory for the man pages: %w", err)
	}
	pages := 0
	var write func(cmd *cobra.Command) error
	write = func(cmd *cobra.Command) error {
		if cmd.Hidden {
			return nil
		}
		path := filepath.Join(dir, manPageName(cmd)+".1")
		if err := os.WriteFile(path, []byte(renderManPage(cmd)), 0o644); err != nil { //nolint:gosec // man pages must be readable by all users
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
	fmt.Fprintf(env.Stderr, "wrote %d pages into %s; read one with: man -l %s\n", pages, dir, filepath.Join(dir, manPageName(root)+".1"))
	return nil
}

// manPageName returns the name of a command's man page, such as "sojourn-users-add".
func manPageName(cmd *cobra.Command) string { return strings.ReplaceAll(cmd.CommandPath(), " ", "-") }

// renderManPage returns the man page of cmd in man(7) format.
func renderManPage(cmd *cobra.Command) string {
	var b strings.Builder
	section := func(title string) { fmt.Fprintf(&b, ".SH %s\n", title) }
	fmt.Fprintf(&b, ".TH %s 1 \"\" \"Sojourn\" \"Sojourn Manual\"\n", escapeRoff(strings.ToUpper(manPageName(cmd))))
	section("NAME")
	fmt.Fprintf(&b, "%s \\- %s\n", escapeRoff(manPageName(cmd)), escapeRoff(cmd.Short))
	section("SYNOPSIS")
	if cmd.HasSubCommands() {
		fmt.Fprintf(&b, ".B %s\n.I COMMAND\n", escapeRoff(cmd.CommandPath()))
	} else {
		fmt.Fprintf(&b, ".B %s\n", escapeRoff(cmd.UseLine()))
	}
	section("DESCRIPTION")
	if cmd.Long != "" {
		writeManText(&b, cmd.Long)
	} else {
		writeManText(&b, cmd.Short+".")
	}
	if len(cmd.Aliases) > 0 {
		section("ALIASES")
		writeManText(&b, strings.Join(cmd.Aliases, ", "))
	}
	seeAlso := []string{}
	if cmd.HasParent() {
		seeAlso = append(seeAlso, manPageName(cmd.Parent()))
	}
	if cmd.HasSubCommands() {
		section("COMMANDS")
		for _, sub := range cmd.Commands() {
			if !sub.Hidden {
				fmt.Fprintf(&b, ".TP\n.B %s\n%s.\n", escapeRoff(sub.Name()), escapeRoff(sub.Short))
				seeAlso = append(seeAlso, manPageName(sub))
			}
		}
	}
	writeManOptions(&b, cmd)
	if cmd.Example != "" {
		section("EXAMPLES")
		writeManText(&b, cmd.Example)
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
			fmt.Fprintf(&b, ".BR %s (1)%s\n", escapeRoff(name), comma)
		}
	}
	return b.String()
}

// writeManOptions writes the OPTIONS section of a man page, with the command's own and inherited
// flags. It writes nothing if there are no flags.
func writeManOptions(b *strings.Builder, cmd *cobra.Command) {
	all := pflag.NewFlagSet("", pflag.ContinueOnError)
	all.AddFlagSet(cmd.LocalFlags())
	all.AddFlagSet(cmd.InheritedFlags())
	headerWritten := false
	all.VisitAll(func(f *pflag.Flag) {
		if f.Hidden || f.Name == "help" {
			return
		}
		if !headerWritten {
			b.WriteString(".SH OPTIONS\n")
			headerWritten = true
		}
		name, value, usage := describeFlag(f)
		fmt.Fprintf(b, ".TP\n\\fB%s\\fR", escapeRoff(name))
		if value != "" {
			fmt.Fprintf(b, " \\fI%s\\fR", escapeRoff(value))
		}
		fmt.Fprintf(b, "\n%s\n", escapeRoff(usage))
	})
}

// writeManText writes a command's help text in man(7) format. Indented lines keep their layout.
func writeManText(b *strings.Builder, help string) {
	lines := strings.Split(strings.TrimRight(help, "\n"), "\n")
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
			b.WriteString(escapeRoff(line) + "\n")
		}
	}
	if verbatim {
		b.WriteString(".fi\n")
	}
}

// escapeRoff escapes the characters in line that have a special meaning in roff, the markup
// language of man pages.
func escapeRoff(line string) string {
	line = strings.NewReplacer(`\`, `\e`, "-", `\-`, "`", `\(ga`, "^", `\(ha`, "~", `\(ti`).Replace(line)
	if strings.HasPrefix(line, ".") || strings.HasPrefix(line, "'") {
		line = `\&` + line
	}
	return line
}
