package changelog

// MaxDrafts is the number of drafts that a realm can have.
const MaxDrafts = 200

// JourneyIndex lists the journeys and scripts of a realm.
type JourneyIndex struct {
	// Journeys has the stored journeys by name, followed by the derived ones.
	Journeys []JourneySummary `json:"result"`
	Scripts  []ScriptSummary  `json:"scripts"`
	// Applications has the OAuth clients whose users sign in with a journey, by the journey's name.
	Applications map[string]JourneyApplications `json:"applications,omitempty"`
}

// JourneyApplications counts the applications that use a journey, and lists the first few by name.
type JourneyApplications struct {
	Count int                  `json:"count"`
	First []JourneyApplication `json:"first"`
}

// JourneyApplication identifies an OAuth client.
type JourneyApplication struct {
	ID   string `json:"_id"`
	Name string `json:"name"`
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
	// Chain is true for the journey of an authentication chain, which is not stored either. It also has a Description.
	Chain bool `json:"chain,omitempty"`
	// Size counts the nodes in the graph, and Errors the validation errors. Scripts are not compiled.
	Size   int `json:"size"`
	Errors int `json:"errors"`
	// Nodes, Scripts and InnerJourneys are the sorted IDs of what the journey refers to, which may not exist.
	// The REST API returns only the nodes that a request asks for.
	Nodes         []string      `json:"nodes,omitempty"`
	Scripts       []string      `json:"scripts,omitempty"`
	InnerJourneys []string      `json:"innerJourneys,omitempty"`
	Webhooks      []WebhookCall `json:"webhooks,omitempty"`
	// UsesProviders is true if a node signs users in at an identity provider.
	UsesProviders bool `json:"usesProviders,omitempty"`
}

// IsDerived reports whether the realm has the journey without storing it.
func (s JourneySummary) IsDerived() bool { return s.Provided || s.Chain }

// WebhookCall names a webhook that a journey calls, which may not exist.
type WebhookCall struct {
	Webhook string       `json:"webhook"`
	Event   WebhookEvent `json:"event"`
}

// WebhookEvent is the occasion on which a journey calls a webhook.
type WebhookEvent string

// The events: the end of a session, and the sending of a one-time code or a push notification.
const (
	WebhookLogout WebhookEvent = "logout"
	WebhookCode   WebhookEvent = "code"
	WebhookPush   WebhookEvent = "push"
)
