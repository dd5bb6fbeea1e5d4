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

// Environment variables that select a server and its credentials, and the server URL that applies
// if nothing selects one.
const (
	EnvServer     = "SOJOURN_SERVER"
	EnvSecretFile = "SOJOURN_SECRET_FILE"
	envCA         = "SOJOURN_CA"
	envSecret     = "SOJOURN_SECRET"
	DefaultServer = "http://127.0.0.1:8080/am"
)

var errNoSecret = errors.New("the cluster secret is required: pass the server's configuration with --config FILE, or the secret with --secret FILE or " + EnvSecretFile)

// Member holds the settings with which a command connects to a running server: its URL, the
// credentials and the realm.
type Member struct {
	Env Env
	// Server is the server URL from the --server flag. If it is empty, the URL comes from the
	// environment, the configuration file, the last saved login or DefaultServer, in that order.
	Server string
	// SecretFile is the path of the cluster secret, from --secret. SecretShared accepts that file
	// even if other users can read it.
	SecretFile   string
	SecretShared bool
	// CAFile is the path of a PEM file with CA certificates to trust in addition to the system's.
	// If it is empty, the path comes from the environment variable SOJOURN_CA.
	CAFile string
	// Retry is the policy with which the command's API clients repeat requests during an outage. It
	// is nil unless a command that has the --retry-for flag is running.
	Retry *client.Retry
	realm string
	login *SavedLogin // caches the user's saved login; nil until it is loaded

	configFile                   string       // the value of --config
	hasConfigFlag, hasSecretFlag bool         // whether the command defines --config and --secret
	local                        *localServer // nil until the configuration file is read
	defaultURL                   string       // caches the URL that applies without --server; empty until URL sets it
}

// AddServerFlags adds --config, --server and --ca to cmd and its subcommands, and returns the
// Member that these flags configure.
func AddServerFlags(env Env, cmd *cobra.Command) *Member {
	m := &Member{Env: env, hasConfigFlag: true}
	fs := cmd.PersistentFlags()
	fs.StringVar(&m.configFile, "config", "", "the server's configuration `file`, to read its URL, cluster secret and certificate from (or "+EnvConfig+")")
	fs.StringVar(&m.Server, "server", "", "server `URL` (or "+EnvServer+"; default: from --config, else your last login, else "+DefaultServer+")")
	fs.StringVar(&m.CAFile, "ca", "", "PEM `file` with additional CA certificates to trust (or "+envCA+")")
	return m
}

// AddMemberFlags adds to cmd and its subcommands the flags for connecting to a server (--config,
// --server, --ca) and for authenticating with the cluster secret (--secret, --secret-shared). It
// returns the Member that these flags configure.
func AddMemberFlags(env Env, cmd *cobra.Command) *Member {
	m, fs := AddServerFlags(env, cmd), cmd.PersistentFlags()
	m.hasSecretFlag = true
	fs.StringVar(&m.SecretFile, "secret", "", "cluster secret `file` (or "+EnvSecretFile+"; default: from --config, else use the session from \"sojourn login\")")
	fs.BoolVar(&m.SecretShared, "secret-shared", false, "accept a secret file that other users of this machine can read")
	return m
}

// AddRealmFlags is like AddMemberFlags, and also adds --realm, whose value WithRealmClient passes
// to its callback.
func AddRealmFlags(env Env, cmd *cobra.Command) *Member {
	m := AddMemberFlags(env, cmd)
	cmd.PersistentFlags().StringVar(&m.realm, "realm", "", "realm `path`, such as /alpha (default: the realm that you logged in to, else /)")
	return m
}

// ParseRealmFlag returns the canonical realm path for a value of --realm, or a usage error if the
// value is invalid.
func ParseRealmFlag(value string) (string, error) {
	name, err := realm.Parse(value)
	if err != nil {
		return "", UsageErrorf("--realm: %w", err)
	}
	return string(name), nil
}

// URL returns the server's URL, from the first of: --server, SOJOURN_SERVER, the
// configuration file, the last login, the default.
func (m *Member) URL() string {
	if server := m.explicitServer(); server != "" {
		return server
	}
	if m.defaultURL == "" {
		m.defaultURL = m.configuredURL()
	}
	if m.defaultURL == "" && !m.hasExplicitSecret() {
		m.defaultURL = m.Env.LoginStore().Latest().Server
	}
	return cmp.Or(m.defaultURL, DefaultServer)
}

func (m *Member) explicitServer() string { return cmp.Or(m.Server, m.Env.Getenv(EnvServer)) }

// hasExplicitSecret reports whether --secret or an environment variable provides the cluster
// secret or a service client's.
func (m *Member) hasExplicitSecret() bool {
	return m.SecretFile != "" || m.Env.SecretVariable() != "" || m.usesService()
}

// hasSecret reports whether the command authenticates with a secret instead of a session.
func (m *Member) hasSecret() bool {
	return m.hasExplicitSecret() || m.hasSecretFlag && m.localServer().secretFile != "" && !m.prefersLogin()
}

// SecretVariable returns the name of the environment variable that provides the cluster secret or
// its file, or "" if neither is set.
func (e Env) SecretVariable() string {
	for _, name := range []string{envSecret, EnvSecretFile} {
		if e.Getenv(name) != "" {
			return name
		}
	}
	return ""
}

