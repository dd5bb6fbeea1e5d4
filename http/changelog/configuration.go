package changelog

import "encoding/json"

// Address identifies a configuration document. The documents of realms and global settings are in the realm "/".
type Address struct {
	Kind  string `json:"kind"`
	Realm string `json:"realm"`
	ID    string `json:"id"`
}

// Document is one part of a Configuration.
type Document struct {
	Address
	// Body can be absent for a realm, which is then only created if it is missing.
	Body json.RawMessage `json:"body,omitempty"`
	// Omitted names the secrets that an exported body lacks.
	Omitted []string `json:"omitted,omitempty"`
}

// Configuration is the configuration of a realm and its sub-realms, as it is exported and applied.
type Configuration struct {
	Documents []Document `json:"documents"`
	// Realms lists the realms that Documents describes completely, and Global says the same of the global settings.
	// Their other documents are left over. An export sets neither.
	Realms []string `json:"realms,omitempty"`
	Global bool     `json:"global,omitempty"`
}

// Outcome is the effect of applying a Configuration.
type Outcome struct {
	Changes []RealmChange `json:"changes"`
	// LeftOver lists the stored documents that only pruning would delete.
	LeftOver []Remark `json:"leftOver"`
	Warnings []Remark `json:"warnings"`
	// Refused lists the invalid documents. If there is one, nothing has changed.
	Refused []Remark `json:"refused"`
	// Logins has the default login of each realm in Configuration.Realms, if a dry run was asked to try them.
	Logins []LoginTrial `json:"logins,omitempty"`
}

// RealmChange holds the changed objects of one realm.
type RealmChange struct {
	Realm   string   `json:"realm"`
	Objects []Object `json:"objects"`
}

// Remark is a message about one document.
type Remark struct {
	Address
	// Attribute is the dotted path of the value concerned, if there is one.
	Attribute string `json:"attribute,omitempty"`
	Message   string `json:"message"`
}

// LoginResult says whether a login admits the sandbox's test users.
type LoginResult string

// A result is unknown if it depends on something that the sandbox does not have, such as an LDAP directory.
const (
	LoginWorks   LoginResult = "works"
	LoginFails   LoginResult = "fails"
	LoginUnknown LoginResult = "unknown"
)

// LoginTrial is the result of trying a realm's default login in the sandbox.
type LoginTrial struct {
	Realm   string      `json:"realm"`
	Journey string      `json:"journey"`
	Result  LoginResult `json:"result"`
	// Reason is empty if a user who has only a password is admitted.
	Reason string `json:"reason,omitempty"`
}
