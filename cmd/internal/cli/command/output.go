package command

import (
	"encoding/json"
	"fmt"
	"io"
	"os"
	"strings"
	"text/tabwriter"
	"unicode"

	"github.com/spf13/cobra"
	"golang.org/x/term"
)

// Counter counts the bytes that are written to it, and tells how many there were.
type Counter struct {
	N    int64
	Tell func(n int64) // may be nil
}

func (c *Counter) Write(p []byte) (int, error) {
	c.N += int64(len(p))
	if c.Tell != nil {
		c.Tell(c.N)
	}
	return len(p), nil
}

// JSONFlag adds --json to a listing command.
func JSONFlag(cmd *cobra.Command) *bool {
	return cmd.Flags().Bool("json", false, "print JSON instead of a table")
}

// List writes what a listing command found: as JSON, or as a table with a line for
// each, whose cells row makes.
func List[T any](env Env, asJSON bool, all []T, head []string, row func(T) []string) error {
	if asJSON {
		return WriteJSON(env.Stdout, append([]T{}, all...)) // no null for none
	}
	t := tabwriter.NewWriter(env.Stdout, 0, 0, 2, ' ', 0)
	line := func(cells []string) { fmt.Fprintln(t, strings.Join(cells, "\t")) }
	line(head)
	for _, one := range all {
		cells := row(one)
		for i := range cells {
			cells[i] = Printable(cells[i])
		}
		line(cells)
	}
	if err := t.Flush(); err != nil {
		return fmt.Errorf("write listing: %w", err)
	}
	return nil
}

// WriteJSON writes a value for people and programs.
func WriteJSON(w io.Writer, v any) error {
	enc := json.NewEncoder(w)
	enc.SetEscapeHTML(false)
	enc.SetIndent("", "  ")
	if err := enc.Encode(v); err != nil {
		return fmt.Errorf("write JSON: %w", err)
	}
	return nil
}

// TellReplaced says that a file which is there is about to be replaced.
func TellReplaced(env Env, path string) {
	if info, err := os.Stat(path); err == nil && info.Mode().IsRegular() {
		fmt.Fprintf(env.Stderr, "overwriting %s\n", path)
	}
}

// Printable keeps what others chose (names, attributes) from steering a terminal, breaking a
// table, or turning the rest of its line round.
func Printable(text string) string {
	return strings.Map(func(r rune) rune {
		turns := r >= '\u202A' && r <= '\u202E' || r >= '\u2066' && r <= '\u2069'
		if turns || unicode.IsControl(r) || unicode.In(r, unicode.Zl, unicode.Zp) {
			return '\uFFFD'
		}
		return r
	}, text)
}

// Progress shows one changing line while long work goes on, on a terminal only.
type Progress struct {
	w    io.Writer
	live bool
}

// NewProgress returns the line of a command.
func NewProgress(env Env) Progress {
	f, ok := env.Stderr.(*os.File)
	return Progress{w: env.Stderr, live: ok && term.IsTerminal(int(f.Fd()))}
}

// Show replaces the line.
func (p Progress) Show(format string, args ...any) {
	if p.live {
		fmt.Fprintf(p.w, "\r\x1b[K"+format, args...)
	}
}

// Done takes the line away.
func (p Progress) Done() { p.Show("") }
