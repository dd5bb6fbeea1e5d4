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
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"sojourn/cmd/internal/cli/command"
	"sojourn/cmd/internal/config"
	"sojourn/cmd/internal/daemon"
	"sojourn/internal/shellword"
)

// initWizard holds the state of "sojourn init": the path of the new configuration file, and the
// values collected so far, by configuration key.
type initWizard struct {
	env    command.Env
	file   string
	values map[string]string
	input  *bufio.Reader // reads the user's replies; nil with --yes, which disables prompts

	isForPackage bool
}

// initQuestion is a required or commonly used configuration key that "sojourn init" takes from a
// flag or a prompt.
type initQuestion struct {
	key, flag, usage, prompt string
	// defaultValue returns the value to use if the user enters an empty line or passes --yes.
	defaultValue func(w *initWizard) string
	// skip reports whether the setup wizard can omit this question, given the user's earlier
	// answers. If skip is nil, the question is always asked.
	skip func(w *initWizard) bool
}

// initQuestions returns the questions of "sojourn init" in the order in which they are asked.
func initQuestions() []initQuestion {
	fixed := func(value string) func(*initWizard) string { return func(*initWizard) string { return value } }
	isSingleServer := func(w *initWizard) bool { return w.values["cluster.join"] == "" }
	return []initQuestion{
		{key: "name", flag: "name", usage: "`name` of this member in listings and logs", prompt: "Name of this member", defaultValue: func(*initWizard) string {
			host, _ := os.Hostname() // on error, the prompt has no default
			return host
		}},
		{key: "data", flag: "data", usage: "data `directory`", prompt: "Data directory", defaultValue: fixed("data")},
		{key: "http.addr", flag: "http", usage: "HTTP listen `address`, as HOST:PORT", prompt: "HTTP listen address, as HOST:PORT", defaultValue: fixed(config.Default().HTTP.Addr)},
		{
			key: "http.publicURL", flag: "public-url", usage: "public `URL` of the server, such as https://login.example.com",
			prompt: "Public URL, such as https://login.example.com (leave empty to use the listen address)", defaultValue: fixed(""),
		},
		{
			key: "cluster.join", flag: "join", usage: "comma-separated cluster `addresses` of all members",
			prompt: "Cluster members, such as 10.0.0.1:7946,10.0.0.2:7946,10.0.0.3:7946 (leave empty for a single server)", defaultValue: fixed(""),
		},
		{
			key: "cluster.addr", flag: "cluster", usage: "listen `address` for traffic between members", prompt: "Cluster address of this member, as HOST:PORT",
			defaultValue: func(w *initWizard) string { return guessClusterAddr(strings.Split(w.values["cluster.join"], ",")) }, skip: isSingleServer,
		},
		{
			key: "cluster.expect", flag: "expect", usage: "`number` of members required to bootstrap a new cluster; 1 to join an existing cluster",
			prompt: "Members required to bootstrap the cluster (1 to join an existing cluster)",
			defaultValue: func(w *initWizard) string {
				return strconv.Itoa(len(strings.Split(w.values["cluster.join"], ","))/2 + 1)
			}, skip: isSingleServer,
		},
		{
			key: "ca", flag: "ca", usage: "PEM `file` with additional CA certificates to trust",
			skip: func(*initWizard) bool { return true }, // custom CA certificates are rare, so only the flag sets them
		},
	}
}

func newInitCommand(env command.Env) *cobra.Command {
	cmd := &cobra.Command{
		Use: "init", Short: "Create the configuration file and cluster secret for a new server",
		Long: `Create a configuration file and a cluster secret for a new server, and print the command
that starts it. The command prompts for each value that you do not pass as a flag. With
--yes, it uses the defaults instead.

With --domain, the server gets its certificate from Let's Encrypt, whose terms of service
(https://letsencrypt.org/repository/) you accept with --accept-terms. If a reverse proxy has
the certificate, pass --proxy instead. The command then prints a link with which the first
administrator sets up a passkey, or a password and an authenticator app. The link works once,
for 24 hours, and only while there is no other administrator.

The command fails if the configuration file exists, except that --package replaces the
package's unchanged file before the first start. It reuses an existing cluster secret. To add
a member to a cluster, copy the secret to the new machine first.

The generated configuration enables encryption at rest, unless the data directory already
exists and is unencrypted.`,
		Args: command.RequireArgs(),
	}
	w := initWizard{env: env, values: map[string]string{}}
	fs := cmd.Flags()
	fs.StringVar(&w.file, "config", "sojourn.yaml", "configuration `file` to create")
	secretFile := fs.String("secret", "secret", "cluster secret `file`; created if it does not exist")
	yes := fs.Bool("yes", false, "do not prompt; use the defaults")
	forPackage := fs.Bool("package", false, "configure the systemd service of the deb or rpm package")
	var domain domainFlags
	domain.addTo(fs)
	for _, q := range initQuestions() {
		fs.String(q.flag, "", q.usage)
	}
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		terminal, ok := env.Stdin.(*os.File)
		switch {
		case *yes || domain.domain != "":
		case ok && term.IsTerminal(int(terminal.Fd())):
			w.input = bufio.NewReader(terminal)
		default:
			return command.UsageErrorf("cannot prompt without a terminal: pass --yes, and use flags for values that differ from the defaults")
		}
		for _, q := range initQuestions() {
			if cmd.Flags().Changed(q.flag) {
				w.values[q.key] = cmd.Flag(q.flag).Value.String()
			}
		}
		if err := domain.apply(w.values); err != nil {
			return err
		}
		if !*forPackage {
			return w.run(*secretFile)
		}
		if slices.ContainsFunc([]string{"config", "secret", "data"}, fs.Changed) {
			return command.UsageErrorf("--package uses the package's paths: omit --config, --secret and --data")
		}
		return w.runForPackage(installedPackage())
	}
	return cmd
}

