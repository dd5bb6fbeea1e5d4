package realm

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"sojourn/internal/urlmatch"
)

// PathRule restricts a part of a forward auth application, in addition to the application's own requirements.
type PathRule struct {
	// Path covers itself and everything below it: see urlmatch.ParseSubtree.
	Path string `json:"path"`
	// Methods is empty if the rule applies to all.
	Methods       []string      `json:"methods,omitempty"`
	AllowedGroups AllowedGroups `json:"allowedGroups,omitempty"`
	RequireMFA    bool          `json:"requireMfa,omitempty"`
	// Deny refuses everybody.
	Deny bool `json:"deny,omitempty"`
}

// RuleMethods returns the HTTP methods that a PathRule can name.
func RuleMethods() []string {
	return []string{"GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS"}
}

// String names the rule by what it covers, as in "POST, PUT /api/*".
func (r PathRule) String() string {
	return strings.TrimPrefix(strings.Join(r.Methods, ", ")+" "+r.Path, " ")
}

// Refusal explains to administrators why the rule has refused a user.
func (r PathRule) Refusal() string {
	if r.Deny {
		return "the rule for " + r.String() + " refuses everybody"
	}
	return "under the rule for " + r.String() + ", " + r.AllowedGroups.Refusal()
}

// covers reports whether the rule applies to a method. GET includes HEAD, and every rule covers the methods that none
// can name, because many applications treat them like one that they know.
func (r PathRule) covers(method string) bool {
	return len(r.Methods) == 0 || slices.Contains(r.Methods, method) || method == "HEAD" && slices.Contains(r.Methods, "GET") || !slices.Contains(RuleMethods(), method)
}

// compile validates the rule, and returns its patterns. field names the invalid field.
func (r PathRule) compile() (patterns []urlmatch.Pattern, field string, err error) {
	for _, method := range r.Methods {
		if !slices.Contains(RuleMethods(), method) {
			return nil, "methods", fmt.Errorf("%.20q is none of %s", method, strings.Join(RuleMethods(), ", "))
		}
	}
	switch hasRequirement := len(r.AllowedGroups) > 0 || r.RequireMFA; {
	case r.AllowedGroups.hasInvalidName():
		return nil, "allowedGroups", errors.New(invalidGroupName)
	case r.Deny && hasRequirement:
		return nil, "deny", errors.New("a rule that refuses everybody cannot also have groups or require MFA")
	case !r.Deny && !hasRequirement:
		return nil, "allowedGroups", errors.New("a rule can only restrict access, so it must have groups, require MFA or refuse everybody")
	}
	patterns, err = urlmatch.ParseSubtree(r.Path)
	return patterns, "path", err
}

// RulesFor returns the application's rules that apply to a visit. All of them must hold.
func (a ForwardAuthApp) RulesFor(visit urlmatch.Visit) (rules []*PathRule) {
	positions := make([]int, 0, 8)
	for _, resource := range visit.Resources {
		positions = a.paths.Find(positions, resource)
	}
	for _, i := range positions {
		if rule := &a.Rules[i]; slices.ContainsFunc(visit.Methods, rule.covers) {
			rules = append(rules, rule)
		}
	}
	return rules
}
