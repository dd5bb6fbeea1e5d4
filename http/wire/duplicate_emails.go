package wire

// DuplicateEmails is the report of the email addresses that several users of a realm share.
type DuplicateEmails struct {
	Result []DuplicateEmail `json:"result"`
	// Truncated is true if the realm has more shared addresses than Result lists.
	Truncated bool `json:"truncated"`
}

// DuplicateEmail is an email address, in normalized form, and the users who share it.
type DuplicateEmail struct {
	Email string          `json:"email"`
	Users []DuplicateUser `json:"users"`
}

// DuplicateUser is one of the users who share an email address.
type DuplicateUser struct {
	Name   string `json:"username"`
	Active bool   `json:"active"`
	// Unverified is true if the user has not verified the address.
	Unverified bool `json:"unverified,omitempty"`
	// NameOnly is true if the address is the user's name, but not one of the user's addresses.
	NameOnly bool `json:"nameOnly,omitempty"`
}
