package cli

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"sojourn/cmd/internal/cli/command"
	"sojourn/cmd/internal/config"
	"sojourn/cmd/internal/daemon"
)

// setup is a configuration on its way: what is known of it, by the keys of settings.
type setup struct {
	env    command.Env
	file   string
	values map[string]string
	ask    *bufio.Reader // nil: nobody is asked
}

// question is a value that a member cannot do without, or that most want to set.
type question struct {
	key, flag, usage, text string
	// preset is the answer that an empty line means.
	preset func(s *setup) string
	// idle reports whether there is nothing to ask, after the answers before.
	idle func(s *setup) bool
}

func questions() []question {
	fixed := func(text string) func(*setup) string { return func(*setup) string { return text } }
	alone := func(s *setup) bool { return s.values["cluster.join"] == "" }
	return []question{
		{key: "name", flag: "name", usage: "`name` of this member in listings and logs", text: "Name of this member", preset: func(*setup) string {
			host, _ := os.Hostname() // without one it is asked for
			return host
		}},
		{key: "data", flag: "data", usage: "data `directory`", text: "Data directory", preset: fixed("data")},
		{key: "http.addr", flag: "http", usage: "HTTP listen `address`, as HOST:PORT", text: "HTTP listen address, as HOST:PORT", preset: fixed(config.Default().HTTP.Addr)},
		{
			key: "http.publicURL", flag: "public-url", usage: "public `URL` of the server, such as https://login.example.com",
			text: "Public URL, such as https://login.example.com (leave empty to use the listen address)", preset: fixed(""),
		},
		{
			key: "cluster.join", flag: "join", usage: "comma-separated cluster `addresses` of all members",
			text: "Cluster members, such as 10.0.0.1:7946,10.0.0.2:7946,10.0.0.3:7946 (leave empty for a single server)", preset: fixed(""),
		},
		{
			key: "cluster.addr", flag: "cluster", usage: "listen `address` for traffic between members", text: "Cluster address of this member, as HOST:PORT",
			preset: func(s *setup) string { return ownAddress(strings.Split(s.values["cluster.join"], ",")) }, idle: alone,
		},
		{
			key: "cluster.expect", flag: "expect", usage: "`number` of members required to bootstrap a new cluster; 1 to join an existing cluster",
			text: "Members required to bootstrap the cluster (1 to join an existing cluster)",
			preset: func(s *setup) string {
				return strconv.Itoa(len(strings.Split(s.values["cluster.join"], ","))/2 + 1)
			}, idle: alone,
		},
		{
			key: "ca", flag: "ca", usage: "PEM `file` with additional CA certificates to trust",
			idle: func(*setup) bool { return true }, // few have one
		},
	}
}

// initCommand is the command "init".
func initCommand(env command.Env) *cobra.Command {
	cmd := &cobra.Command{
		Use: "init", Short: "Create the configuration file and cluster secret for a new server",
		Long: `Create a configuration file and a cluster secret for a new server, and print the command
that starts it. The command prompts for each value that you do not pass as a flag. With
--yes, it uses the defaults instead.

Existing files are never changed. If the configuration file already exists, "sojourn init"
fails. If the cluster secret file already exists, "sojourn init" reuses it. To add a member
to a cluster, copy the cluster secret to the new machine first.

The generated configuration enables encryption at rest, unless the data directory already
exists and is unencrypted.`,
		Args: command.Wants(),
	}
	s := setup{env: env, values: map[string]string{}}
	fs := cmd.Flags()
	fs.StringVar(&s.file, "config", "sojourn.yaml", "configuration `file` to create")
	secretFile := fs.String("secret", "secret", "cluster secret `file`; created if it does not exist")
	yes := fs.Bool("yes", false, "do not prompt; use the defaults")
	for _, q := range questions() {
		fs.String(q.flag, "", q.usage)
	}
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		terminal, ok := env.Stdin.(*os.File)
		switch {
		case *yes:
		case ok && term.IsTerminal(int(terminal.Fd())):
			s.ask = bufio.NewReader(terminal)
		default:
			return command.Misuse("cannot prompt without a terminal: pass --yes, and use flags for values that differ from the defaults")
		}
		for _, q := range questions() {
			if cmd.Flags().Changed(q.flag) {
				s.values[q.key] = cmd.Flag(q.flag).Value.String()
			}
		}
		return s.run(*secretFile)
	}
	return cmd
}

func (s *setup) run(secretFile string) error {
	if _, err := os.Stat(s.file); err == nil {
		return fmt.Errorf("%s already exists: start the server with \"sojourn serve --config %s\", or choose another file with --config", s.file, s.file)
	}
	for _, q := range questions() {
		if _, said := s.values[q.key]; said || q.idle != nil && q.idle(s) {
			continue
		}
		if err := s.answer(q); err != nil {
			return err
		}
	}
	s.values["secretFile"] = secretFile
	if strings.HasPrefix(s.values["http.publicURL"], "https://") {
		s.values["cookie.secure"] = "true"
	}
	for _, key := range []string{"data", "secretFile", "ca"} { // a service starts elsewhere
		if s.values[key] == "" {
			continue
		}
		path, err := filepath.Abs(s.values[key])
		if err != nil {
			return fmt.Errorf("%s: %w", key, err)
		}
		s.values[key] = path
	}
	s.values["audit.folder"] = s.values["data"] + "-audit" // the data folder takes no files of others
	if !daemon.IsPlain(s.values["data"]) {
		s.values["encryption.enabled"] = "true"
	}
	loaded := s.load()
	if err := loaded.Check(daemon.Check, judgeSecret); err != nil {
		return faulty(err)
	}
	return s.write(loaded)
}

