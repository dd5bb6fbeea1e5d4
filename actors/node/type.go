package node

import (
	"encoding/json"
	"fmt"
	"maps"
	"time"

	"sojourn/actors/node/fact"
	"sojourn/actors/tree"
)

// Type describes a node type: its name in PingAM, and how to build a Node from a configuration.
type Type struct {
	// Name is the type's name in PingAM, without a "product-" prefix. Title is its display name in
	// PingAM's editor.
	Name, Title string
	// Help documents the type for the authors of journeys.
	Help Help
	// Inert is true if the node proves nothing, selects no user and changes nothing that requires
	// proof. Every other type declares what it does with Config.On or Config.Always. The bypass check
	// assumes the worst of a type that does neither.
	Inert bool
	// Pure is true if the node can safely be run again: Process depends only on the configuration,
	// settings, locale and state, and uses no side effects, randomness, headers or clock. If only
	// pure nodes run before the first prompt, the server stores nothing for the login until the
	// client answers.
	Pure bool
	// Suspends is true if nodes of this type may pause the login until the user opens a link, such
	// as one sent by email. Only such nodes can get that link from Context.ResumeURI. The type must
	// not also set Pure, which marks nodes that are safe to run again.
	Suspends bool
	// SkipPageOutcome, if set, is an outcome with which this node leaves a Page node (a form of
	// several nodes) at once, even if the page's other nodes still need input. It applies only if
	// this node is the last on the page.
	SkipPageOutcome tree.Outcome
	// AllowsExtraAttributes is true if the type accepts attributes that it does not declare. See
	// Config.ExtraAttributes.
	AllowsExtraAttributes bool
	// CustomOutcomes is true if the node's configuration defines the names of its outcomes.
	CustomOutcomes bool
	// Refusals maps the node's failure outcomes to the reasons, such as a wrong code, that are
	// reported when a login fails. CountsRetries is true for a node that only limits retries: the
	// reason for a failed login is then taken from an earlier node.
	Refusals      Refusals
	CountsRetries bool
	// New reads the node's attributes, declares its inputs, outcomes and facts, and builds the node. It
	// must do all reading and declaring before it validates anything, because it is also called
	// with an empty configuration to discover the attributes. An error must name the attribute.
	New func(*Config) (Node, error)
}

// Config gives a node's constructor access to its configuration. The constructor reads each
// attribute once, with a call that also declares the attribute for the schema:
//
//	amount: c.Int("amount", "Amount", node.Default(25), node.AtLeast(1)),
//
// If a value is invalid, the call records the error and returns the default.
type Config struct {
	ID tree.NodeID

	raw          map[string]json.RawMessage
	boolOverride *bool // if set, the value of every boolean attribute, regardless of raw
	properties   []Property
	problems     []string
	inputs       []string
	outcomes     []tree.Outcome
	impure       bool
	declarations []fact.Declaration
	recipients   []recipient
}

// Inputs declares the state keys that the node reads; "*" means all keys. The engine drops
// transient values that no later node declares when it sends a response.
func (c *Config) Inputs(keys ...string) { c.inputs = append(c.inputs, keys...) }

// Outcomes declares outcomes that the node can take. If it is never called, the only outcome is
// Next.
func (c *Config) Outcomes(outcomes ...tree.Outcome) {
	c.outcomes = append(append([]tree.Outcome{}, c.outcomes...), outcomes...)
}

// On declares what the node has proved or changed when it takes the outcome.
func (c *Config) On(outcome tree.Outcome, facts ...fact.Fact) {
	c.declarations = append(c.declarations, fact.Declaration{Outcome: outcome, Facts: facts})
}

// Always declares what the node has proved or changed on every outcome. Without facts, it declares
// that the node is inert in this configuration.
func (c *Config) Always(facts ...fact.Fact) { c.On("", facts...) }

// Declarations returns what a node of this type proves and changes. Invalid attributes count as
// their defaults. It returns false if the type declares nothing and is not inert.
func (t *Type) Declarations(raw tree.Config) ([]fact.Declaration, bool) {
	c, _, _ := t.readConfig(raw) // a constructor declares before it validates
	return c.declarations, t.Inert || len(c.declarations) > 0
}