// Login returns the user's saved login for the server, or the zero value if the command
// authenticates with the cluster secret. It returns a usage error if there is neither a session nor
// a secret. For a service client, only the realm is set.
func (m *Member) Login() (SavedLogin, error) {
	if err := m.checkConfig(); err != nil {
		return SavedLogin{}, err
	}
	if m.usesService() {
		realmPath, err := m.serviceRealm()
		return SavedLogin{Realm: realmPath}, err
	}
	if m.login != nil || m.hasSecret() {
		return *cmp.Or(m.login, &SavedLogin{}), nil
	}
	found, err := m.Env.LoginStore().Load(m.URL())
	switch {
	case err != nil:
		return SavedLogin{}, err
	case found.Session == "":
		return SavedLogin{}, UsageErrorf("%w; or log in: sojourn login --server %s", errNoSecret, m.URL())
	}
	m.login = &found
	return found, nil
}

// LoginRealm returns the realm of the logged-in user. It returns "" for the top-level realm, and if
// the command authenticates with the cluster secret.
func (m *Member) LoginRealm() (string, error) {
	login, err := m.Login()
	return strings.TrimSuffix(login.Realm, "/"), err
}

// WithAddress returns a copy of m that connects to another member of the same cluster, at the HTTP
// address HOST:PORT, with the same credentials.
func (m *Member) WithAddress(address string) *Member {
	_, _ = m.Login() // cache the login for the copy; an error is reported when the copy is used
	other := *m
	if u, err := url.Parse(m.URL()); err == nil {
		u.Host = address
		other.Server = u.String()
	}
	return &other
}

// IsUnencrypted reports whether requests to the member would leave this machine over plain HTTP.
func (m *Member) IsUnencrypted() bool {
	u, err := url.Parse(m.URL())
	if err != nil || u.Scheme != "http" || isLoopback(u.Hostname()) {
		return false
	}
	return m.URL() != m.localServer().url || !isOwnAddress(u.Hostname())
}

// WithClient calls fn with an authenticated client for the member, and closes the client afterward.
// It adds troubleshooting advice to the error that fn returns.
func (m *Member) WithClient(ctx context.Context, fn func(ctx context.Context, c *client.Client) error) error {
	c, err := m.newAuthenticatedClient()
	if err != nil {
		return err
	}
	defer c.Close()
	return m.ExplainError(ctx, fn(ctx, c))
}

// WithRealmClient calls fn with an authenticated API client and the realm to work in, and closes
// the client afterward. The realm is the value of --realm, or else the realm of the user's login,
// or else "/".
func (m *Member) WithRealmClient(ctx context.Context, fn func(ctx context.Context, c *client.Client, realm string) error) error {
	realmPath := m.realm
	if realmPath == "" {
		login, err := m.Login()
		if err != nil {
			return err
		}
		realmPath = login.Realm
	}
	name, err := ParseRealmFlag(realmPath)
	if err != nil {
		return err
	}
	return m.WithClient(ctx, func(ctx context.Context, c *client.Client) error { return fn(ctx, c, name) })
}

// newAuthenticatedClient returns a client that authenticates with the user's saved session, as a
// service client, or with the operator token if the command uses the cluster secret.
func (m *Member) newAuthenticatedClient() (*client.Client, error) {
	login, err := m.Login()
	if err != nil {
		return nil, err
	}
	if m.usesService() {
		return m.newServiceClient(login.Realm)
	}
	if login.Session != "" {
		return m.NewClient(client.Config{Session: login.Session, Cookie: login.Cookie}, "your session")
	}
	token, err := m.OperatorToken()
	if err != nil {
		return nil, err
	}
	return m.NewClient(client.Config{Operator: token}, "the operator token")
}

// NewClient returns an API client for the member, using cfg with the URL, TLS settings and user
// agent filled in. If the connection is unencrypted, it warns that a credential is sent in plain
// text. credentialName describes that credential, such as "your session".
func (m *Member) NewClient(cfg client.Config, credentialName string) (*client.Client, error) {
	if err := m.checkConfig(); err != nil {
		return nil, err
	}
	u, err := url.Parse(m.URL())
	if err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https" {
		return nil, UsageErrorf("--server: %q is not an HTTP or HTTPS URL: use the form %s", m.URL(), DefaultServer)
	}
	if m.IsUnencrypted() {
		fmt.Fprintf(m.Env.Stderr, "warning: %s is sent to %s unencrypted; use an https URL\n", credentialName, u.Host)
	}
	if cfg.TLS, err = m.TLS(); err != nil {
		return nil, err
	}
	cfg.Base, cfg.Agent = m.URL(), "sojourn/commands ("+userAgentOS()+")"
	cfg.Retry = m.Retry
	return client.New(cfg)
}

// OperatorToken returns the administrative API token that is derived from the cluster secret.
func (m *Member) OperatorToken() (client.OperatorToken, error) {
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
		if value := m.Env.Getenv(envSecret); value != "" {
			return ParseSecret(envSecret, []byte(value))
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
		return secret.Secret{}, UsageErrorf("the cluster secret is required: pass --secret FILE or set %s", EnvSecretFile)
	case local.secretFile == "":
		return secret.Secret{}, WithExitCode(ExitUsage, errNoSecret)
	}
	found, err := ReadSecret(local.secretFile, m.SecretShared || local.secretShared)
	if errors.Is(err, os.ErrPermission) {
		return found, fmt.Errorf("%w; run the command as the server's user or as root, or log in with \"sojourn login\" and omit --config", err)
	}
	return found, err
}

// userAgentOS returns the name of the operating system as browsers write it in the User-Agent
// header.
func userAgentOS() string {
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

func isLoopback(host string) bool {
	ip := net.ParseIP(host)
	return host == "localhost" || ip != nil && ip.IsLoopback()
}
