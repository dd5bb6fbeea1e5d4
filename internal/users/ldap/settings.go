package ldap

import (
	"crypto/tls"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	"sojourn/internal/realm"
)

// Settings is how an administrator describes the LDAP directory that replaces the embedded user store for one realm.
// The yaml tags give the keys of the configuration file.
type Settings struct {
	// Realm is the path of the realm whose users are in this LDAP directory, such as "/" or
	// "/alpha". It is required, and a realm can have only one entry.
	Realm string `yaml:"realm"`
	// Type is generic or active-directory. The latter changes the defaults of UserAttribute and
	// GroupNames, and requires the servers to be domain controllers. Default generic.
	Type string `yaml:"type"`
	// Servers lists the server URLs, which are tried in order: ldap://host:389 or ldaps://host:636.
	// At least one is required.
	Servers []string `yaml:"servers"`
	// StartTLS upgrades ldap:// connections to TLS before any other operation. Default false.
	StartTLS bool `yaml:"startTLS"`
	// Plaintext allows ldap:// without StartTLS, which sends passwords unencrypted. Default false.
	Plaintext bool `yaml:"plaintext"`
	// CAFile is the path of a PEM file with the CA certificates to trust for the LDAP servers.
	// Default: the system's certificates and the server-wide additional ones (the key ca).
	CAFile string `yaml:"caFile"`
	// BindDN and PasswordFile are the credentials of the service account that searches for users.
	// For Active Directory, BindDN can be user@domain. Default: none, and searches are anonymous.
	BindDN       string `yaml:"bindDN"`
	PasswordFile string `yaml:"passwordFile"`
	// BaseDN is the base of the search for users. It is required.
	BaseDN string `yaml:"baseDN"`
	// UserAttribute is the LDAP attribute that contains the user name. Default uid.
	UserAttribute string `yaml:"userAttribute"`
	// LoginAttributes lists the LDAP attributes that an entered name may match if it is not a user
	// name. Default mail.
	LoginAttributes []string `yaml:"loginAttributes"`
	// Filter is an LDAP filter that a user's entry must also match. Default (objectClass=person).
	Filter string `yaml:"filter"`
	// Attributes lists the LDAP attributes to read from a user's entry in addition to those that
	// Sojourn always reads: names, email address, phone number, groups, MFA devices, identity
	// provider links and the attributes that it may write. Default: none.
	Attributes []string `yaml:"attributes"`
	// IgnoredAttributes lists LDAP attributes that Sojourn never reads and treats as absent from
	// every user's entry. Ignoring an attribute that stores MFA devices (authenticators) lets users
	// log in without those devices. Default: none.
	IgnoredAttributes []string `yaml:"ignoredAttributes"`
	// NestedGroups is true, false or auto, and specifies whether users also get the groups that
	// their groups are members of. Default auto, which means only in Active Directory.
	NestedGroups string `yaml:"nestedGroups"`
	// GroupNames is dn or short, and specifies how applications see groups. Default dn.
	GroupNames string `yaml:"groupNames"`
	// GroupBaseDN is the entry whose child groups get short names. It is optional in Active
	// Directory, where it covers the whole subtree.
	GroupBaseDN string `yaml:"groupBaseDN"`
	// LockoutDuration is how long OpenLDAP's password policy locks an account. Default 0, which means
	// until it is unlocked.
	LockoutDuration time.Duration `yaml:"lockoutDuration"`
	// Writable lists the LDAP attributes that Sojourn may change. To lock accounts, include the
	// directory's lock attribute (inetUserStatus, nsAccountLock, pwdAccountLockedTime or
	// userAccountControl). To let users renew an expired password, include userPassword. Default:
	// none.
	Writable []string `yaml:"writable"`
	// Connections is the maximum number of open LDAP connections. Default 8.
	Connections int `yaml:"connections"`
	// Timeout limits connecting and each LDAP operation. Default 5s.
	Timeout time.Duration `yaml:"timeout"`
}

// Values of Settings.Type and Settings.GroupNames.
const (
	TypeGeneric         = "generic"
	TypeActiveDirectory = "active-directory"
	GroupNamesDN        = "dn"
	GroupNamesShort     = "short"
)

