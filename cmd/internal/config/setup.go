package config

import (
	"slices"
	"time"

	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// Setup describes the link for the first administrator, which "sojourn init" has printed. It has an
// effect only at the first start of a new cluster.
type Setup struct {
	// Administrator is the username. Default: none, and there is no link.
	Administrator string `yaml:"administrator"`
	// LinkHash is the hash of the link's secret, in hexadecimal. It does not reveal the link.
	LinkHash string `yaml:"linkHash"`
	// Expires is when the link expires, as an RFC 3339 timestamp.
	Expires string `yaml:"expires"`
}

// Link parses LinkHash and Expires.
func (s Setup) Link() (hash identity.Digest, expires time.Time, err error) {
	if err := hash.UnmarshalText([]byte(s.LinkHash)); err != nil {
		return hash, expires, err
	}
	expires, err = time.Parse(time.RFC3339, s.Expires)
	return hash, expires, err
}

// UsesLDAPAtTopLevel reports whether the users of the top-level realm are in an LDAP directory.
func (c Config) UsesLDAPAtTopLevel() bool {
	return slices.ContainsFunc(c.LDAP, func(d LDAP) bool { return d.Realm == string(realm.Root) })
}

func (s Setup) validate(v *validator) {
	if s == (Setup{}) {
		return
	}
	if err := identity.CheckName(s.Administrator); err != nil {
		v.addProblem("setup.administrator", "%v", err)
	}
	if _, _, err := s.Link(); err != nil {
		v.addProblem("setup.linkHash", "this key or setup.expires is not as \"sojourn init\" wrote it: remove the section setup")
	}
}
