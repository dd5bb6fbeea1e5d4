package wire

import (
	"slices"

	"sojourn/internal/realm"
	"sojourn/internal/urlmatch"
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
	Rules               []PathRule `json:"rules,omitempty"`
	PolicySet           string     `json:"policySet,omitempty"`
	AllowAmbiguousPaths bool       `json:"allowAmbiguousPaths,omitempty"`
}

// PathRule restricts a path of a forward auth application, and everything below it.
type PathRule struct {
	Path string `json:"path"`
	// Methods is empty if the rule applies to all.
	Methods       []string `json:"methods,omitempty"`
	AllowedGroups []string `json:"allowedGroups,omitempty"`
	RequireMFA    bool     `json:"requireMfa,omitempty"`
	// Deny refuses everybody.
	Deny bool `json:"deny,omitempty"`
}

// String names the rule by what it covers, as in "POST, PUT /api/*".
func (r PathRule) String() string { return realm.PathRule{Path: r.Path, Methods: r.Methods}.String() }

// HasSameScope reports whether two rules cover the same paths and methods.
func (r PathRule) HasSameScope(other PathRule) bool {
	own, _ := urlmatch.ParseSubtree(r.Path) // an invalid path covers nothing
	others, _ := urlmatch.ParseSubtree(other.Path)
	return slices.Equal(own, others) && slices.Equal(slices.Sorted(slices.Values(r.Methods)), slices.Sorted(slices.Values(other.Methods)))
}

// SetRule adds a rule, in place of the one for the same paths and methods.
func (a *ForwardAuthApp) SetRule(rule PathRule) {
	if i := slices.IndexFunc(a.Rules, rule.HasSameScope); i >= 0 {
		a.Rules[i] = rule
	} else {
		a.Rules = append(a.Rules, rule)
	}
}

// RemoveRule removes the rule for the same paths and methods as the given one, and reports whether there was one.
func (a *ForwardAuthApp) RemoveRule(rule PathRule) bool {
	count := len(a.Rules)
	a.Rules = slices.DeleteFunc(a.Rules, rule.HasSameScope)
	return len(a.Rules) < count
}
