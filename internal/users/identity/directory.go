package identity

import "time"

// Directory holds the settings of an LDAP directory that is configured in a journey node. It is
// comparable: equal values identify the same directory.
type Directory struct {
	// Servers is a space-separated list of URLs, such as "ldap://host:389" or "ldaps://host:636".
	// The first server that responds is used.
	Servers  string
	StartTLS bool
	// BindDN is the service account that searches for users. If it is empty, searches are
	// anonymous.
	BindDN       string
	BindPassword Secret
	// BaseDN is the search base. Filter is an LDAP filter that selects which entries are users.
	BaseDN, Filter string
	Scope          Scope
	// NameAttribute holds the username. LoginAttributes is a space-separated list of further
	// attributes that the entered username may match.
	NameAttribute, LoginAttributes string
	// Timeout limits each LDAP operation. Zero selects the default.
	Timeout time.Duration
}

// Scope is the LDAP search scope for user entries.
type Scope int

// The LDAP search scopes.
const (
	Subtree  Scope = iota // the base entry and all its descendants
	OneLevel              // the direct children of the base entry
	Base                  // only the base entry
)

// DirectoryError reports that an LDAP directory cannot be used, because its settings are invalid or
// the operator does not allow its host.
type DirectoryError struct{ Message string }

func (e *DirectoryError) Error() string { return e.Message }
