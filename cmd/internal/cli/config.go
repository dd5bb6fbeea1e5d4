package cli

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"sojourn/cmd/internal/cli/command"
	"sojourn/cmd/internal/config"
	"sojourn/cmd/internal/daemon"
	"sojourn/cmd/internal/doctor"
	"sojourn/cmd/internal/secret"
	"sojourn/internal/textfile"
)

// configFlags holds the flags that select and override the server's configuration.
type configFlags struct {
	file string
	dev  bool
	set  map[string]string
	fs   *pflag.FlagSet
	keys map[string]string // maps the name of each shortcut flag to its configuration key
}

// addConfigFlags adds the flags --config, --dev and --set to cmd, plus shortcut flags such as
// --data for the most common configuration keys.
func addConfigFlags(cmd *cobra.Command) *configFlags {
	f := &configFlags{fs: cmd.Flags(), keys: map[string]string{}}
	f.fs.StringVar(&f.file, "config", "", "YAML configuration `file` (or "+command.EnvConfig+"); see: sojourn config sample")
	f.fs.BoolVar(&f.dev, "dev", false, "development mode: loopback only, with a temporary data directory, a demo user and sample journeys")
	f.fs.StringToStringVar(&f.set, "set", nil, "set any configuration key, as `key=value`; repeatable")
	for _, shortcut := range shortcutFlags() {
		if shortcut.key == "secretShared" {
			f.fs.Bool(shortcut.name, false, shortcut.usage)
		} else {
			f.fs.String(shortcut.name, "", shortcut.usage)
		}
		f.keys[shortcut.name] = shortcut.key
	}
	return f
}

// shortcutFlag is a flag that sets one configuration key.
type shortcutFlag struct{ name, key, usage string }

// shortcutFlags returns the flags that each set one configuration key, such as --http, which is
// short for --set http.addr=VALUE.
func shortcutFlags() []shortcutFlag {
	return []shortcutFlag{
		{"name", "name", "`name` of this member in listings and logs (default: the host name)"},
		{"data", "data", "data `directory`"},
		{"secret", "secretFile", "cluster secret `file`"},
		{"secret-shared", "secretShared", "accept a secret file that other users of this machine can read"},
		{"http", "http.addr", "HTTP listen `address`, as HOST:PORT; port 0 selects a free port"},
		{"http-path", "http.path", "deployment `path`, the prefix of all URLs, such as /am"},
		{"cluster", "cluster.addr", "listen `address` for traffic between members, as HOST:PORT"},
		{"join", "cluster.join", "comma-separated cluster `addresses` of the members to join"},
		{"expect", "cluster.expect", "`number` of members required to bootstrap a new cluster"},
		{"realms", "realmsDir", "`directory` to serve realms from, instead of the stored realms"},
		{"ca", "ca", "PEM `file` with additional CA certificates to trust"},
	}
}

// load merges the server's configuration from the defaults, the configuration file, environment
// variables and flags.
func (f *configFlags) load(env command.Env) (config.Loaded, error) {
	sources := config.Sources{
		Dev: f.dev, Env: env.Environ,
		EnvIgnored: []string{command.EnvConfig, command.EnvServer, command.EnvClientID, command.EnvClientRealm, command.EnvClientSecret, command.EnvClientSecretFile},
		Flags:      maps.Clone(f.set), FileName: f.file,
	}
	if _, err := os.Stat(env.Getenv(command.EnvSecretFile)); f.dev && errors.Is(err, fs.ErrNotExist) {
		sources.EnvIgnored = append(sources.EnvIgnored, command.EnvSecretFile) // the missing file is meant for another server; --dev creates a secret
	}
	if sources.FileName == "" {
		sources.FileName = env.Getenv(command.EnvConfig)
	}
	if sources.FileName != "" {
		var err error
		if sources.File, err = command.ReadFile(sources.FileName, config.MaxFileBytes); err != nil {
			return config.Loaded{}, err
		}
	}
	if sources.Flags == nil {
		sources.Flags = map[string]string{}
	}
	flagNames := map[string]string{}
	f.fs.Visit(func(flag *pflag.Flag) {
		if key, ok := f.keys[flag.Name]; ok {
			sources.Flags[key], flagNames[key] = flag.Value.String(), "--"+flag.Name
		}
	})
	sources.FlagName = func(key string) string {
		if name, ok := flagNames[key]; ok {
			return name
		}
		return "--set " + key
	}
	loaded, err := config.Load(sources)
	if cluster := loaded.Config.Cluster; cluster.ZoneFile != "" && cluster.Zone == "" {
		zone, err := command.ReadFile(cluster.ZoneFile, config.MaxFileBytes)
		if err != nil {
			return config.Loaded{}, fmt.Errorf("cluster.zoneFile: %w", err)
		}
		sources.Flags["cluster.zone"], flagNames["cluster.zone"] = strings.TrimSpace(string(zone)), cluster.ZoneFile
		return config.Load(sources)
	}
	return loaded, err
}

