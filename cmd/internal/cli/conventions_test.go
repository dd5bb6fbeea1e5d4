package cli

import (
	"bytes"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"sojourn/cmd/internal/cli/command"
	"sojourn/internal/testenv"
)

// visitCommands calls visit for every visible command, with the arguments that select it.
func visitCommands(cmd *cobra.Command, visit func(cmd *cobra.Command, path []string)) {
	if cmd.Hidden {
		return
	}
	visit(cmd, slices.Clip(strings.Fields(cmd.CommandPath())[1:]))
	for _, sub := range cmd.Commands() {
		visitCommands(sub, visit)
	}
}

// expectMisuse runs a command line that must be rejected, and returns the first line of the error.
func expectMisuse(t *testing.T, args ...string) string {
	t.Helper()
	var stderr bytes.Buffer
	if code := Main(t.Context(), Env{Stdout: &stderr, Stderr: &stderr}, args); code != command.ExitUsage {
		t.Errorf("%q: exit code %d, want %d", args, code, command.ExitUsage)
	}
	if !strings.HasSuffix(stderr.String(), " --help\n") {
		t.Errorf("%q: the error does not point to the help: %q", args, stderr.String())
	}
	line, _, _ := strings.Cut(stderr.String(), "\n")
	return line
}

func TestVerbsAreInterchangeable(t *testing.T) {
	synonyms := map[string]string{"add": "create", "create": "add", "remove": "delete", "delete": "remove"}
	visitCommands(newRootCommand(Env{}), func(cmd *cobra.Command, _ []string) {
		owners := map[string]*cobra.Command{}
		for _, sub := range cmd.Commands() {
			for _, name := range append([]string{sub.Name()}, sub.Aliases...) {
				if owners[name] != nil {
					t.Errorf("%s %s is ambiguous", cmd.CommandPath(), name)
				}
				owners[name] = sub
			}
		}
		for verb, synonym := range synonyms {
			if owners[verb] != owners[synonym] {
				t.Errorf("%s: %s and %s are not the same command", cmd.CommandPath(), verb, synonym)
			}
		}
	})
}

func TestGuessedCommands(t *testing.T) {
	for guess, want := range map[string]string{
		"members list": "members list", "logins list": "logins list", "users unlock": "users enable", "users get": "users show",
		"sessions revoke": "sessions end", "mfa list": "mfa show", "keys create": "keys new", "config validate": "config check",
		"realms show": "realms settings", "clients update": "clients set", "journeys update": "journeys update",
	} {
		if cmd, _, _ := newRootCommand(Env{}).Find(strings.Fields(guess)); cmd.CommandPath() != "sojourn "+want {
			t.Errorf("%s runs %s, want %s", guess, cmd.CommandPath(), want)
		}
	}
}

func TestUnknownCommandIsReportedBeforeFlags(t *testing.T) {
	testenv.SkipUnlessSlow(t, "runs many commands against a whole member")
	visitCommands(newRootCommand(Env{}), func(cmd *cobra.Command, path []string) {
		if !command.IsGroup(cmd) {
			return
		}
		for _, rest := range []string{"frob bob --password-stdin", "frob --help", "frob -x", "--unknown=1 frob", "--server URL frob --yes"} {
			if got := expectMisuse(t, append(path, strings.Fields(rest)...)...); !strings.Contains(got, `has no command "frob"`) {
				t.Errorf("%s %s: %s", cmd.CommandPath(), rest, got)
			}
		}
		if got := expectMisuse(t, append(path, "--unknown", "value")...); !strings.Contains(got, "unknown flag: --unknown") {
			t.Errorf("%s --unknown value: %s", cmd.CommandPath(), got)
		}
	})
}

func TestSuggestions(t *testing.T) {
	for line, want := range map[string]string{
		"users craete": "add", "users delte": "delete", "users remote": "delete", "users report": "", "clients import": "", "sessions send": "",
		"mfa disable": "", "realms unset": "", "logs": "", "user": "users",
		"users add bob --password": "--password-stdin", "users add bob --email": "", "serve --port": "--http", "serve --host": "",
		"clients add x --redirect-uri": "--redirect", "users list --real": "--realm", "users list --user": "",
	} {
		_, got, _ := strings.Cut(expectMisuse(t, strings.Fields(line)...), "did you mean ")
		if got = strings.TrimSuffix(got, "?"); got != want {
			t.Errorf("%s: suggested %q, want %q", line, got, want)
		}
	}
}

func TestDurationFlagsAcceptDays(t *testing.T) {
	count := 0
	visitCommands(newRootCommand(Env{}), func(cmd *cobra.Command, _ []string) {
		cmd.LocalFlags().VisitAll(func(f *pflag.Flag) {
			if f.Value.Type() != "duration" {
				return
			}
			count++
			err := f.Value.Set("30d")
			if got, _ := cmd.LocalFlags().GetDuration(f.Name); err != nil || got != 720*time.Hour {
				t.Errorf("%s --%s 30d: got %v, %v", cmd.CommandPath(), f.Name, got, err)
			}
		})
	})
	if count == 0 {
		t.Error("found no duration flag")
	}
}

func TestAdministrativeCommandsAcceptConfig(t *testing.T) {
	visitCommands(newRootCommand(Env{}), func(cmd *cobra.Command, _ []string) {
		if cmd.Flag("server") != nil && cmd.Flag("secret") != nil && cmd.Flag("config") == nil {
			t.Errorf("%s has --server and --secret but no --config", cmd.CommandPath())
		}
	})
}
