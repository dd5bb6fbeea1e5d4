package config

import "time"

// LDAP is a directory that holds a realm's identities in place of the embedded
// store.
type LDAP struct {
	// Realm whose users stand there: "/" or "/alpha". Required, once each.
	Realm string `yaml:"realm"`
	// Servers are tried in order: ldap://host:389 or ldaps://host:636.
	// Required.
	Servers []string `yaml:"servers"`
	// StartTLS turns an ldap:// connection into an encrypted one before
	// anything is said. Default false.
	StartTLS bool `yaml:"startTLS"`
	// Plaintext allows ldap:// without StartTLS: passwords then travel in
	// clear. Default false.
	Plaintext bool `yaml:"plaintext"`
	// CAFile has the authorities (PEM) that may have signed the server's
	// certificate. Default: the system's and those of ca.
	CAFile string `yaml:"caFile"`
	// BindDN and PasswordFile are the account that searches. Default: none,
	// an anonymous search.
	BindDN       string `yaml:"bindDN"`
	PasswordFile string `yaml:"passwordFile"`
	// BaseDN is where the search for users begins. Required.
	BaseDN string `yaml:"baseDN"`
	// UserAttribute names a user. Default uid.
	UserAttribute string `yaml:"userAttribute"`
	// Filter is what an entry must also match. Default (objectClass=person).
	Filter string `yaml:"filter"`
	// Attributes are read in addition to the defaults: names, email address, phone
	// number, groups, authenticators, identity provider links and what is in
	// writable. Default: none.
	Attributes []string `yaml:"attributes"`
	// IgnoredAttributes are never read and count as absent. Users whose
	// authenticators are stored in one of them log in without these. Default: none.
	IgnoredAttributes []string `yaml:"ignoredAttributes"`
	// Writable are the attributes that may be changed in the directory: to lock
	// accounts the one by which it does that (inetUserStatus, nsAccountLock,
	// pwdAccountLockedTime or userAccountControl), userPassword to let users renew
	// an expired password. Default: none.
	Writable []string `yaml:"writable"`
	// Connections held open at most. Default 8.
	Connections int `yaml:"connections"`
	// Timeout of connecting and of each operation. Default 5s.
	Timeout time.Duration `yaml:"timeout"`
}

// defaultLDAP is what a directory has where the file is silent.
func defaultLDAP() LDAP {
	return LDAP{
		UserAttribute: "uid",
		Filter:        "(objectClass=person)",
		Connections:   8,
		Timeout:       5 * time.Second,
	}
}
