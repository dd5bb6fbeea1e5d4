package wire

import (
	"slices"

	"sojourn/internal/realm"
)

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
	// Rules restrict parts of the application, and PolicySet must allow each request. With either, ambiguous paths are
	// refused unless AllowAmbiguousPaths is set.
	Rules               []realm.PathRule `json:"rules,omitempty"`
	PolicySet           string           `json:"policySet,omitempty"`
	AllowAmbiguousPaths bool             `json:"allowAmbiguousPaths,omitempty"`
}

// SetRule adds a rule, in place of the one for the same paths and methods.
func (a *ForwardAuthApp) SetRule(rule realm.PathRule) {
	if i := slices.IndexFunc(a.Rules, rule.HasSameScope); i >= 0 {
		a.Rules[i] = rule
	} else {
		a.Rules = append(a.Rules, rule)
	}
}

// RemoveRule removes the rule for the same paths and methods as the given one, and reports whether there was one.
func (a *ForwardAuthApp) RemoveRule(rule realm.PathRule) bool {
	count := len(a.Rules)
	a.Rules = slices.DeleteFunc(a.Rules, rule.HasSameScope)
	return len(a.Rules) < count
}