// DefaultSettings returns the default values for a generic directory.
func DefaultSettings() Settings {
	return Settings{
		Type:            TypeGeneric,
		UserAttribute:   "uid",
		LoginAttributes: []string{"mail"},
		Filter:          "(objectClass=person)",
		NestedGroups:    "auto",
		GroupNames:      GroupNamesDN,
		Connections:     8,
		Timeout:         5 * time.Second,
	}
}

// ApplyPreset replaces the defaults that differ for the directory's type. isSet reports whether the
// administrator has set a key.
func (d *Settings) ApplyPreset(isSet func(key string) bool) {
	if d.Type != TypeActiveDirectory {
		return
	}
	if !isSet("userAttribute") {
		d.UserAttribute = "sAMAccountName"
	}
	if !isSet("groupNames") {
		d.GroupNames = GroupNamesShort
	}
}

// Validate returns the invalid values by key. It leaves out Realm and the files, and the rules of Config.Check.
func (d *Settings) Validate() (problems []*realm.SettingError) {
	add := func(key, format string, args ...any) {
		problems = append(problems, &realm.SettingError{Attribute: key, Detail: fmt.Sprintf(format, args...)})
	}
	checkOneOf := func(key, value string, allowed ...string) {
		if !slices.Contains(allowed, value) {
			add(key, "%q is not allowed: use one of %s", value, strings.Join(allowed, ", "))
		}
	}
	if len(d.Servers) == 0 {
		add("servers", "at least one server is required, such as ldaps://ldap.example.com:636")
	}
	for _, s := range d.Servers {
		u, err := url.Parse(s)
		switch {
		case err != nil || u.Host == "" || u.Scheme != "ldap" && u.Scheme != "ldaps":
			add("servers", "%q is not a URL such as ldap://host:389 or ldaps://host:636", s)
		case u.Scheme == "ldaps" && d.StartTLS:
			add("startTLS", "%s already uses TLS: remove startTLS, or use ldap://", s)
		case u.Scheme == "ldap" && !d.StartTLS && !d.Plaintext:
			add("servers", "%s would send passwords unencrypted: use ldaps:// or set startTLS, or set plaintext to allow it", s)
		}
	}
	if d.BaseDN == "" {
		add("baseDN", "is required, such as ou=people,dc=example,dc=com")
	}
	if d.UserAttribute == "" {
		add("userAttribute", "is required, such as uid")
	}
	if !strings.HasPrefix(d.Filter, "(") || !strings.HasSuffix(d.Filter, ")") {
		add("filter", "%q is not a filter such as (objectClass=person)", d.Filter)
	}
	checkOneOf("type", d.Type, TypeGeneric, TypeActiveDirectory)
	checkOneOf("nestedGroups", d.NestedGroups, "auto", "true", "false")
	checkOneOf("groupNames", d.GroupNames, GroupNamesDN, GroupNamesShort)
	if d.GroupNames == GroupNamesShort && d.GroupBaseDN == "" && d.Type != TypeActiveDirectory {
		add("groupBaseDN", "is required for short group names unless type is active-directory, such as ou=groups,dc=example,dc=com")
	}
	if d.Connections < 1 {
		add("connections", "%d is less than the minimum, 1", d.Connections)
	}
	if d.Timeout <= 0 {
		add("timeout", "must be positive")
	}
	return problems
}

// Config returns the configuration of a Repository. It reads no file: the caller supplies the password, and the TLS
// settings with the CA certificates.
func (d *Settings) Config(password func() (string, error), trust *tls.Config) Config {
	return Config{
		ActiveDirectory:   d.Type == TypeActiveDirectory,
		LoginAttributes:   d.LoginAttributes,
		NestedGroups:      map[string]Nesting{"true": NestedAlways, "false": NestedNever}[d.NestedGroups],
		ShortGroupNames:   d.GroupNames == GroupNamesShort,
		GroupBaseDN:       d.GroupBaseDN,
		LockoutDuration:   d.LockoutDuration,
		Servers:           d.Servers,
		StartTLS:          d.StartTLS,
		Plaintext:         d.Plaintext,
		BindDN:            d.BindDN,
		BindPassword:      password,
		BaseDN:            d.BaseDN,
		Filter:            d.Filter,
		NameAttribute:     d.UserAttribute,
		Attributes:        d.Attributes,
		IgnoredAttributes: d.IgnoredAttributes,
		Writable:          d.Writable,
		Connections:       d.Connections,
		ConnectTimeout:    d.Timeout,
		Timeout:           d.Timeout,
		TLS:               trust,
	}
}
