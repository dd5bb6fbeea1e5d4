package command

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/url"
	"os"
	"runtime"
	"strings"

	"github.com/spf13/cobra"

	"sojourn/cmd/internal/secret"
	"sojourn/http/client"
	"sojourn/internal/realm"
)

// EnvServer is the variable that names a member, and DefaultServer where one serves
// when nothing else is said.
const (
	EnvServer     = "SOJOURN_SERVER"
	EnvSecretFile = "SOJOURN_SECRET_FILE"
	envCA         = "SOJOURN_CA"
	envSecret     = "SOJOURN_SECRET"
	DefaultServer = "http://127.0.0.1:8080/am"
)

var errNoSecret = errors.New("the cluster secret is required: pass the server's configuration with --config FILE, or the secret with --secret FILE or " + EnvSecretFile)

// Member is the running member that a command talks to, and its realm.
type Member struct {
	Env Env
	// Server is the member's URL. When empty, it is taken from the environment.
	Server string
	// SecretFile has the cluster secret, when it is not in the environment. Others may
	// read it if SecretShared.
	SecretFile   string
	SecretShared bool
	// CAFile has authorities (PEM) that are believed beside the system's. When empty, it is
	// taken from the environment.
	CAFile string
	realm  string
	login  *Login // of who asks; nil before it was looked for

	configFile                   string       // the value of --config
	hasConfigFlag, hasSecretFlag bool         // which flags the command has
	local                        *localServer // nil until the configuration file is read
	defaultURL                   string       // empty until URL has chosen one
}

// AddServer adds the flags that name a member and its authorities, to a command and all of its
// subcommands.
func AddServer(env Env, cmd *cobra.Command) *Member {
	m := &Member{Env: env, hasConfigFlag: true}
	fs := cmd.PersistentFlags()
	fs.StringVar(&m.configFile, "config", "", "the server's configuration `file`, to read its URL, cluster secret and certificate from (or "+EnvConfig+")")
	fs.StringVar(&m.Server, "server", "", "server `URL` (or "+EnvServer+"; default: from --config, else your last login, else "+DefaultServer+")")
	fs.StringVar(&m.CAFile, "ca", "", "PEM `file` with additional CA certificates to trust (or "+envCA+")")
	return m
}

// AddMember is AddServer with the flags for the secret.
func AddMember(env Env, cmd *cobra.Command) *Member {
	m, fs := AddServer(env, cmd), cmd.PersistentFlags()
	m.hasSecretFlag = true
	fs.StringVar(&m.SecretFile, "secret", "", "cluster secret `file` (or "+EnvSecretFile+"; default: from --config, else use the session from \"sojourn login\")")
	fs.BoolVar(&m.SecretShared, "secret-shared", false, "accept a secret file that other users of this machine can read")
	return m
}

// AddRealm is AddMember with a flag for the realm that With is told.
func AddRealm(env Env, cmd *cobra.Command) *Member {
	m := AddMember(env, cmd)
	cmd.PersistentFlags().StringVar(&m.realm, "realm", "", "realm `path`, such as /alpha (default: the realm that you logged in to, else /)")
	return m
}

// Realm reads the value of --realm.
func Realm(text string) (string, error) {
	name, err := realm.Parse(text)
	if err != nil {
		return "", Misuse("--realm: %w", err)
	}
	return string(name), nil
}

// URL returns the server's URL, from the first of: --server, SOJOURN_SERVER, the
// configuration file, the last login, the default.
func (m *Member) URL() string {
	if named := m.namedServer(); named != "" {
		return named
	}
	if m.defaultURL == "" {
		m.defaultURL = m.configuredURL()
	}
	if m.defaultURL == "" && !m.hasOwnSecret() {
		m.defaultURL = m.Env.Logins().Last().Server
	}
	return cmp.Or(m.defaultURL, DefaultServer)
}

func (m *Member) namedServer() string { return cmp.Or(m.Server, m.Env.Getenv(EnvServer)) }

// hasOwnSecret reports whether a flag or a variable provides the cluster secret.
func (m *Member) hasOwnSecret() bool { return m.SecretFile != "" || m.Env.SecretVariable() != "" }

// hasSecret reports whether the command authenticates with the cluster secret.
func (m *Member) hasSecret() bool {
	return m.hasOwnSecret() || m.hasSecretFlag && m.localServer().secretFile != "" && !m.prefersLogin()
}

// SecretVariable names the variable that has the cluster secret, or the file with it; empty
// where none does.
func (e Env) SecretVariable() string {
	for _, name := range []string{envSecret, EnvSecretFile} {
		if e.Getenv(name) != "" {
			return name
		}
	}
	return ""
}

// Login is that of the person who asks, the zero value where the cluster secret asks.
func (m *Member) Login() (Login, error) {
	if err := m.checkConfig(); err != nil {
		return Login{}, err
	}
	if m.login != nil || m.hasSecret() {
		return *cmp.Or(m.login, &Login{}), nil
	}
	found, err := m.Env.Logins().Of(m.URL())
	switch {
	case err != nil:
		return Login{}, err
	case found.Session == "":
		return Login{}, Misuse("%w; or log in: sojourn login --server %s", errNoSecret, m.URL())
	}
	m.login = &found
	return found, nil
}

