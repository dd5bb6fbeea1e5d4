package identity

import "time"

// Directory is an LDAP directory that a tree names. Two with the same fields are one.
type Directory struct {
	// Servers are URLs, "ldap://host:389" or "ldaps://host:636", with spaces between them. The first
	// that answers is asked.
	Servers  string
	StartTLS bool
	// BindDN searches for users, anonymously where it is empty.
	BindDN       string
	BindPassword Secret
	// BaseDN is the entry that Scope begins at; Filter limits what is a user.
	BaseDN, Filter string
	Scope          Scope
	// NameAttribute gives a user's name. LoginAttributes, with spaces between them, are compared with
	// what somebody types, beside NameAttribute.
	NameAttribute, LoginAttributes string
	// Timeout is for one operation; zero leaves it to the client.
	Timeout time.Duration
}

// Scope says which entries may be users.
type Scope int

// Scopes, as those of LDAP.
const (
	Subtree  Scope = iota // the base and all below it
	OneLevel              // what is directly below it
	Base                  // the base alone
)

// DirectoryError says why a directory is not asked: by its settings, or by the operator's.
type DirectoryError struct{ Text string }

func (e *DirectoryError) Error() string { return e.Text }
