package changelog

// JourneyIndex lists the journeys and scripts of a realm.
type JourneyIndex struct {
	// Journeys has the stored journeys by name, followed by the provided ones.
	Journeys []JourneySummary `json:"result"`
	Scripts  []ScriptSummary  `json:"scripts"`
}

// ScriptSummary describes a script without its source code.
type ScriptSummary struct {
	ID      string `json:"_id"`
	Name    string `json:"name"`
	Library bool   `json:"library,omitempty"`
}

// JourneySummary describes a journey without its graph and the configuration of its nodes.
type JourneySummary struct {
	Name        string `json:"_id"`
	Description string `json:"description,omitempty"`
	Enabled     bool   `json:"enabled"`
	InnerOnly   bool   `json:"innerTreeOnly,omitempty"`
	// Provided is true for a built-in journey that is not stored, because a sign-in method provides it. It has only
	// Name and Enabled.
	Provided bool `json:"provided,omitempty"`
	// Size counts the nodes in the graph, and Errors the validation errors. Scripts are not compiled.
	Size   int `json:"size"`
	Errors int `json:"errors"`
	// Nodes, Scripts and InnerJourneys are the sorted IDs of what the journey refers to, which may not exist.
	Nodes         []string `json:"nodes,omitempty"`
	Scripts       []string `json:"scripts,omitempty"`
	InnerJourneys []string `json:"innerJourneys,omitempty"`
}