// runForPackage is like run, but replaces the configuration that the package has installed.
func (w *initWizard) runForPackage(p packagePaths) error {
	if err := p.checkUnused(); err != nil {
		return err
	}
	w.isForPackage = true
	w.file = p.config
	w.values["data"] = p.data
	w.values["audit.folder"] = p.audit
	return w.run(p.secret)
}

// run prompts for the missing values, validates the resulting configuration, and writes the
// configuration file and the cluster secret. It fails if the configuration file already exists.
func (w *initWizard) run(secretFile string) error {
	if _, err := os.Stat(w.file); err == nil && !w.isForPackage {
		return fmt.Errorf("%s already exists: start the server with \"sojourn serve --config %s\", or choose another file with --config", w.file, w.file)
	}
	for _, q := range initQuestions() {
		if _, isSet := w.values[q.key]; isSet || q.skip != nil && q.skip(w) {
			continue
		}
		if err := w.askQuestion(q); err != nil {
			return err
		}
	}
	w.values["secretFile"] = secretFile
	if strings.HasPrefix(w.values["http.publicURL"], "https://") {
		w.values["cookie.secure"] = "true"
	}
	for _, key := range []string{"data", "secretFile", "ca"} { // store absolute paths: a service has a different working directory
		if w.values[key] == "" {
			continue
		}
		path, err := filepath.Abs(w.values[key])
		if err != nil {
			return fmt.Errorf("%s: %w", key, err)
		}
		w.values[key] = path
	}
	w.values["audit.folder"] = cmp.Or(w.values["audit.folder"], w.values["data"]+"-audit") // the data directory must not contain unrelated files
	if !daemon.HasUnencryptedStore(w.values["data"]) {
		w.values["encryption.enabled"] = "true"
	}
	link, err := newSetupLink(w.values)
	if err != nil {
		return err
	}
	loaded := w.loadConfig()
	if err := loaded.Check(daemon.Check, validateSecret); err != nil {
		return formatConfigError(err)
	}
	if err := w.writeFiles(loaded); err != nil {
		return err
	}
	w.printNextSteps(link)
	return nil
}

// askQuestion prompts for the value of q until the user enters a valid one. If prompts are
// disabled, it uses the default value.
func (w *initWizard) askQuestion(q initQuestion) error {
	defaultValue := q.defaultValue(w)
	if w.input == nil {
		w.values[q.key] = defaultValue
		return nil
	}
	for {
		fmt.Fprint(w.env.Stderr, q.prompt)
		if defaultValue != "" {
			fmt.Fprintf(w.env.Stderr, " [%s]", defaultValue)
		}
		fmt.Fprint(w.env.Stderr, ": ")
		line, err := w.input.ReadString('\n')
		if err != nil {
			fmt.Fprintln(w.env.Stderr)
			return fmt.Errorf("nothing was written: %w", err)
		}
		w.values[q.key] = cmp.Or(strings.TrimSpace(line), defaultValue)
		problem := w.validateValue(q.key)
		if problem == "" {
			return nil
		}
		fmt.Fprintln(w.env.Stderr, command.Printable(problem))
	}
}

// validateValue returns the validation message for the current value of a configuration key, or ""
// if the value is valid.
func (w *initWizard) validateValue(key string) string {
	if invalid, ok := errors.AsType[*config.InvalidError](w.loadConfig().Check()); ok {
		for _, f := range invalid.Problems {
			if f.Key == key {
				return f.Message
			}
		}
	}
	return ""
}

