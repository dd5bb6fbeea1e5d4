package wire

import "time"

// LogoutStatus describes the delivery of back-channel logout tokens to one OAuth client.
type LogoutStatus struct {
	Client string `json:"_id"`
	URI    string `json:"uri"`
	// Problem explains why the responding member refuses to call URI. It is empty if the URI is
	// allowed, as far as that is known without a DNS lookup.
	Problem string `json:"problem,omitempty"`
	// Pending is the number of notifications that wait for their first attempt or for a retry.
	Pending int `json:"pending"`
	// Failures lists the latest notifications whose last attempt has failed, newest first.
	Failures []LogoutFailure `json:"failures"`
}

// LogoutFailure is a back-channel logout notification whose last attempt has failed.
type LogoutFailure struct {
	User string `json:"user"`
	// EndedAt is when the user's session ended.
	EndedAt  time.Time `json:"endedAt"`
	Attempts int       `json:"attempts"`
	// NextAttempt is zero if the notification has been abandoned.
	NextAttempt time.Time `json:"nextAttempt,omitzero"`
	Error       string    `json:"error"`
}
