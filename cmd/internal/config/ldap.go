package config

import "time"

// LDAP configures an LDAP directory that replaces the embedded user store for one realm.
type LDAP struct {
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
	// Default: the system's certificates and the server-wide additional ones (Config.CA).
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

// Values of LDAP.Type and LDAP.GroupNames.
const (
	LDAPGeneric         = "generic"
	LDAPActiveDirectory = "active-directory"
	GroupNamesDN        = "dn"
	GroupNamesShort     = "short"
)

// defaultLDAP returns the default values for an entry of the ldap list.
func defaultLDAP() LDAP {
	return LDAP{
		Type:            LDAPGeneric,
		UserAttribute:   "uid",
		LoginAttributes: []string{"mail"},
		Filter:          "(objectClass=person)",
		NestedGroups:    "auto",
		GroupNames:      GroupNamesDN,
		Connections:     8,
		Timeout:         5 * time.Second,
	}
}

// applyPreset replaces the defaults that differ for the directory's type. isSet reports whether the
// configuration file sets a key.
func (d *LDAP) applyPreset(isSet func(key string) bool) {
	if d.Type != LDAPActiveDirectory {
		return
	}
	if !isSet("userAttribute") {
		d.UserAttribute = "sAMAccountName"
	}
	if !isSet("groupNames") {
		d.GroupNames = GroupNamesShort
	}
}

// validateKinds checks the keys that select the directory's type and the handling of its groups.
func (d LDAP) validateKinds(v *validator, keyPrefix string) {
	v.checkOneOf(keyPrefix+"type", d.Type, LDAPGeneric, LDAPActiveDirectory)
	v.checkOneOf(keyPrefix+"nestedGroups", d.NestedGroups, "auto", "true", "false")
	v.checkOneOf(keyPrefix+"groupNames", d.GroupNames, GroupNamesDN, GroupNamesShort)
	if d.GroupNames == GroupNamesShort && d.GroupBaseDN == "" && d.Type != LDAPActiveDirectory {
		v.addProblem(keyPrefix+"groupBaseDN", "is required for short group names unless type is active-directory, such as ou=groups,dc=example,dc=com")
	}
}
