package command

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"sojourn/cmd/internal/autotls"
	"sojourn/cmd/internal/config"
	"sojourn/internal/textfile"
)

// EnvConfig is the environment variable that names the server's configuration file.
const EnvConfig = "SOJOURN_CONFIG"

// probeTimeout limits a connection attempt to a port of this machine.
const probeTimeout = time.Second

// localServer describes how to reach the server that a configuration file sets up, from
// the server's own machine. The zero value means that there is no file.
type localServer struct {
	file           string
	url            string // empty if the port is chosen at startup
	publicHost     string
	secretFile     string
	secretShared   bool
	caFile         string
	usesACME       bool
	certificate    *x509.Certificate // nil without TLS, or if the file is unreadable
	certificateErr error
	err            error // why the configuration file could not be loaded
}

// loadLocalServer reads a configuration file and applies the environment variables, as "sojourn
// serve" does. It ignores unknown SOJOURN_ variables, because scripts may use that prefix too.
func loadLocalServer(env Env, file string) *localServer {
	data, err := ReadFile(file, config.MaxFileBytes)
	if err != nil {
		return &localServer{err: fmt.Errorf("read the server's configuration (--config or %s): %w", EnvConfig, err)}
	}
	if _, err := config.Load(config.Sources{File: data, FileName: file}); err != nil {
		return &localServer{err: fmt.Errorf("read the server's configuration: %w; see: sojourn config check %s", err, file)}
	}
	loaded, _ := config.Load(config.Sources{File: data, FileName: file, Env: env.Environ})
	return newLocalServer(loaded.Config, file)
}

// newLocalServer extracts from the server configuration c what commands need to connect to that
// server: its URL, certificate, CA file and secret file. file is the path of the configuration
// file.
func newLocalServer(c config.Config, file string) *localServer {
	s := &localServer{
		file: file, secretFile: resolvePath(c.SecretFile, file), secretShared: c.SecretShared, caFile: resolvePath(c.CA, file),
	}
	scheme := "http"
	if c.HTTP.TLSCert != "" {
		scheme = "https"
		s.certificate, s.certificateErr = readLeafCertificate(resolvePath(c.HTTP.TLSCert, file))
	}
	if c.ACME.Enabled {
		scheme = "https"
		s.usesACME = true
	}
	s.publicHost = c.HTTP.PublicHost()
	host, port, err := net.SplitHostPort(c.HTTP.Addr)
	if host == "" || net.ParseIP(host).IsUnspecified() {
		host = "127.0.0.1" // a wildcard listener accepts both IPv4 and IPv6
	}
	if err == nil && port != "0" {
		s.url = (&url.URL{Scheme: scheme, Host: net.JoinHostPort(host, port), Path: c.HTTP.Path}).String()
	}
	return s
}

// resolvePath locates a file that a configuration file refers to. It tries a relative path in the
// current directory first, and then in the configuration file's directory, which is usually the
// server's working directory.
func resolvePath(path, configFile string) string {
	if path == "" || filepath.IsAbs(path) {
		return path
	}
	if _, err := os.Stat(path); err == nil {
		return path
	}
	return filepath.Join(filepath.Dir(configFile), path)
}

func readLeafCertificate(path string) (*x509.Certificate, error) {
	data, err := textfile.ReadArmoredFile(path)
	if err != nil {
		return nil, err
	}
	chain, err := textfile.ParseCertificates(data)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return chain[0], nil
}

// listensAt reports whether the given URL points directly at the listen address in the server's
// configuration file, rather than at a proxy or another server.
func (s *localServer) listensAt(server string) bool {
	own, ownErr := url.Parse(s.url)
	requested, requestedErr := url.Parse(server)
	if s.file == "" || errors.Join(ownErr, requestedErr) != nil {
		return false
	}
	return requested.Host == own.Host || isLoopback(requested.Hostname()) && (s.url == "" || requested.Port() == own.Port())
}

// tlsServerName returns the name against which to verify the server's certificate when connecting
// to host. The name can differ from host, because a certificate is usually issued for the public
// name, not for the listen address.
func (s *localServer) tlsServerName(host string) string {
	names := []string{host, s.publicHost}
	for _, name := range s.certificate.DNSNames {
		names = append(names, strings.Replace(name, "*", "sojourn", 1))
	}
	for _, ip := range s.certificate.IPAddresses {
		names = append(names, ip.String())
	}
	found := slices.IndexFunc(names, func(name string) bool { return s.certificate.VerifyHostname(name) == nil })
	return names[max(found, 0)]
}

// SetConfig makes m use the server configuration c, which was loaded from file, so that m trusts
// that server's TLS certificate.
func (m *Member) SetConfig(c config.Config, file string) { m.local = newLocalServer(c, file) }

// localServer returns the server described by the configuration file in --config or SOJOURN_CONFIG,
// or the zero value if there is none. The file is read only once.
func (m *Member) localServer() *localServer {
	if m.local != nil {
		return m.local
	}
	m.local = &localServer{}
	if file := cmp.Or(m.configFile, m.Env.Getenv(EnvConfig)); file != "" && m.hasConfigFlag {
		m.local = loadLocalServer(m.Env, file)
	}
	return m.local
}

