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

	"sojourn/internal/textencoding"
)

// Terminal prompts the user for input on an interactive terminal.
type Terminal struct {
	file  *os.File
	input *promptInput
	term  *term.Terminal
}

// promptInput is the terminal's input stream. Its reader is replaced for each prompt, so that a
// pending read can be canceled.
type promptInput struct{ cancelreader.CancelReader }

// ErrPromptCanceled means that a prompt was aborted, by Ctrl-C, Ctrl-D or the end of its context.
var ErrPromptCanceled = errors.New("canceled")

var errWaitTimeout = errors.New("timed out")

// NewTerminal returns a Terminal for the command's standard input, or nil if standard input is not
// a terminal.
func NewTerminal(env Env) *Terminal {
	f, ok := env.Stdin.(*os.File)
	if !ok || !term.IsTerminal(int(f.Fd())) {
		return nil
	}
	t := &Terminal{file: f, input: &promptInput{}}
	t.term = term.NewTerminal(struct {
		io.Reader
		io.Writer
	}{t.input, env.Stderr}, "")
	return t
}

// ReadLine prints prompt and reads one line, echoing the input.
func (t *Terminal) ReadLine(ctx context.Context, prompt string) (string, error) {
	t.term.SetPrompt(prompt)
	return t.readInRawMode(ctx, t.term.ReadLine)
}

// ReadPassword prints prompt and reads one line without echoing the input.
func (t *Terminal) ReadPassword(ctx context.Context, prompt string) (string, error) {
	return t.readInRawMode(ctx, func() (string, error) { return t.term.ReadPassword(prompt) })
}

// WaitForEnter waits up to timeout for the user to press Enter, and reports whether the user did.
func (t *Terminal) WaitForEnter(ctx context.Context, timeout time.Duration) (entered bool, err error) {
	ctx, cancel := context.WithTimeoutCause(ctx, timeout, errWaitTimeout)
	defer cancel()
	_, err = t.ReadPassword(ctx, "")
	if errors.Is(err, errWaitTimeout) {
		return false, nil
	}
	return err == nil, err
}

// readInRawMode calls read with the terminal in raw mode, and always restores the previous mode.
// The read is canceled when ctx is done.
func (t *Terminal) readInRawMode(ctx context.Context, read func() (string, error)) (string, error) {
	fd := int(t.file.Fd())
	oldState, err := term.MakeRaw(fd)
	if err != nil {
		return "", fmt.Errorf("use the terminal: %w", err)
	}
	defer term.Restore(fd, oldState) //nolint:errcheck // nothing can be done if restoring the terminal fails
	if t.input.CancelReader, err = cancelreader.NewReader(t.file); err != nil {
		return "", fmt.Errorf("use the terminal: %w", err)
	}
	defer t.input.Close() //nolint:errcheck // the reader is only read, so a close error is irrelevant
	defer context.AfterFunc(ctx, func() { t.input.Cancel() })()
	line, err := read()
	switch {
	case errors.Is(err, cancelreader.ErrCanceled) && errors.Is(context.Cause(ctx), errWaitTimeout):
		return "", errWaitTimeout
	case errors.Is(err, io.EOF), errors.Is(err, cancelreader.ErrCanceled): // Ctrl-C, Ctrl-D or a canceled context
		_, _ = io.WriteString(t.term, "\n")
		return "", ErrPromptCanceled
	case err != nil && !errors.Is(err, term.ErrPasteIndicator):
		return "", fmt.Errorf("read from the terminal: %w", err)
	}
	decoded, err := textencoding.Decode([]byte(line))
	return string(decoded), err
}
