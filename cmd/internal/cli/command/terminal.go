package command

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/muesli/cancelreader"
	"golang.org/x/term"

	"sojourn/cmd/internal/textfile"
)

// Terminal is where a person answers the questions of a command.
type Terminal struct {
	file *os.File
	keys *keys
	term *term.Terminal
}

// keys are what is typed while a question is open.
type keys struct{ cancelreader.CancelReader }

// ErrGivenUp says that somebody would not answer a question.
var ErrGivenUp = errors.New("canceled")

var errWaited = errors.New("timed out")

// NewTerminal is the terminal that a command was begun at, nil for none.
func NewTerminal(env Env) *Terminal {
	f, ok := env.Stdin.(*os.File)
	if !ok || !term.IsTerminal(int(f.Fd())) {
		return nil
	}
	t := &Terminal{file: f, keys: &keys{}}
	t.term = term.NewTerminal(struct {
		io.Reader
		io.Writer
	}{t.keys, env.Stderr}, "")
	return t
}

// Line asks for a line, which is seen while it is typed.
func (t *Terminal) Line(ctx context.Context, prompt string) (string, error) {
	t.term.SetPrompt(prompt)
	return t.ask(ctx, t.term.ReadLine)
}

// Hidden asks for a line that nobody sees.
func (t *Terminal) Hidden(ctx context.Context, prompt string) (string, error) {
	return t.ask(ctx, func() (string, error) { return t.term.ReadPassword(prompt) })
}

// Wait waits for a time, and reports whether Enter has ended it.
func (t *Terminal) Wait(ctx context.Context, wait time.Duration) (entered bool, err error) {
	ctx, cancel := context.WithTimeoutCause(ctx, wait, errWaited)
	defer cancel()
	_, err = t.Hidden(ctx, "")
	if errors.Is(err, errWaited) {
		return false, nil
	}
	return err == nil, err
}

// ask leaves the terminal as it was, however it ends.
func (t *Terminal) ask(ctx context.Context, read func() (string, error)) (string, error) {
	fd := int(t.file.Fd())
	before, err := term.MakeRaw(fd)
	if err != nil {
		return "", fmt.Errorf("use the terminal: %w", err)
	}
	defer term.Restore(fd, before) //nolint:errcheck // there is nothing else to try
	if t.keys.CancelReader, err = cancelreader.NewReader(t.file); err != nil {
		return "", fmt.Errorf("use the terminal: %w", err)
	}
	defer t.keys.Close() //nolint:errcheck // nothing was written
	defer context.AfterFunc(ctx, func() { t.keys.Cancel() })()
	text, err := read()
	switch {
	case errors.Is(err, cancelreader.ErrCanceled) && errors.Is(context.Cause(ctx), errWaited):
		return "", errWaited
	case errors.Is(err, io.EOF), errors.Is(err, cancelreader.ErrCanceled): // Ctrl-C, Ctrl-D, or the program is to end
		_, _ = io.WriteString(t.term, "\n")
		return "", ErrGivenUp
	case err != nil && !errors.Is(err, term.ErrPasteIndicator):
		return "", fmt.Errorf("read from the terminal: %w", err)
	}
	decoded, err := textfile.Decode([]byte(text))
	return string(decoded), err
}