// prefersLogin reports whether the command should use the login saved by "sojourn login" instead of
// the server and cluster secret from the configuration file in SOJOURN_CONFIG. Users who have
// logged in thus keep their own identity and rights, unless they pass --config or a secret.
func (m *Member) prefersLogin() bool {
	if m.configFile != "" || m.hasExplicitSecret() {
		return false
	}
	login := m.Env.LoginStore().Latest()
	if server := m.explicitServer(); server != "" {
		login, _ = m.Env.LoginStore().Load(server) // Member.Login reports this error later
	}
	return login.Session != "" || !m.hasSecretFlag && login.Server != ""
}

// configuredURL returns the server's URL according to the configuration file, or "".
func (m *Member) configuredURL() string {
	configured := m.localServer().url
	if configured == "" || m.prefersLogin() {
		return ""
	}
	if m.configFile == "" && m.hasExplicitSecret() {
		return chooseServer(configured, acceptsConnections)
	}
	return configured
}

// chooseServer returns the URL to connect to: normally the one from the configuration file, but
// DefaultServer if only that server is running. The fallback keeps two setups working: those from
// before 0.4.0, when commands ignored SOJOURN_CONFIG, and those in which "serve --http" overrides
// the address in the file.
func chooseServer(configured string, running func(server string) bool) string {
	if configured != DefaultServer && !running(configured) && running(DefaultServer) {
		return DefaultServer
	}
	return configured
}

// acceptsConnections reports whether a TCP connection to the host and port of the given URL
// succeeds within probeTimeout.
func acceptsConnections(server string) bool {
	u, err := url.Parse(server)
	if err != nil {
		return false
	}
	conn, err := (&net.Dialer{Timeout: probeTimeout}).DialContext(context.Background(), "tcp", u.Host)
	return err == nil && conn.Close() == nil
}

// checkConfig returns an error if the command needs the server's configuration file, but the file
// cannot be loaded or gives no fixed port. A broken file in SOJOURN_CONFIG is ignored if the
// command has other credentials.
func (m *Member) checkConfig() error {
	local := m.localServer()
	if m.configFile == "" && (m.hasExplicitSecret() || !m.hasSecretFlag || m.prefersLogin()) {
		return nil
	}
	if local.file != "" && local.url == "" && m.explicitServer() == "" {
		return UsageErrorf("http.addr in %s has no fixed port: pass the server's URL with --server", local.file)
	}
	return local.err
}

// TLS returns the settings for verifying the server's certificate. With a configuration file,
// the certificate in http.tlsCert is trusted too, unless --ca was passed. A server that uses ACME is
// verified with the cluster secret, because it may have no valid certificate.
func (m *Member) TLS() (*tls.Config, error) {
	local := m.localServer()
	if local.usesACME && local.listensAt(m.URL()) && m.hasSecret() && !m.usesService() {
		return m.localTLS()
	}
	roots, err := textfile.LoadTrustedCAs(cmp.Or(m.CAFile, m.Env.Getenv(envCA)))
	if err != nil {
		return nil, fmt.Errorf("read the CA certificates of --ca or %s: %w", envCA, err)
	}
	if roots == nil {
		roots, _ = textfile.LoadTrustedCAs(local.caFile) // if this CA file is needed but unreadable, the TLS handshake fails later
	}
	settings := &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS12}
	if local.certificate == nil {
		if m.URL() == local.url {
			settings.ServerName = local.publicHost
		}
		return settings, nil
	}
	if m.CAFile == "" {
		settings.RootCAs = withCertificate(roots, local.certificate)
	}
	if u, err := url.Parse(m.URL()); err == nil && local.listensAt(m.URL()) {
		settings.ServerName = local.tlsServerName(u.Hostname())
	}
	return settings, nil
}

// localTLS returns the settings for verifying the certificate that a server derives from the cluster secret.
func (m *Member) localTLS() (*tls.Config, error) {
	clusterSecret, err := m.Secret()
	if err != nil {
		return nil, err
	}
	roots, err := autotls.LocalRoots(clusterSecret)
	return &tls.Config{RootCAs: roots, ServerName: autotls.LocalName, MinVersion: tls.VersionTLS12}, err
}

// withCertificate adds certificate to roots and returns the pool. If roots is nil, it starts from
// the system's pool.
func withCertificate(roots *x509.CertPool, certificate *x509.Certificate) *x509.CertPool {
	if roots == nil {
		roots, _ = x509.SystemCertPool() // a machine may have no system CA certificates
	}
	if roots == nil {
		roots = x509.NewCertPool()
	}
	roots.AddCert(certificate)
	return roots
}

// isOwnAddress reports whether host is an IP address of this machine.
func isOwnAddress(host string) bool {
	addresses, _ := net.InterfaceAddrs() // on error, no address counts as local
	return slices.ContainsFunc(addresses, func(a net.Addr) bool {
		network, ok := a.(*net.IPNet)
		return ok && network.IP.Equal(net.ParseIP(host))
	})
}