// MarkImpure declares that this node is not pure, although its type is. See Type.Pure.
func (c *Config) MarkImpure() { c.impure = true }

// Rule is an option of a configuration attribute, such as a default value or a constraint.
type Rule func(*Property)

// Default returns a rule that sets the value of an omitted attribute. value must have the Go type
// in which the attribute is read, such as int for Config.Int.
func Default(value any) Rule { return func(p *Property) { p.Default, p.TemplateValue = value, value } }

// Required is the rule that an attribute must not be empty, and must be present unless it has a
// Default.
func Required(p *Property) { p.Required = true }

// OneOf returns a rule that restricts a string attribute to the given values.
func OneOf(options ...string) Rule { return func(p *Property) { p.Options = options } }

// AtLeast returns a rule that sets the minimum of an integer attribute. An n of zero has no effect.
func AtLeast(n int) Rule { return func(p *Property) { p.Min = n } }

// String declares a string attribute and returns its configured value.
func (c *Config) String(name, title string, rules ...Rule) string {
	return readAttribute(c, parseString, Property{Name: name, Title: title, Type: "string"}, rules)
}

// Bool declares a boolean attribute and returns its configured value.
func (c *Config) Bool(name, title string, rules ...Rule) bool {
	value := readAttribute(c, parseBool, Property{Name: name, Title: title, Type: "boolean", TemplateValue: false}, rules)
	if c.boolOverride != nil {
		return *c.boolOverride
	}
	return value
}

// Int declares an integer attribute and returns its configured value.
func (c *Config) Int(name, title string, rules ...Rule) int {
	return readAttribute(c, parseInt, Property{Name: name, Title: title, Type: "integer"}, rules)
}

// Minutes declares an integer attribute in minutes and returns it as a duration, clamped to plus or
// minus 100 years.
func (c *Config) Minutes(name, title string, rules ...Rule) time.Duration {
	return clampedDuration(c.Int(name, title, rules...), time.Minute)
}

// Hours declares an integer attribute in hours and returns it as a duration, clamped to plus or
// minus 100 years.
func (c *Config) Hours(name, title string, rules ...Rule) time.Duration {
	return clampedDuration(c.Int(name, title, rules...), time.Hour)
}

// clampedDuration returns n times unit, clamped to plus or minus 100 years to prevent overflow.
func clampedDuration(n int, unit time.Duration) time.Duration {
	limit := int(100 * 365 * 24 * time.Hour / unit)
	return time.Duration(min(max(n, -limit), limit)) * unit
}

// StringList declares an attribute that is a list of strings and returns its configured value.
func (c *Config) StringList(name, title string, rules ...Rule) []string {
	return readAttribute(c, parseStringList, Property{Name: name, Title: title, Type: "array", TemplateValue: []string{}}, rules)
}

// StringMap declares an attribute that is a map of strings, such as translations by locale, and
// returns its configured value.
func (c *Config) StringMap(name, title string, rules ...Rule) map[string]string {
	return readAttribute(c, parseStringMap, Property{Name: name, Title: title, Type: "object", TemplateValue: map[string]string{}}, rules)
}

// Raw declares an attribute and returns its value as unparsed JSON.
func (c *Config) Raw(name, title string, rules ...Rule) json.RawMessage {
	return readAttribute(c, parseRaw, Property{Name: name, Title: title, Type: "array"}, rules)
}

// ExtraAttributes returns the configured attributes that the constructor has not read. It is meant
// for types that set AllowsExtraAttributes.
func (c *Config) ExtraAttributes() map[string]json.RawMessage {
	extra := maps.Clone(c.raw)
	for _, p := range c.properties {
		delete(extra, p.Name)
	}
	return extra
}

// readAttribute declares the attribute p with the given rules and returns its parsed value. If the
// value is invalid, it records the error in c and returns the default.
func readAttribute[T any](c *Config, parse func(json.RawMessage) (T, error), p Property, rules []Rule) T {
	for _, rule := range rules {
		rule(&p)
	}
	c.properties = append(c.properties, p)
	value, err := parseAttribute(&p, c.raw[p.Name], parse)
	if err != nil {
		c.problems = append(c.problems, fmt.Sprintf("%s: %v", p.Name, err))
		return defaultOf[T](&p)
	}
	return value
}
