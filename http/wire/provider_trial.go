package wire

import (
	"encoding/base64"
	"strings"
)

// ProviderTrial is a test login at an identity provider that has been started.
type ProviderTrial struct {
	// URL is the authorization request to open in a browser.
	URL string `json:"url"`
}

// ProviderTrialResponse holds the parameters with which an identity provider ended a test login.
type ProviderTrialResponse struct {
	Parameters map[string]string `json:"parameters"`
}

// ProviderTrialResult is what a login would have done with an identity provider's response. It holds
// as much as was known when an error occurred, and never a token.
type ProviderTrialResult struct {
	// Error explains why the login would fail, and is empty if it would not.
	Error string `json:"error,omitempty"`
	// Subject is the user's ID at the identity provider, and Claims is all that it returned.
	Subject string         `json:"subject,omitempty"`
	Claims  map[string]any `json:"claims,omitempty"`
	// Attributes are the user attributes that the claims are mapped to.
	Attributes map[string]any `json:"attributes,omitempty"`
	// Groups are the groups that the user would get. RefusedGroups gives the reason for each group that
	// the identity provider named but cannot grant.
	Groups        []string          `json:"groups,omitempty"`
	RefusedGroups map[string]string `json:"refusedGroups,omitempty"`
	// LinkedUser is the name of the account that is linked to Subject, if any.
	LinkedUser string `json:"linkedUser,omitempty"`
}

// trialStatePrefix distinguishes the OAuth state of a test login from that of a real login, which
// contains no dot.
const trialStatePrefix = "trial."

// TrialStatePrefix returns the start of the OAuth state for a test login, which names the realm and the
// identity provider.
func TrialStatePrefix(realm, provider string) string {
	encode := base64.RawURLEncoding.EncodeToString
	return trialStatePrefix + encode([]byte(realm)) + "." + encode([]byte(provider)) + "."
}

// ParseTrialState returns the realm and identity provider that the OAuth state of a test login names.
// It does not verify the state. ok is false for any other state.
func ParseTrialState(state string) (realm, provider string, ok bool) {
	rest, ok := strings.CutPrefix(state, trialStatePrefix)
	parts := strings.SplitN(rest, ".", 3)
	if !ok || len(parts) < 3 {
		return "", "", false
	}
	rawRealm, realmErr := base64.RawURLEncoding.DecodeString(parts[0])
	rawProvider, providerErr := base64.RawURLEncoding.DecodeString(parts[1])
	return string(rawRealm), string(rawProvider), realmErr == nil && providerErr == nil
}
