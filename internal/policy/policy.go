package policy

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"time"

	"sojourn/internal/realm"
	"sojourn/internal/urlmatch"
)

// Policy is a decoded policy document. It is not modified after Decode.
type Policy struct {
	Name       string          `json:"-"`
	Active     bool            `json:"active"`
	Set        string          `json:"applicationName"`
	Type       string          `json:"resourceTypeUuid"`
	Resources  []string        `json:"resources"`
	Actions    map[string]bool `json:"actionValues"`
	Attributes []attribute     `json:"resourceAttributes"`

	patterns           []urlmatch.Pattern
	subject, condition test
	// isBroken is true if the document is invalid. The policy then refuses every action on its resources.
	isBroken bool
	traits
}

// traits is what Decode learns about a subject and a condition as a whole.
type traits struct {
	needsAccount bool
	needsIP      bool
	hasAdvice    bool
	otherRealms  []string // the users and groups of other realms than the policy's
}

type attribute struct {
	Type   string   `json:"type"`
	Name   string   `json:"propertyName"`
	Values []string `json:"propertyValues"`
}

const (
	staticAttribute = "Static"
	userAttribute   = "User"
)

// LoadLocation finds a time zone by name, as time.LoadLocation does.
type LoadLocation func(name string) (*time.Location, error)

// Decode decodes and validates a policy. Its error is a *realm.SettingError, and comes with a policy that refuses all
// access to its resources or, if those are invalid, to everything.
func Decode(d realm.Document, loadLocation LoadLocation) (*Policy, error) {
	p := &Policy{Name: d.ID}
	err := p.decode(d, loadLocation)
	p.isBroken = err != nil
	return p, err
}

func (p *Policy) decode(d realm.Document, loadLocation LoadLocation) (err error) {
	if err := unmarshal(d.Body, p); err != nil {
		p.Active = true // it may be that field which is invalid
		return err
	}
	if p.patterns, err = parsePatterns("resources", p.Resources); err != nil {
		return err
	}
	for _, a := range p.Attributes {
		if a.Name == "" || a.Type != staticAttribute && a.Type != userAttribute {
			return invalid("resourceAttributes", "each needs a propertyName, and the type Static or User")
		}
		p.needsAccount = p.needsAccount || a.Type == userAttribute
	}
	var parts struct{ Subject, Condition *json.RawMessage }
	if err := unmarshal(d.Body, &parts); err != nil {
		return err
	}
	c := compiler{traits: &p.traits, realm: d.Realm, loadLocation: loadLocation}
	p.subject = constant(no)
	p.condition = constant(yes)
	if parts.Subject != nil {
		if p.subject, err = c.subject(*parts.Subject); err != nil {
			return invalid("subject", "%v", err)
		}
	}
	if parts.Condition != nil {
		if p.condition, err = c.condition(*parts.Condition); err != nil {
			return invalid("condition", "%v", err)
		}
	}
	return nil
}

func (p *Policy) restricts() bool {
	return p.hasAdvice || slices.Contains(slices.Collect(maps.Values(p.Actions)), false)
}

// Favors reports whether users gain anything by being listed in the subject. Under NOT, they are spared its restrictions.
func (p *Policy) Favors(isNegated bool) bool {
	if isNegated {
		return p.restricts()
	}
	return len(p.Attributes) > 0 || slices.Contains(slices.Collect(maps.Values(p.Actions)), true)
}

// Warnings describes where a valid policy probably covers less than its author expects.
func (p *Policy) Warnings() (warnings []string) {
	restricts := p.restricts()
	hasPlainForm := slices.ContainsFunc(p.patterns, func(pattern urlmatch.Pattern) bool { return !pattern.NeedsQuery() })
	if !hasPlainForm {
		warnings = append(warnings, fmt.Sprintf(`%.200q matches only URLs with a query: add the same pattern without "?*"`, p.Resources[0]))
	}
	for i, pattern := range p.patterns {
		coversQuery := func(other urlmatch.Pattern) bool { return other.Covers(pattern.WithAnyQuery()) }
		if restricts && pattern.ExcludesQuery() && !slices.ContainsFunc(p.patterns, coversQuery) {
			const text = "it does not restrict %.200q with a query, which another policy may allow: add the resource %.200q"
			warnings = append(warnings, fmt.Sprintf(text, p.Resources[i], p.Resources[i]+"?*"))
			break
		}
	}
	if len(p.otherRealms) > 0 {
		warnings = append(warnings, fmt.Sprintf("its subject %.200q belongs to another realm, and matches nobody", p.otherRealms[0]))
	}
	return warnings
}
