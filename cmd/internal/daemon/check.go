package daemon

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strings"

	"sojourn/cluster"
	"sojourn/cluster/link"
	"sojourn/cmd/internal/config"
	"sojourn/cmd/internal/realmdir"
	"sojourn/http/server"
	configuration "sojourn/http/service/config"
	"sojourn/internal/realm"
	"sojourn/internal/textfile"
)

// settingError is an error caused by the configuration setting or section named key.
type settingError struct {
	key string
	err error
}

func (e *settingError) Error() string { return e.key + ": " + e.err.Error() }
func (e *settingError) Unwrap() error { return e.err }

// Check returns the configuration problems that would make New fail even though each value is
// syntactically valid. It loads the referenced keys, certificates and passwords with the same
// functions as New. It opens no connections and writes nothing.
func Check(c config.Config) []config.Problem {
	var problems []config.Problem
	report := func(key string, err error) {
		if err == nil {
			return
		}
		if typed, ok := errors.AsType[*settingError](err); ok {
			key, err = typed.key, typed.err
		}
		problems = append(problems, config.Problem{Key: key, Message: strings.ReplaceAll(err.Error(), "\n", "; ")})
	}
	if err := checkIsDir(c.Data); !errors.Is(err, fs.ErrNotExist) { // a missing data directory is created at startup
		report("data", err)
	}
	if err := checkIsDir(c.Audit.Dir); !errors.Is(err, fs.ErrNotExist) {
		report("audit.folder", err)
	}
	if c.RealmsDir != "" {
		report("realmsDir", checkIsDir(c.RealmsDir))
	}
	if c.Cluster.Addr != "" {
		report("name", cluster.CheckName(c.Name))
	}
	typed, err := loadRootCAs(c.CA)
	if report("ca", err); err != nil {
		c.CA = "" // avoids repeating the CA error for every setting that uses TLS
	}
	if c.Encryption.KeyFile != "" {
		_, err := readKeyFile(c.Encryption.KeyFile)
		report("encryption.keyFile", err)
	}
	if files := serverTLSFiles(c.HTTP); files != nil {
		_, err := files.Load()
		report("http.tlsCert", err)
	}
	report("cookie", deploymentSettings(c).Cookies.Check())
	if c.Cluster.TLSCert != "" {
		_, err := link.LoadCredentials(c.Cluster.TLSCert, c.Cluster.TLSKey, c.Cluster.TLSCA, textfile.ReadArmoredFile)
		report("cluster.tlsCert", err)
	}
	_, err = newAMTokenReader(c.Migration, c.UserSuffix)
	report("migration", err)
	if c.Audit.File != "" {
		report("audit.file", checkIsDir(filepath.Dir(c.Audit.File)))
	}
	_, err = loadMetricsAuth(c.Metrics)
	report("metrics", err)
	_, err = loadProxy(c.OutboundProxy, os.Getenv)
	report("outboundProxy", err)
	if c.Mail.Host != "" {
		_, err := loadSMTPConfig(c)
		report("mail", err)
	}
	for i, ldapConfig := range c.LDAP {
		_, err := realm.Parse(ldapConfig.Realm)
		report(fmt.Sprintf("ldap[%d].realm", i), err)
		directory, err := openDirectory(ldapConfig, newClientTLSConfig(typed), nil)
		report(fmt.Sprintf("ldap[%d]", i), err)
		if err == nil {
			directory.Close()
		}
	}
	return problems
}

// Warnings returns the configuration problems that do not prevent startup, but break a feature for
// some users.
func Warnings(c config.Config) []config.Problem {
	var warnings []config.Problem
	host, _, _ := net.SplitHostPort(c.HTTP.Addr)
	ip := net.ParseIP(host)
	if noPublicHost := host == "" || host == "localhost" || ip.IsUnspecified() || ip.IsLoopback(); c.Mail.Host != "" && c.HTTP.PublicURL == "" && noPublicHost && !c.Dev {
		warnings = append(warnings, config.Problem{Key: "http.publicURL", Message: "links in emails will not work until this, or the public URL in the admin console, is set to the URL at which users reach the server, except in realms with a custom login page (general.externalLoginPageUrl)"})
	}
	return warnings
}

func checkIsDir(path string) error {
	info, err := os.Stat(path)
	if err == nil && !info.IsDir() {
		err = fmt.Errorf("%s is not a directory", path)
	}
	return err
}

// serverTLSFiles returns the certificate and key files of the HTTP server, or nil if HTTPS is not
// configured.
func serverTLSFiles(c config.HTTP) *server.TLS {
	if c.TLSCert == "" {
		return nil
	}
	return &server.TLS{CertFile: c.TLSCert, KeyFile: c.TLSKey, ReadFile: textfile.ReadArmoredFile}
}

// CheckRealms returns the errors in the files of the realms directory, if c has one. Unlike the problems that
// Check finds, they do not stop a start, because the stored configuration stays in effect.
func CheckRealms(ctx context.Context, c config.Config) error {
	if c.RealmsDir == "" {
		return nil
	}
	environment := configuration.NewEnvironment(deploymentSettings(c))
	environment.LookupPlaceholder = configuredValues{dir: c.Scripts.Values, log: slog.New(slog.DiscardHandler), host: c.HTTP.PublicHost}.resolvePlaceholder
	return errors.Join(realmdir.Check(ctx, c.RealmsDir, environment)...)
}
