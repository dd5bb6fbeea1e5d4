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

// CountingWriter is an io.Writer that discards its input and counts the bytes in N.
type CountingWriter struct {
	N       int64
	OnWrite func(total int64) // if not nil, called after each write with the total so far
}

func (c *CountingWriter) Write(p []byte) (int, error) {
	c.N += int64(len(p))
	if c.OnWrite != nil {
		c.OnWrite(c.N)
	}
	return len(p), nil
}

// JSONFlag adds the --json flag to cmd and returns a pointer to its value.
func JSONFlag(cmd *cobra.Command) *bool {
	return cmd.Flags().Bool("json", false, "print JSON instead of a table")
}

// WriteList prints items to standard output, as a JSON array or as a table with the given header.
// row returns the table cells of one item, which are sanitized with Printable.
func WriteList[T any](env Env, asJSON bool, items []T, header []string, row func(T) []string) error {
	if asJSON {
		return WriteJSON(env.Stdout, append([]T{}, items...)) // copy, so that a nil slice is encoded as [] instead of null
	}
	t := tabwriter.NewWriter(env.Stdout, 0, 0, 2, ' ', 0)
	writeRow := func(cells []string) { fmt.Fprintln(t, strings.Join(cells, "\t")) }
	writeRow(header)
	for _, item := range items {
		cells := row(item)
		for i := range cells {
			cells[i] = Printable(cells[i])
		}
		writeRow(cells)
	}
	if err := t.Flush(); err != nil {
		return fmt.Errorf("write listing: %w", err)
	}
	return nil
}

// WriteJSON writes v to w as indented JSON, without HTML escaping.
func WriteJSON(w io.Writer, v any) error {
	enc := json.NewEncoder(w)
	enc.SetEscapeHTML(false)
	enc.SetIndent("", "  ")
	if err := enc.Encode(v); err != nil {
		return fmt.Errorf("write JSON: %w", err)
	}
	return nil
}

// WarnIfOverwriting prints a notice to standard error if path is an existing regular file.
func WarnIfOverwriting(env Env, path string) {
	if info, err := os.Stat(path); err == nil && info.Mode().IsRegular() {
		fmt.Fprintf(env.Stderr, "overwriting %s\n", path)
	}
}

// Printable makes an untrusted string, such as a username, safe to print on a terminal. It replaces
// control characters, line separators and bidirectional overrides with U+FFFD, which prevents
// escape sequence injection and broken tables.
func Printable(s string) string {
	return strings.Map(func(r rune) rune {
		isBidiControl := r >= '\u202A' && r <= '\u202E' || r >= '\u2066' && r <= '\u2069'
		if isBidiControl || unicode.IsControl(r) || unicode.In(r, unicode.Zl, unicode.Zp) {
			return '\uFFFD'
		}
		return r
	}, s)
}

// Progress shows a status line on standard error that is updated in place. It prints nothing unless
// standard error is a terminal.
type Progress struct {
	w          io.Writer
	isTerminal bool
}

// NewProgress returns a Progress that writes to env.Stderr.
func NewProgress(env Env) Progress {
	f, ok := env.Stderr.(*os.File)
	return Progress{w: env.Stderr, isTerminal: ok && term.IsTerminal(int(f.Fd()))}
}

// Show replaces the status line with the formatted message.
func (p Progress) Show(format string, args ...any) {
	if p.isTerminal {
		fmt.Fprintf(p.w, "\r\x1b[K"+format, args...)
	}
}

// Done clears the status line.
func (p Progress) Done() { p.Show("") }
