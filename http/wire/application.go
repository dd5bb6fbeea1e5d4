package wire

import "time"

// Application is what the API tells of an application that a user has let have something.
type Application struct {
	ID   string `json:"_id"`
	Name string `json:"name"`
	// Scopes are what it may have, with what people read of each.
	Scopes map[string]string `json:"scopes"`
	// Given is since when it may.
	Given time.Time `json:"givenDateTime"`
	// Expires is always null, as in AM where refresh tokens are renewed.
	Expires *time.Time `json:"expiryDateTime"`
}

// LinkedProvider is an identity provider at which a user may sign in.
type LinkedProvider struct {
	ID   string `json:"_id"`
	Name string `json:"name"`
}
