package wire

// MaxAccessChecks limits the applications in an AccessList.
const MaxAccessChecks = 10

// AccessList says which applications one user can open. More is true if further ones match the search.
type AccessList struct {
	Applications []Access `json:"applications"`
	More         bool     `json:"more"`
	// LacksMethod is true if the realm has disabled every method with which the user could sign in.
	LacksMethod bool `json:"lacksMethod,omitempty"`
}

// Access is the access decision for one OAuth client.
type Access struct {
	ID      string `json:"_id"`
	Name    string `json:"name"`
	Allowed bool   `json:"allowed"`
	// Reason says why access is refused, or what the login must include.
	Reason string `json:"reason,omitempty"`
}
