package wire

// ProviderCheck is the result of checking an identity provider's discovery document.
type ProviderCheck struct {
	Status string `json:"status"`
	// Message explains why the identity provider is not usable.
	Message string `json:"message,omitempty"`
}

// Values of ProviderCheck.Status.
const (
	ProviderUsable      = "usable"
	ProviderUnreachable = "unreachable" // the server could not read a discovery document
	ProviderInvalid     = "invalid"     // the discovery document contradicts the provider's settings
)
