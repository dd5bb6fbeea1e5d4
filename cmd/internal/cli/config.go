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
	"sojourn/cmd/internal/textfile"
)

type configFlags struct {
	file string
	dev  bool
	set  map[string]string
	fs   *pflag.FlagSet
	keys map[string]string // flag name to configuration key
}

// addConfigFlags adds --config, --dev, --set and a short flag for the settings
// that people and tests give most.
func addConfigFlags(cmd *cobra.Command) *configFlags {
	f := &configFlags{fs: cmd.Flags(), keys: map[string]string{}}
	f.fs.StringVar(&f.file, "config", "", "YAML configuration `file` (or "+command.EnvConfig+"); see: sojourn config sample")
	f.fs.BoolVar(&f.dev, "dev", false, "development mode: loopback only, with a temporary data directory, a demo user and sample journeys")
	f.fs.StringToStringVar(&f.set, "set", nil, "set any configuration key, as `key=value`; repeatable")
	for _, x := range shortcutFlags() {
		if x.key == "secretShared" {
			f.fs.Bool(x.name, false, x.usage)
		} else {
			f.fs.String(x.name, "", x.usage)
		}
		f.keys[x.name] = x.key
	}
	return f
}

// shortcutFlag is a flag that sets one configuration key.
type shortcutFlag struct{ name, key, usage string }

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

func (f *configFlags) load(env command.Env) (config.Loaded, error) {
	s := config.Sources{
		Dev: f.dev, Env: env.Environ, EnvIgnored: []string{command.EnvConfig, command.EnvServer},
		Flags: maps.Clone(f.set), FileName: f.file,
	}
	if _, err := os.Stat(env.Getenv(command.EnvSecretFile)); f.dev && errors.Is(err, fs.ErrNotExist) {
		s.EnvIgnored = append(s.EnvIgnored, command.EnvSecretFile) // another server's, seen from its folder; --dev makes its own
	}
	if s.FileName == "" {
		s.FileName = env.Getenv(command.EnvConfig)
	}
	if s.FileName != "" {
		var err error
		if s.File, err = command.ReadFile(s.FileName, config.MaxFile); err != nil {
			return config.Loaded{}, err
		}
	}
	if s.Flags == nil {
		s.Flags = map[string]string{}
	}
	written := map[string]string{}
	f.fs.Visit(func(flag *pflag.Flag) {
		if key, ok := f.keys[flag.Name]; ok {
			s.Flags[key], written[key] = flag.Value.String(), "--"+flag.Name
		}
	})
	s.FlagName = func(key string) string {
		if name, ok := written[key]; ok {
			return name
		}
		return "--set " + key
	}
	return config.Load(s)
}

// judged is load, with all that "serve" would refuse: "config check" asks for no
// more and no less.
func (f *configFlags) judged(env command.Env) (config.Loaded, error) {
	loaded, err := f.load(env)
	if _, invalid := errors.AsType[*config.InvalidError](err); err != nil && !invalid {
		return loaded, err
	}
	if err := loaded.Check(daemon.Check, judgeSecret); err != nil {
		return loaded, faulty(err)
	}
	return loaded, nil
}

// judgeSecret says what is wrong with the secret that a configuration names. One
// that is not there is no fault: configurations are checked where no secret
// belongs, and "serve --dev" makes one.
func judgeSecret(c config.Config) []config.Fault {
	key, err := "secretFile", error(nil)
	switch {
	case c.Secret != "":
		key = "secret"
		_, err = secret.Parse(textfile.Armour([]byte(c.Secret)))
	case c.SecretFile != "":
		_, err = command.ReadSecret(c.SecretFile, c.SecretShared)
	}
	if err == nil || errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return []config.Fault{{Key: key, Message: err.Error()}}
}

// configCommand is the command "config"; reference is one of its commands, which tells of all
// others as well.
func configCommand(env command.Env, reference *cobra.Command) *cobra.Command {
	return command.Group(&cobra.Command{Use: "config", Short: "Validate and inspect the server's configuration"},
		configCheck(env), configShow(env), configSample(env), reference)
}

func configCheck(env command.Env) *cobra.Command {
	cmd := &cobra.Command{
		Use: "check [FILE]", Short: "Validate the configuration and report all errors",
		Long: `Validate the configuration that "serve" would use with the same flags, environment and
file, and report all errors at once. The command also opens the keys, certificates and
password files that the configuration names.

A missing cluster secret file is reported but is not an error, so you can validate a
configuration on a machine without the secret. The command warns about settings that would
send passwords or session tokens unencrypted.`,
	}
	flags := addConfigFlags(cmd)
	cmd.Args = fileArgument(flags)
	cmd.RunE = func(*cobra.Command, []string) error {
		loaded, err := flags.judged(env)
		if err != nil {
			return err
		}
		if _, err := os.Stat(loaded.Config.SecretFile); loaded.Config.SecretFile != "" && err != nil {
			fmt.Fprintf(env.Stderr, "not checked: secretFile: %v\n", err)
		}
		for _, f := range doubts(loaded.Config) {
			if f.Verdict != doctor.OK {
				fmt.Fprintf(env.Stderr, "%s: %s; %s\n", f.Verdict, f.Text, f.Remedy)
			}
		}
		fmt.Fprintln(env.Stdout, "the configuration is valid")
		return nil
	}
	return cmd
}

// doubts are findings about a configuration that "serve" takes.
func doubts(c config.Config) []doctor.Finding {
	var all []doctor.Finding
	for _, w := range daemon.Warnings(c) {
		all = append(all, doctor.Doubt(w))
	}
	return slices.Concat(all, doctor.Authorities(time.Now(), c), doctor.HTTPS(c))
}

// fileArgument lets the file be named without --config.
func fileArgument(flags *configFlags) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if len(args) == 1 && flags.file == "" {
			flags.file = args[0]
			return nil
		}
		return command.Wants()(cmd, args)
	}
}

// faulty puts the faults of a configuration on lines of their own.
func faulty(err error) error {
	return fmt.Errorf("the configuration is invalid:\n  %s", strings.ReplaceAll(err.Error(), "\n", "\n  "))
}

func configShow(env command.Env) *cobra.Command {
	cmd := &cobra.Command{Use: "show [FILE]", Short: "List all configuration values and their sources"}
	flags := addConfigFlags(cmd)
	cmd.Args = fileArgument(flags)
	asJSON := command.JSONFlag(cmd)
	cmd.RunE = func(*cobra.Command, []string) error {
		loaded, err := flags.load(env)
		if err != nil {
			return faulty(err)
		}
		return command.List(env, *asJSON, loaded.Values(), []string{"KEY", "VALUE", "FROM"}, func(v config.Value) []string {
			return []string{v.Key, v.Value, v.Origin}
		})
	}
	return cmd
}

func configSample(env command.Env) *cobra.Command {
	return &cobra.Command{
		Use: "sample", Short: "Print a commented configuration file with all defaults", Args: command.Wants(),
		RunE: func(*cobra.Command, []string) error {
			_, err := io.WriteString(env.Stdout, config.Sample())
			return err
		},
	}
}
