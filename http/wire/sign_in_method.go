package wire

// SignInMethod is the state of one of a realm's sign-in methods.
type SignInMethod struct {
	// Name is that of the method's setting in the group "signIn".
	Name string `json:"name"`
	// Enabled is true if the method's switch is on, or else if the realm's stored journeys offer the method.
	Enabled bool `json:"enabled"`
	// Obstacle says why users cannot use the method although it is enabled.
	Obstacle string `json:"obstacle,omitempty"`
}
