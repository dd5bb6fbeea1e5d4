package wire

import "time"

// Registration describes an OAuth client that registered itself (RFC 7591).
type Registration struct {
	ID string `json:"_id"`
	// Name is the name that the client chose. Nobody has verified it.
	Name         string   `json:"name"`
	Public       bool     `json:"public"`
	RedirectURIs []string `json:"redirectUris"`
	// Source is the IP address or IPv6 network that registered the client.
	Source string `json:"source"`
	// FirstUser is the first user for whom the client got tokens, or empty if it is unused.
	FirstUser string    `json:"firstUser,omitempty"`
	Created   time.Time `json:"created"`
	// Expires is when the client is deleted, unless it gets tokens before then.
	Expires time.Time `json:"expires"`
}
