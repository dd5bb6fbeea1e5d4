package node

import (
	"encoding/json"
	"fmt"
	"maps"
	"time"

	"sojourn/actors/tree"
)

// Type describes a node type: AM's name, and how to make a Node of a configuration.
type Type struct {
	// Name is AM's, without a "product-" prefix; Title is what AM's editor
	// shows.
	Name, Title string
	// Help documents the type for the authors of journeys.
	Help Help
	// Pure says that Process depends on configuration, settings, locale and state alone:
	// no effect, no randomness, no headers, no clock. A journey that meets only
	// pure nodes before its first callbacks is kept nowhere until it is
	// answered.
	Pure bool
	// Suspends says that the node may return Suspend: only then does its Context
	// say how the journey can be resumed. Such a node is not Pure.
	Suspends bool
	// SkipsPage is an outcome by which the node, as the last of a page, leaves that whatever the others ask.
	SkipsPage tree.Outcome
	// Open types have attributes that they do not declare: see Config.Others.
	Open bool
	// Named says that the configuration names the outcomes.
	Named bool
	// Refusals say why a journey goes no further where the node, which judges by itself, is left
	// by one of these outcomes. CountsTries says that it only counts what came before it.
	Refusals    Refusals
	CountsTries bool
	// New reads a node's attributes, says which state the node reads and how it is left, and
	// makes it. It does so before it judges anything, for it is also called with no
	// attributes, to learn what the type has. An error names the attribute.
	New func(*Config) (Node, error)
}

// Config is what a tree says of one node. A type reads each attribute once, by a line that is
// its documentation as well:
//
//	amount: c.Whole("amount", "Amount", node.Default(25), node.AtLeast(1)),
//
// What cannot be read is noted, and the default taken.
type Config struct {
	ID tree.NodeID

	raw      map[string]json.RawMessage
	flags    *bool // what all flags are, whatever raw says
	read     []Property
	faults   []string
	inputs   []string
	outcomes []tree.Outcome
	impure   bool
}

// Reads says which keys of the state the node reads; "*" is all. Transient
// values that no later node reads do not survive a round trip.
func (c *Config) Reads(keys ...string) { c.inputs = append(c.inputs, keys...) }

// Leaves says by which outcomes the node may be left. Without it there is Next alone.
func (c *Config) Leaves(outcomes ...tree.Outcome) {
	c.outcomes = append(append([]tree.Outcome{}, c.outcomes...), outcomes...)
}

// Impure says that this node is not as Pure as others of its type.
func (c *Config) Impure() { c.impure = true }

// Rule says more of an attribute than its name and its title in AM's editor.
type Rule func(*Property)

// Default is the value of an attribute that is not given, as the method that reads it
// returns it.
func Default(value any) Rule { return func(p *Property) { p.Default, p.Shown = value, value } }

// Required attributes must not be empty, and must be given when they have no Default.
func Required(p *Property) { p.Required = true }

// OneOf has the only values of a Text.
func OneOf(options ...string) Rule { return func(p *Property) { p.Options = options } }

// AtLeast is the smallest Whole, which is not zero.
func AtLeast(n int) Rule { return func(p *Property) { p.Min = n } }

// Text reads a text.
func (c *Config) Text(name, title string, rules ...Rule) string {
	return get(c, single, Property{Name: name, Title: title, Type: "string"}, rules)
}

// Flag reads what is true or false.
func (c *Config) Flag(name, title string, rules ...Rule) bool {
	on := get(c, flag, Property{Name: name, Title: title, Type: "boolean", Shown: false}, rules)
	if c.flags != nil {
		return *c.flags
	}
	return on
}

// Whole reads a whole number.
func (c *Config) Whole(name, title string, rules ...Rule) int {
	return get(c, whole, Property{Name: name, Title: title, Type: "integer"}, rules)
}

// Minutes reads a Whole number of minutes as a duration, which ends at a hundred
// years in either direction.
func (c *Config) Minutes(name, title string, rules ...Rule) time.Duration {
	return duration(c.Whole(name, title, rules...), time.Minute)
}

// Hours reads a Whole number of hours as Minutes does.
func (c *Config) Hours(name, title string, rules ...Rule) time.Duration {
	return duration(c.Whole(name, title, rules...), time.Hour)
}

func duration(n int, unit time.Duration) time.Duration {
	most := int(100 * 365 * 24 * time.Hour / unit)
	return time.Duration(min(max(n, -most), most)) * unit
}

// List reads a list of texts.
func (c *Config) List(name, title string, rules ...Rule) []string {
	return get(c, list, Property{Name: name, Title: title, Type: "array", Shown: []string{}}, rules)
}

// Dict reads texts by key, or by locale for Context.Localise.
func (c *Config) Dict(name, title string, rules ...Rule) map[string]string {
	return get(c, dict, Property{Name: name, Title: title, Type: "object", Shown: map[string]string{}}, rules)
}

// Raw reads an attribute as it stands.
func (c *Config) Raw(name, title string, rules ...Rule) json.RawMessage {
	return get(c, asItIs, Property{Name: name, Title: title, Type: "array"}, rules)
}

// Others are the attributes of an Open type that have not been read.
func (c *Config) Others() map[string]json.RawMessage {
	others := maps.Clone(c.raw)
	for _, p := range c.read {
		delete(others, p.Name)
	}
	return others
}

func get[T any](c *Config, parse func(json.RawMessage) (T, error), p Property, rules []Rule) T {
	for _, rule := range rules {
		rule(&p)
	}
	c.read = append(c.read, p)
	value, err := valueOf(&p, c.raw[p.Name], parse)
	if err != nil {
		c.faults = append(c.faults, fmt.Sprintf("%s: %v", p.Name, err))
		return preset[T](&p)
	}
	return value
}
