package wire

import "encoding/json"

// LDAPDirectory is a realm's LDAP directory as it is stored in the cluster. It has the keys and the defaults of an entry
// in the configuration file's ldap list, but text in place of files.
type LDAPDirectory struct {
	Type      string   `json:"type,omitempty"`
	Servers   []string `json:"servers,omitempty"`
	StartTLS  bool     `json:"startTLS,omitempty"`
	Plaintext bool     `json:"plaintext,omitempty"`
	// CACertificate holds the only CA certificates to trust for the servers, as PEM.
	CACertificate string `json:"caCertificate,omitempty"`
	BindDN        string `json:"bindDN,omitempty"`
	// Password is never returned. Omit it to retain it, unless you change one of the five fields above.
	Password      string `json:"password,omitempty"`
	BaseDN        string `json:"baseDN,omitempty"`
	UserAttribute string `json:"userAttribute,omitempty"`
	// LoginAttributes is nil for the default, and empty for none.
	LoginAttributes   []string `json:"loginAttributes,omitzero"`
	Filter            string   `json:"filter,omitempty"`
	Attributes        []string `json:"attributes,omitempty"`
	IgnoredAttributes []string `json:"ignoredAttributes,omitempty"`
	NestedGroups      Word     `json:"nestedGroups,omitempty"`
	GroupNames        string   `json:"groupNames,omitempty"`
	GroupBaseDN       string   `json:"groupBaseDN,omitempty"`
	Writable          []string `json:"writable,omitempty"`
	Connections       int      `json:"connections,omitempty"`
	// LockoutDuration and Timeout are durations such as "5s".
	LockoutDuration string `json:"lockoutDuration,omitempty"`
	Timeout         string `json:"timeout,omitempty"`
}

// Word is a text that JSON can also spell as a boolean, because YAML reads true and false as one.
type Word string

// UnmarshalJSON implements json.Unmarshaler.
func (w *Word) UnmarshalJSON(value []byte) error {
	if text := string(value); text == "true" || text == "false" {
		*w = Word(text)
		return nil
	}
	return json.Unmarshal(value, (*string)(w))
}

// LDAPTest is the result of testing an LDAP directory.
type LDAPTest struct {
	// Responds is true if at least one server responds to searches.
	Responds bool          `json:"responds"`
	Findings []LDAPFinding `json:"findings"`
}

// LDAPFinding is one line of "sojourn ldap test".
type LDAPFinding struct {
	// Verdict is ok, warning or fault.
	Verdict string `json:"verdict"`
	Check   string `json:"check"`
	Text    string `json:"text"`
	Remedy  string `json:"remedy,omitempty"`
}