// loadConfig builds a configuration from the defaults and the values that "sojourn init" has
// collected so far. The caller must call Check on the result to find errors.
func (w *initWizard) loadConfig() config.Loaded {
	loaded, _ := config.Load(config.Sources{Flags: w.values, FlagName: func(key string) string { // Loaded.Check reports the same errors later
		for _, q := range initQuestions() {
			if q.key == key {
				return "--" + q.flag
			}
		}
		return key
	}})
	return loaded
}

// writeFiles creates the configuration file and, unless it exists, the cluster secret file.
func (w *initWizard) writeFiles(c config.Loaded) error {
	secretFile := w.values["secretFile"]
	secretNote := "created " + secretFile + ": keep a copy, because backups cannot be restored without it"
	if err := command.CreateSecretFile(secretFile); errors.Is(err, fs.ErrExist) {
		secretNote = "using the existing secret " + secretFile
	} else if err != nil {
		return err
	}
	mode := os.O_CREATE | os.O_EXCL
	if w.isForPackage {
		mode = os.O_TRUNC
	}
	f, err := os.OpenFile(w.file, os.O_WRONLY|mode, 0o644) //nolint:gosec // the configuration file contains no secrets
	if err != nil {
		return fmt.Errorf("write the configuration: %w", err)
	}
	_, err = io.WriteString(f, w.formatYAML(c))
	if err = errors.Join(err, f.Close()); err != nil {
		return fmt.Errorf("write the configuration: %w", err)
	}
	fmt.Fprintf(w.env.Stderr, "created %s\n%s\n", w.file, secretNote)
	if len(c.Config.Cluster.Join) > 0 {
		fmt.Fprintln(w.env.Stderr, "the other members need the same secret: copy the secret file to each machine before you run \"sojourn init\" there")
	}
	return nil
}

// printNextSteps prints the command that starts the server, and the setup link if there is one. Only the
// link goes to standard output.
func (w *initWizard) printNextSteps(link string) {
	start := "sojourn serve --config " + w.file
	if w.isForPackage {
		start = "sudo systemctl enable --now sojourn"
	}
	fmt.Fprintf(w.env.Stderr, "\nStart the server with:\n\n  %s\n", start)
	if link == "" {
		return
	}
	name := w.values["setup.administrator"]
	fmt.Fprintf(w.env.Stderr, "\nThen open this link within 24 hours to set up the administrator %s. Keep it secret.\n\n", name)
	fmt.Fprintln(w.env.Stdout, link)
	fmt.Fprintf(w.env.Stderr, "\nFor a new link, run: sojourn users invite %s --config %s\n", shellword.Quote(name), w.file)
}

// formatYAML returns the content of the new configuration file. The file contains only the
// collected values, in the order of the sample configuration.
func (w *initWizard) formatYAML(c config.Loaded) string {
	var b strings.Builder
	b.WriteString("# Sojourn server configuration. \"sojourn config sample\" lists all keys, and\n# \"sojourn config check FILE\" validates this file.\n")
	section := ""
	for _, v := range c.Values() {
		if w.values[v.Key] == "" {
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
			value = "[" + strings.Join(quoteAll(c.Config.Cluster.Join), ", ") + "]"
		case "http.proxies":
			value = "[" + strings.Join(quoteAll(c.Config.HTTP.Proxies), ", ") + "]"
		case "cluster.expect", "cookie.secure", "encryption.enabled", "acme.enabled", "acme.acceptTerms":
			value = v.Value
		}
		fmt.Fprintf(&b, "%s%s: %s\n", indent, name, value)
	}
	return b.String()
}

func quoteAll(values []string) []string {
	all := make([]string, len(values))
	for i, value := range values {
		all[i] = strconv.Quote(value)
	}
	return all
}

// guessClusterAddr returns the entry of memberAddrs whose IP address belongs to this machine. If
// none does, it returns this machine's first global unicast address with the port of the first
// entry, or "" if either is missing.
func guessClusterAddr(memberAddrs []string) string {
	addresses, _ := net.InterfaceAddrs() // on error, the prompt for the cluster address has no default
	first := ""
	for _, a := range addresses {
		network, ok := a.(*net.IPNet)
		if !ok {
			continue
		}
		for _, member := range memberAddrs {
			if host, _, _ := net.SplitHostPort(member); host == network.IP.String() {
				return member
			}
		}
		if first == "" && network.IP.IsGlobalUnicast() {
			first = network.IP.String()
		}
	}
	_, port, _ := net.SplitHostPort(memberAddrs[0])
	if first == "" || port == "" {
		return ""
	}
	return net.JoinHostPort(first, port)
}
