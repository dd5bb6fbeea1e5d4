// Package command answers what all subcommands of sojourn have in common: their
// [Env], how they refuse a command line and end ([Misuse], [Exit]), how they read
// files and write listings, and how they talk to a running [Member].
//
// Results go to the standard output, everything said to a person to the standard
// error, so that output can be piped. Passwords and secrets come from files and
// standard input, never from arguments, which other users of a machine can see.
package command

import (
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"
)

// Exit codes; a command may have more of its own.
const (
	ExitDone   = 0
	ExitFailed = 1 // it was tried and did not work
	ExitMisuse = 2 // the command line makes no sense; nothing was tried
)

// Env is what a command sees of the world.
type Env struct {
	Stdin          io.Reader
	Stdout, Stderr io.Writer
	// Environ is the environment in the form of os.Environ.
	Environ []string
	// ConfigDir is where the user has configuration, as os.UserConfigDir; empty for none.
	ConfigDir string
}

// Getenv returns the last value of a variable, empty when there is none.
func (e Env) Getenv(name string) string {
	value := ""
	for _, line := range e.Environ {
		if text, ok := strings.CutPrefix(line, name+"="); ok {
			value = text
		}
	}
	return value
}

type exitError struct {
	code int
	err  error
}

func (e exitError) Error() string { return e.err.Error() }
func (e exitError) Unwrap() error { return e.err }

// Exit gives an error an exit code.
func Exit(code int, err error) error { return exitError{code, err} }

// Misuse says that the command line makes no sense.
func Misuse(format string, args ...any) error { return Exit(ExitMisuse, fmt.Errorf(format, args...)) }

// ExitCode is that of a command that ended with err.
func ExitCode(err error) int {
	if exit, ok := errors.AsType[exitError](err); ok {
		return exit.code
	}
	if err != nil {
		return ExitFailed
	}
	return ExitDone
}

// Group makes a command of subcommands. Alone it is a misuse: which one was
// meant cannot be guessed.
func Group(cmd *cobra.Command, subcommands ...*cobra.Command) *cobra.Command {
	cmd.AddCommand(subcommands...)
	cmd.Args = cobra.ArbitraryArgs
	cmd.RunE = missingSubcommand
	return cmd
}

// Wants checks the number of arguments against their names, as in the usage
// line; a last name with "..." takes any number.
func Wants(names ...string) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		least, open := len(names), false
		if least > 0 && strings.HasSuffix(names[least-1], "...") {
			least, open = least-1, true
		}
		switch {
		case len(args) < least:
			return Misuse("%s is missing; usage: %s", names[len(args)], cmd.UseLine())
		case len(args) > least && !open:
			return Misuse("too many arguments: %q; usage: %s", args[least], cmd.UseLine())
		}
		return nil
	}
}
