package wire

// ForwardAuthApp is an application that a reverse proxy protects with forward auth.
type ForwardAuthApp struct {
	ID string `json:"_id"`
	// Rev is empty for an application that is not stored yet.
	Rev  string `json:"_rev,omitempty"`
	Name string `json:"name,omitempty"`
	URL  string `json:"url"`
	// AllowedGroups is empty if every user of the realm may use the application.
	AllowedGroups []string `json:"allowedGroups,omitempty"`
	RequireMFA    bool     `json:"requireMfa,omitempty"`
}