// answer takes the answer to a question, or the one that is preset when nobody is asked.
// It asks again as long as the answer cannot be.
func (s *setup) answer(q question) error {
	preset := q.preset(s)
	if s.ask == nil {
		s.values[q.key] = preset
		return nil
	}
	for {
		fmt.Fprint(s.env.Stderr, q.text)
		if preset != "" {
			fmt.Fprintf(s.env.Stderr, " [%s]", preset)
		}
		fmt.Fprint(s.env.Stderr, ": ")
		line, err := s.ask.ReadString('\n')
		if err != nil {
			fmt.Fprintln(s.env.Stderr)
			return fmt.Errorf("nothing was written: %w", err)
		}
		s.values[q.key] = cmp.Or(strings.TrimSpace(line), preset)
		fault := s.fault(q.key)
		if fault == "" {
			return nil
		}
		fmt.Fprintln(s.env.Stderr, command.Printable(fault))
	}
}

// fault is what is wrong with one value, empty for nothing.
func (s *setup) fault(key string) string {
	if invalid, ok := errors.AsType[*config.InvalidError](s.load().Check()); ok {
		for _, f := range invalid.Faults {
			if f.Key == key {
				return f.Message
			}
		}
	}
	return ""
}

func (s *setup) load() config.Loaded {
	loaded, _ := config.Load(config.Sources{Flags: s.values, FlagName: func(key string) string { // Check has its faults, too
		for _, q := range questions() {
			if q.key == key {
				return "--" + q.flag
			}
		}
		return key
	}})
	return loaded
}

// write makes the files, and says what to do with them.
func (s *setup) write(c config.Loaded) error {
	secretFile := s.values["secretFile"]
	made := "created " + secretFile + ": keep a copy, because backups cannot be restored without it"
	if err := command.WriteSecret(secretFile); errors.Is(err, fs.ErrExist) {
		made = "using the existing secret " + secretFile
	} else if err != nil {
		return err
	}
	f, err := os.OpenFile(s.file, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o644) //nolint:gosec // it has no secret
	if err != nil {
		return fmt.Errorf("write the configuration: %w", err)
	}
	_, err = io.WriteString(f, s.yaml(c))
	if err = errors.Join(err, f.Close()); err != nil {
		return fmt.Errorf("write the configuration: %w", err)
	}
	fmt.Fprintf(s.env.Stderr, "created %s\n%s\n", s.file, made)
	if len(c.Config.Cluster.Join) > 0 {
		fmt.Fprintln(s.env.Stderr, "the other members need the same secret: copy the secret file to each machine before you run \"sojourn init\" there")
	}
	fmt.Fprintf(s.env.Stderr, "\nStart the server with:\n\n  sojourn serve --config %s\n", s.file)
	return nil
}

// yaml is the file: what was said, in the order of the sample.
func (s *setup) yaml(c config.Loaded) string {
	var b strings.Builder
	b.WriteString("# Sojourn server configuration. \"sojourn config sample\" lists all keys, and\n# \"sojourn config check FILE\" validates this file.\n")
	section := ""
	for _, v := range c.Values() {
		if s.values[v.Key] == "" {
			continue
		}
		group, name, nested := strings.Cut(v.Key, ".")
		indent := ""
		if nested {
			if group != section {
				fmt.Fprintf(&b, "%s:\n", group)
			}
			section, indent = group, "  "
		} else {
			name = group
		}
		value := strconv.Quote(v.Value)
		switch v.Key {
		case "cluster.join":
			value = "[" + strings.Join(quotedAll(c.Config.Cluster.Join), ", ") + "]"
		case "cluster.expect", "cookie.secure", "encryption.enabled":
			value = v.Value
		}
		fmt.Fprintf(&b, "%s%s: %s\n", indent, name, value)
	}
	return b.String()
}

func quotedAll(texts []string) []string {
	all := make([]string, len(texts))
	for i, text := range texts {
		all[i] = strconv.Quote(text)
	}
	return all
}

// ownAddress is the address of this machine among those of members, else one that others may
// reach it at, with the port of the first.
func ownAddress(members []string) string {
	addresses, _ := net.InterfaceAddrs() // without them it is asked for
	first := ""
	for _, a := range addresses {
		network, ok := a.(*net.IPNet)
		if !ok {
			continue
		}
		for _, member := range members {
			if host, _, _ := net.SplitHostPort(member); host == network.IP.String() {
				return member
			}
		}
		if first == "" && network.IP.IsGlobalUnicast() {
			first = network.IP.String()
		}
	}
	_, port, _ := net.SplitHostPort(members[0])
	if first == "" || port == "" {
		return ""
	}
	return net.JoinHostPort(first, port)
}
