package wire

import "time"

// Application is the API's representation of an OAuth client to which a user has granted access.
type Application struct {
	ID   string `json:"_id"`
	Name string `json:"name"`
	// Scopes maps each granted scope to its human-readable description.
	Scopes map[string]string `json:"scopes"`
	// Given is the time at which the user granted access.
	Given time.Time `json:"givenDateTime"`
	// Expires is when the user's grant to the application expires, and is always null. PingAM also
	// reports null for a grant that has no fixed end because its refresh tokens are renewed on use.
	Expires *time.Time `json:"expiryDateTime"`
}

// LinkedProvider is an external identity provider that is linked to a user's account, so that the
// user can sign in with it.
type LinkedProvider struct {
	ID   string `json:"_id"`
	Name string `json:"name"`
}
