// Package command provides what all sojourn subcommands share: their environment ([Env]), usage
// errors and exit codes ([UsageErrorf], [WithExitCode]), file input, table and JSON output, and the
// connection to a running [Member].
//
// Results go to standard output and messages for the user go to standard error, so that output can
// be piped. Passwords and secrets are read from files or standard input, never from arguments,
// which other users of the machine can see.
package command

import (
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"
)

// Exit codes that all commands share. A command may define additional codes.
const (
	ExitOK     = 0
	ExitFailed = 1 // the command ran and failed
	ExitUsage  = 2 // the command line is invalid, so the command did not run
)

// Env holds a command's standard streams and process environment, so that tests can replace them.
type Env struct {
	Stdin          io.Reader
	Stdout, Stderr io.Writer
	// Environ holds the environment variables as "key=value" strings, like os.Environ.
	Environ []string
	// ConfigDir is the user's configuration directory, as returned by os.UserConfigDir. It is empty
	// if there is none.
	ConfigDir string
}

// Getenv returns the value of an environment variable, or "" if it is not set. If the variable
// occurs more than once, the last value wins.
func (e Env) Getenv(name string) string {
	value := ""
	for _, line := range e.Environ {
		if v, ok := strings.CutPrefix(line, name+"="); ok {
			value = v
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

// WithExitCode wraps err so that the process exits with code.
func WithExitCode(code int, err error) error { return exitError{code, err} }

// UsageErrorf formats an error about an invalid command line. Its exit code is ExitUsage.
func UsageErrorf(format string, args ...any) error {
	return WithExitCode(ExitUsage, fmt.Errorf(format, args...))
}

// ExitCode returns the process exit code for a command's error: the code set by WithExitCode,
// ExitFailed for any other error, or ExitOK for nil.
func ExitCode(err error) int {
	if exit, ok := errors.AsType[exitError](err); ok {
		return exit.code
	}
	if err != nil {
		return ExitFailed
	}
	return ExitOK
}

// Group adds the subcommands to cmd and returns cmd. Running the group without a known subcommand
// is a usage error.
func Group(cmd *cobra.Command, subcommands ...*cobra.Command) *cobra.Command {
	cmd.AddCommand(subcommands...)
	cmd.Args = cobra.ArbitraryArgs
	cmd.RunE = missingSubcommandError
	return cmd
}

// RequireArgs returns a validator that requires exactly one positional argument per name, and uses
// the names in its error messages. A last name that ends in "..." matches zero or more arguments.
func RequireArgs(names ...string) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		required, variadic := len(names), false
		if required > 0 && strings.HasSuffix(names[required-1], "...") {
			required, variadic = required-1, true
		}
		switch {
		case len(args) < required:
			return UsageErrorf("%s is missing; usage: %s", names[len(args)], cmd.UseLine())
		case len(args) > required && !variadic:
			return UsageErrorf("too many arguments: %q; usage: %s", args[required], cmd.UseLine())
		}
		return nil
	}
}
