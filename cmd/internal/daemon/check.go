package daemon

import (
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"strings"

	"sojourn/cluster"
	"sojourn/cluster/link"
	"sojourn/cmd/internal/config"
	"sojourn/cmd/internal/textfile"
	"sojourn/http/server"
	"sojourn/internal/realm"
)

// misconfigured is an error that one setting, or one section, is to blame for.
type misconfigured struct {
	key string
	err error
}

func (m *misconfigured) Error() string { return m.key + ": " + m.err.Error() }
func (m *misconfigured) Unwrap() error { return m.err }

// Check says what of a configuration New would refuse, although each value is
// good in itself: it opens the keys, certificates and passwords that are named,
// by the same functions. It connects to nobody and writes nothing.
func Check(c config.Config) []config.Fault {
	var faults []config.Fault
	blame := func(key string, err error) {
		if err == nil {
			return
		}
		if known, ok := errors.AsType[*misconfigured](err); ok {
			key, err = known.key, known.err
		}
		faults = append(faults, config.Fault{Key: key, Message: strings.ReplaceAll(err.Error(), "\n", "; ")})
	}
	if err := folderAt(c.Data); !errors.Is(err, fs.ErrNotExist) { // it will be made
		blame("data", err)
	}
	if err := folderAt(c.Audit.Folder); !errors.Is(err, fs.ErrNotExist) {
		blame("audit.folder", err)
	}
	if c.RealmsDir != "" {
		blame("realmsDir", folderAt(c.RealmsDir))
	}
	if c.Cluster.Addr != "" {
		blame("name", cluster.CheckName(c.Name))
	}
	known, err := authorities(c.CA)
	if blame("ca", err); err != nil {
		c.CA = "" // else it is blamed for all that call others
	}
	if c.Encryption.KeyFile != "" {
		_, err := readKey(c.Encryption.KeyFile)
		blame("encryption.keyFile", err)
	}
	if files := certificate(c.HTTP); files != nil {
		_, err := files.Load()
		blame("http.tlsCert", err)
	}
	blame("cookie", deployment(c).Cookies.Check())
	if c.Cluster.TLSCert != "" {
		_, err := link.LoadCredentials(c.Cluster.TLSCert, c.Cluster.TLSKey, c.Cluster.TLSCA, textfile.ReadArmour)
		blame("cluster.tlsCert", err)
	}
	_, err = foreignTokens(c.Migration, c.UserSuffix)
	blame("migration", err)
	if c.Audit.File != "" {
		blame("audit.file", folderAt(filepath.Dir(c.Audit.File)))
	}
	_, err = guardOf(c.Metrics)
	blame("metrics", err)
	if c.Mail.Host != "" {
		_, err := mailServer(c)
		blame("mail", err)
	}
	for i, one := range c.LDAP {
		_, err := realm.Parse(one.Realm)
		blame(fmt.Sprintf("ldap[%d].realm", i), err)
		directory, err := openDirectory(one, trusting(known), nil)
		blame(fmt.Sprintf("ldap[%d]", i), err)
		if err == nil {
			directory.Close()
		}
	}
	return faults
}

// Warnings say what of a configuration New takes, though some people will not get what
// they need.
func Warnings(c config.Config) []config.Fault {
	var all []config.Fault
	host, _, _ := net.SplitHostPort(c.HTTP.Addr)
	ip := net.ParseIP(host)
	if nearby := host == "" || host == "localhost" || ip.IsUnspecified() || ip.IsLoopback(); c.Mail.Host != "" && c.HTTP.PublicURL == "" && nearby && !c.Dev {
		all = append(all, config.Fault{Key: "http.publicURL", Message: "links in emails will not work until this is set to the URL at which users reach the server, except in realms with a custom login page (general.externalLoginPageUrl)"})
	}
	return all
}

func folderAt(path string) error {
	info, err := os.Stat(path)
	if err == nil && !info.IsDir() {
		err = fmt.Errorf("%s is not a directory", path)
	}
	return err
}

// certificate is what the clients' side speaks TLS with; nil when it does not.
func certificate(c config.HTTP) *server.TLS {
	if c.TLSCert == "" {
		return nil
	}
	return &server.TLS{CertFile: c.TLSCert, KeyFile: c.TLSKey, ReadFile: textfile.ReadArmour}
}
