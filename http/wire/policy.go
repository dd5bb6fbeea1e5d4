package wire

// Policy summarizes an authorization policy, without its subject and condition.
type Policy struct {
	Name      string          `json:"name"`
	Set       string          `json:"applicationName"`
	Active    bool            `json:"active"`
	Resources []string        `json:"resources"`
	Actions   map[string]bool `json:"actionValues"`
}
