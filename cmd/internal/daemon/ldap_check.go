package daemon

import (
	"context"
	"crypto/tls"
	"strings"
	"time"

	"sojourn/cmd/internal/config"
	"sojourn/cmd/internal/doctor"
	configuration "sojourn/http/service/config"
	"sojourn/http/wire"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
	"sojourn/internal/users/ldap"
)

// NewLDAPCheck returns the checks for an LDAP directory of the configuration file. caFile is the "ca" setting, which names
// additional trusted CAs.
func NewLDAPCheck(c config.LDAP, caFile string) doctor.LDAP {
	return doctor.LDAP{Settings: c, Load: func() (ldap.Config, error) {
		rootCAs, err := loadRootCAs(caFile)
		if err != nil {
			return ldap.Config{}, err
		}
		return loadLDAPConfig(c, newClientTLSConfig(rootCAs))
	}}
}

// directoryTester implements admin.Directories.
type directoryTester struct {
	defaultTLS *tls.Config
	// timeout leaves a request the time to respond with the findings.
	timeout time.Duration
}

func (t directoryTester) Test(ctx context.Context, d realm.Document, user string) (wire.LDAPTest, error) {
	settings, c, err := configuration.DecodeLDAPDirectory(d.Realm, d.Body, t.defaultTLS)
	if err != nil {
		return wire.LDAPTest{}, err
	}
	ctx, cancel := context.WithTimeout(ctx, t.timeout)
	defer cancel()
	findings, responds := doctor.LDAP{Settings: settings, Load: func() (ldap.Config, error) { return c, nil }}.Examine(ctx, user)
	withoutFiles := strings.NewReplacer(` in the realm's "ldap" configuration`, "", "the password in passwordFile", "password", "passwordFile on every member", "password", "passwordFile", "password", "caFile", "caCertificate")
	result := wire.LDAPTest{Responds: responds}
	for _, f := range findings {
		result.Findings = append(result.Findings, wire.LDAPFinding{Verdict: string(f.Severity), Check: f.Check, Text: f.Message, Remedy: withoutFiles.Replace(f.Remedy)})
	}
	return result, nil
}

func (t directoryTester) Lookup(ctx context.Context, d realm.Document, user string) (identity.Identity, error) {
	_, c, err := configuration.DecodeLDAPDirectory(d.Realm, d.Body, t.defaultTLS)
	if err != nil {
		return identity.Identity{}, err
	}
	directory, err := ldap.New(c)
	if err != nil {
		return identity.Identity{}, err
	}
	defer directory.Close()
	return directory.Lookup(ctx, d.Realm, user)
}