// loadAndValidate loads the configuration and also validates the cluster secret and the files that
// the configuration names. Both "serve" and "config check" call it, so they accept the same
// configurations.
func (f *configFlags) loadAndValidate(env command.Env) (config.Loaded, error) {
	loaded, err := f.load(env)
	if _, invalid := errors.AsType[*config.InvalidError](err); err != nil && !invalid {
		return loaded, err
	}
	if err := loaded.Check(daemon.Check, validateSecret); err != nil {
		return loaded, formatConfigError(err)
	}
	return loaded, nil
}

// validateSecret returns the problems with the cluster secret that c specifies. A missing secret
// file is not a problem, because configurations are often checked on machines without the secret,
// and "serve --dev" creates the file.
func validateSecret(c config.Config) []config.Problem {
	key, err := "secretFile", error(nil)
	switch {
	case c.Secret != "":
		key = "secret"
		_, err = secret.Parse(textfile.DecodeArmored([]byte(c.Secret)))
	case c.SecretFile != "":
		_, err = command.ReadSecret(c.SecretFile, c.SecretShared)
	}
	if err == nil || errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return []config.Problem{{Key: key, Message: err.Error()}}
}

// newConfigCommand returns the "config" command group. The caller supplies the "config reference"
// subcommand, because that subcommand needs access to the whole command tree.
func newConfigCommand(env command.Env, reference *cobra.Command) *cobra.Command {
	return command.Group(&cobra.Command{Use: "config", Short: "Validate and inspect the server's configuration"},
		newConfigCheckCommand(env), newConfigShowCommand(env), newConfigSampleCommand(env), newConfigNodeZoneCommand(env), reference)
}

func newConfigCheckCommand(env command.Env) *cobra.Command {
	cmd := &cobra.Command{
		Use: "check [FILE]", Short: "Validate the configuration and report all errors",
		Long: `Validate the configuration that "serve" would use with the same flags, environment and
file, and report all errors at once. The command also opens the keys, certificates and
password files that the configuration names, and validates the files in realmsDir.

A missing cluster secret file is reported but is not an error, so you can validate a
configuration on a machine without the secret. The command warns about settings that would
send passwords or session tokens unencrypted.`,
	}
	flags := addConfigFlags(cmd)
	cmd.Args = acceptConfigFileArg(flags)
	cmd.RunE = func(*cobra.Command, []string) error {
		loaded, err := flags.loadAndValidate(env)
		if err != nil {
			return err
		}
		if err := daemon.CheckRealms(cmd.Context(), loaded.Config); err != nil {
			return fmt.Errorf("realmsDir is invalid:\n%w", err)
		}
		if _, err := os.Stat(loaded.Config.SecretFile); loaded.Config.SecretFile != "" && err != nil {
			fmt.Fprintf(env.Stderr, "not checked: secretFile: %v\n", err)
		}
		for _, f := range findConfigWarnings(loaded.Config) {
			if f.Severity != doctor.OK {
				fmt.Fprintf(env.Stderr, "%s: %s; %s\n", f.Severity, f.Message, f.Remedy)
			}
		}
		fmt.Fprintln(env.Stdout, "the configuration is valid")
		return nil
	}
	return cmd
}

// findConfigWarnings checks a valid configuration for settings that break a feature, and for
// problems with its CA certificates or its use of HTTPS. The result holds the warnings, and can
// also hold findings for checks that passed.
func findConfigWarnings(c config.Config) []doctor.Finding {
	var all []doctor.Finding
	for _, w := range daemon.Warnings(c) {
		all = append(all, doctor.ConfigWarning(w))
	}
	return slices.Concat(all, doctor.CheckCAFiles(time.Now(), c), doctor.CheckHTTPS(c))
}

// acceptConfigFileArg returns a cobra argument validator that accepts the configuration file as a
// positional argument, as an alternative to --config.
func acceptConfigFileArg(flags *configFlags) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if len(args) == 1 && flags.file == "" {
			flags.file = args[0]
			return nil
		}
		return command.RequireArgs()(cmd, args)
	}
}

// formatConfigError returns an "invalid configuration" error that lists each problem in err on an
// indented line.
func formatConfigError(err error) error {
	return fmt.Errorf("the configuration is invalid:\n  %s", strings.ReplaceAll(err.Error(), "\n", "\n  "))
}

func newConfigShowCommand(env command.Env) *cobra.Command {
	cmd := &cobra.Command{Use: "show [FILE]", Short: "List all configuration values and their sources"}
	flags := addConfigFlags(cmd)
	cmd.Args = acceptConfigFileArg(flags)
	asJSON := command.JSONFlag(cmd)
	cmd.RunE = func(*cobra.Command, []string) error {
		loaded, err := flags.load(env)
		if err != nil {
			return formatConfigError(err)
		}
		return command.WriteList(env, *asJSON, loaded.Values(), []string{"KEY", "VALUE", "FROM"}, func(v config.Value) []string {
			return []string{v.Key, v.Value, v.Origin}
		})
	}
	return cmd
}

func newConfigSampleCommand(env command.Env) *cobra.Command {
	return &cobra.Command{
		Use: "sample", Short: "Print a commented configuration file with all defaults", Args: command.RequireArgs(),
		RunE: func(*cobra.Command, []string) error {
			_, err := io.WriteString(env.Stdout, config.Sample())
			return err
		},
	}
}