// Within is the realm that who asks belongs to: empty for the top level, and the cluster secret.
func (m *Member) Within() (string, error) {
	login, err := m.Login()
	return strings.TrimSuffix(login.Realm, "/"), err
}

// Beside is another member of the same cluster, by the HOST:PORT of its clients' side. Who asks
// stays the same.
func (m *Member) Beside(address string) *Member {
	_, _ = m.Login() // which the copy takes along; one that is missing is told when it asks
	other := *m
	if u, err := url.Parse(m.URL()); err == nil {
		u.Host = address
		other.Server = u.String()
	}
	return &other
}

// InClear reports whether others could read on the way what is sent to the member.
func (m *Member) InClear() bool {
	u, err := url.Parse(m.URL())
	if err != nil || u.Scheme != "http" || onLoopback(u.Hostname()) {
		return false
	}
	return m.URL() != m.localServer().url || !isOwnAddress(u.Hostname())
}

// With makes a client, lets do use it, and says what to do next when the member
// refuses or cannot be reached.
func (m *Member) With(ctx context.Context, do func(ctx context.Context, c *client.Client) error) error {
	c, err := m.client()
	if err != nil {
		return err
	}
	defer c.Close()
	return m.Explain(ctx, do(ctx, c))
}

// In is With for the realm that was named.
func (m *Member) In(ctx context.Context, do func(ctx context.Context, c *client.Client, realm string) error) error {
	named := m.realm
	if named == "" {
		login, err := m.Login()
		if err != nil {
			return err
		}
		named = login.Realm
	}
	name, err := Realm(named)
	if err != nil {
		return err
	}
	return m.With(ctx, func(ctx context.Context, c *client.Client) error { return do(ctx, c, name) })
}

func (m *Member) client() (*client.Client, error) {
	who, err := m.Login()
	if err != nil {
		return nil, err
	}
	if who.Session != "" {
		return m.Client(client.Config{Session: who.Session, Cookie: who.Cookie}, "your session")
	}
	token, err := m.Operator()
	if err != nil {
		return nil, err
	}
	return m.Client(client.Config{Operator: token}, "the operator token")
}

// Client is one of the member. It warns where others can read on the way what it sends.
func (m *Member) Client(c client.Config, sends string) (*client.Client, error) {
	if err := m.checkConfig(); err != nil {
		return nil, err
	}
	u, err := url.Parse(m.URL())
	if err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https" {
		return nil, Misuse("--server: %q is not an HTTP or HTTPS URL: use the form %s", m.URL(), DefaultServer)
	}
	if m.InClear() {
		fmt.Fprintf(m.Env.Stderr, "warning: %s is sent to %s unencrypted; use an https URL\n", sends, u.Host)
	}
	if c.TLS, err = m.TLS(); err != nil {
		return nil, err
	}
	c.Base, c.Agent = m.URL(), "sojourn/commands ("+system()+")"
	return client.New(c)
}

// Operator is the token that the member's secret stands for.
func (m *Member) Operator() (client.OperatorToken, error) {
	master, err := m.Secret()
	if err != nil {
		return "", err
	}
	return client.OperatorToken(master.OperatorToken().Reveal()), nil
}

// Secret returns the cluster secret, from the first of: --secret, the environment, the
// configuration file.
func (m *Member) Secret() (secret.Secret, error) {
	file := m.SecretFile
	if file == "" {
		if text := m.Env.Getenv(envSecret); text != "" {
			return ParseSecret(envSecret, []byte(text))
		}
		file = m.Env.Getenv(EnvSecretFile)
	}
	local := m.localServer()
	switch {
	case file != "":
		return ReadSecret(file, m.SecretShared || local.secretShared)
	case local.err != nil:
		return secret.Secret{}, local.err
	case local.secretFile == "" && !m.hasConfigFlag:
		return secret.Secret{}, Misuse("the cluster secret is required: pass --secret FILE or set %s", EnvSecretFile)
	case local.secretFile == "":
		return secret.Secret{}, Exit(ExitMisuse, errNoSecret)
	}
	found, err := ReadSecret(local.secretFile, m.SecretShared || local.secretShared)
	if errors.Is(err, os.ErrPermission) {
		return found, fmt.Errorf("%w; run the command as the server's user or as root, or log in with \"sojourn login\" and omit --config", err)
	}
	return found, err
}

// system is the one that this program runs on, as browsers call it.
func system() string {
	switch runtime.GOOS {
	case "darwin":
		return "Macintosh"
	case "linux":
		return "Linux"
	case "windows":
		return "Windows"
	}
	return runtime.GOOS
}

func onLoopback(host string) bool {
	ip := net.ParseIP(host)
	return host == "localhost" || ip != nil && ip.IsLoopback()
}
