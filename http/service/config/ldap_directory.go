package config

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"sojourn/http/service"
	"sojourn/http/wire"
	"sojourn/internal/realm"
	"sojourn/internal/textfile"
	"sojourn/internal/users/ldap"
)

// maxLDAPConnections limits the pools of a stored directory, which every member opens.
const maxLDAPConnections = 1000

// DecodeLDAPDirectory validates the body of a document of KindLDAPDirectory. It returns its settings, and the
// configuration for ldap.New, which has defaultTLS unless the document has a CA certificate.
func DecodeLDAPDirectory(r realm.Name, body json.RawMessage, defaultTLS *tls.Config) (ldap.Settings, ldap.Config, error) {
	var d wire.LDAPDirectory
	if err := json.Unmarshal(body, &d); err != nil {
		return ldap.Settings{}, ldap.Config{}, err
	}
	s, err := newLDAPSettings(r, d)
	if err != nil {
		return s, ldap.Config{}, err
	}
	if problems := s.Validate(); len(problems) > 0 {
		return s, ldap.Config{}, problems[0]
	}
	c := s.Config(func() (string, error) { return d.Password, nil }, defaultTLS)
	if d.CACertificate != "" {
		c.TLS = &tls.Config{RootCAs: x509.NewCertPool(), MinVersion: tls.VersionTLS12}
		if !c.TLS.RootCAs.AppendCertsFromPEM([]byte(d.CACertificate)) {
			return s, c, &realm.SettingError{Attribute: "caCertificate", Detail: "must be PEM text that starts with -----BEGIN CERTIFICATE-----"}
		}
	}
	if err := c.Check(); err != nil {
		return s, c, service.Invalid("", "The LDAP directory is invalid: %.500s", err.Error())
	}
	return s, c, nil
}

func newLDAPSettings(r realm.Name, d wire.LDAPDirectory) (s ldap.Settings, err error) {
	defaults := ldap.DefaultSettings()
	defaults.Type = cmp.Or(d.Type, defaults.Type)
	defaults.ApplyPreset(func(string) bool { return false })
	s = ldap.Settings{
		Realm: string(r), Type: defaults.Type, Servers: d.Servers, StartTLS: d.StartTLS, Plaintext: d.Plaintext, BindDN: d.BindDN, BaseDN: d.BaseDN,
		UserAttribute: cmp.Or(d.UserAttribute, defaults.UserAttribute), LoginAttributes: d.LoginAttributes, Filter: cmp.Or(d.Filter, defaults.Filter),
		Attributes: d.Attributes, IgnoredAttributes: d.IgnoredAttributes, Writable: d.Writable,
		NestedGroups: cmp.Or(string(d.NestedGroups), defaults.NestedGroups), GroupNames: cmp.Or(d.GroupNames, defaults.GroupNames), GroupBaseDN: d.GroupBaseDN,
		Connections: cmp.Or(d.Connections, defaults.Connections),
	}
	if d.LoginAttributes == nil {
		s.LoginAttributes = defaults.LoginAttributes
	}
	if d.Connections > maxLDAPConnections {
		return s, &realm.SettingError{Attribute: "connections", Detail: fmt.Sprint("must be at most ", maxLDAPConnections)}
	}
	if s.Timeout, err = parseDuration("timeout", d.Timeout, defaults.Timeout); err == nil {
		s.LockoutDuration, err = parseDuration("lockoutDuration", d.LockoutDuration, defaults.LockoutDuration)
	}
	return s, err
}

func parseDuration(key, text string, fallback time.Duration) (time.Duration, error) {
	duration, err := textfile.ParseDuration(cmp.Or(text, fallback.String()))
	if err != nil {
		return 0, &realm.SettingError{Attribute: key, Detail: err.Error()}
	}
	return duration, nil
}

func prepareLDAPDirectory(d Draft) (json.RawMessage, error) {
	if d.ID != realm.DocumentDefault {
		return nil, service.Invalid("", "A realm has one LDAP directory, which has the name %q", realm.DocumentDefault)
	}
	next, stored, err := decodeStrictly[wire.LDAPDirectory](d)
	if err == nil {
		_, _, err = DecodeLDAPDirectory(d.Realm, EncodeValue(next), nil)
	}
	if err == nil && next.BindDN != "" {
		isSame := slices.Equal(next.Servers, stored.Servers) && next.BindDN == stored.BindDN &&
			next.StartTLS == stored.StartTLS && next.Plaintext == stored.Plaintext && slices.Equal(strings.Fields(next.CACertificate), strings.Fields(stored.CACertificate))
		next.Password, err = choosePassword(next.Password, stored.Password, isSame, "a server, the bind DN or a TLS setting")
	}
	switch {
	case err != nil:
		return nil, err
	case next.BindDN == "" && next.Password != "":
		return nil, &realm.SettingError{Attribute: "bindDN", Detail: "is required with a password"}
	case next.BindDN != "" && next.Password == "" && !d.isOffline:
		return nil, &realm.SettingError{Attribute: passwordKey, Detail: "is required with a bind DN"}
	case strings.Contains(next.CACertificate, "PRIVATE KEY"):
		return nil, &realm.SettingError{Attribute: "caCertificate", Detail: "must not contain a private key"}
	case d.Stored == nil && !d.isOffline:
		d.Warn("its users replace those of the embedded store, who can no longer sign in to the realm")
	}
	return EncodeValue(next), nil
}

func ldapDirectoryShape() *Shape {
	shape := newShape(map[string]string{
		"type":              "The kind of server. The default is generic.",
		"servers":           "The URLs of the servers, such as ldaps://ldap.example.com, in the order in which they are tried.",
		"startTLS":          "Upgrades ldap:// connections to TLS.",
		"plaintext":         "Allows ldap:// without startTLS, which sends passwords unencrypted.",
		"caCertificate":     "The only CA certificates to trust for the servers, as PEM text.",
		"bindDN":            "The service account that searches for users.",
		passwordKey:         "The service account's password. Omit it to retain the stored one.",
		"baseDN":            "The base of the search for users.",
		"userAttribute":     "The attribute that holds the username.",
		"loginAttributes":   "The other attributes that an entered name may match.",
		"filter":            "A filter that a user's entry must match.",
		"attributes":        "Additional attributes to read.",
		"ignoredAttributes": "Attributes that are never read.",
		"nestedGroups":      "Whether users also get the groups of their groups.",
		"groupNames":        "How applications see groups.",
		"groupBaseDN":       "The entry whose child groups get short names.",
		"writable":          "The attributes that Sojourn may change.",
		"connections":       "The maximum number of open connections.",
		"lockoutDuration":   "How long OpenLDAP's password policy locks an account, such as 15m.",
		"timeout":           "The limit on connecting and on each operation, such as 5s.",
	})
	shape.Fields["type"].Choices = []string{ldap.TypeGeneric, ldap.TypeActiveDirectory}
	shape.Fields["groupNames"].Choices = []string{ldap.GroupNamesDN, ldap.GroupNamesShort}
	return shape
}

func ldapDirectoryForm() Form {
	return Form{Section: "ldapDirectory", Suffix: ".ldapDirectory.json", Key: "ldapDirectories", Shape: ldapDirectoryShape}
}
