package session

import "time"

// Revocation is an entry in the revocation list, which invalidates one client-side session. It has
// no effect on server-side sessions.
type Revocation struct {
	ID ID
	// Until is the expiry time of the revoked session. After that time the revocation is
	// unnecessary, and the store deletes it within minutes.
	Until time.Time
}
