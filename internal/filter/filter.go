// Package filter parses and evaluates the query filters of ForgeRock Common REST (CREST). A filter
// compares attributes with "eq", "co", "sw", "lt", "le", "gt" and "ge", tests for presence with
// "pr", or is "true" or "false". Filters combine with "and", "or", "!" and parentheses. The package
// does no I/O.
package filter

import (
	"cmp"
	"strconv"
	"strings"
)

// Record is an object with attributes that a filter can be evaluated against.
type Record interface {
	// Values returns all values of an attribute. A comparison matches if any one value matches.
	Values(attribute string) []string
	// Has reports whether the record has the attribute, for the presence operator "pr".
	Has(attribute string) bool
}

// Filter is a parsed query filter: an AnyOf, AllOf, Not, Constant, Present or *Comparison.
type Filter interface{ Matches(r Record) bool }

// Filter expressions other than comparisons: "or", "and", "!", "true" or "false", and "pr".
type (
	AnyOf    []Filter
	AllOf    []Filter
	Not      struct{ Filter }
	Constant bool
	Present  string // name of the attribute that must be present
)

// Comparison compares an attribute with a value. Strings compare case-insensitively, as in an LDAP
// directory. If the filter's value is a number, equality and ordering are numeric.
type Comparison struct {
	Attribute, Op string
	Value         string
	Number        float64
	IsNumber      bool
}

// Matches reports whether r matches at least one of the subfilters.
func (f AnyOf) Matches(r Record) bool {
	for _, part := range f {
		if part.Matches(r) {
			return true
		}
	}
	return false
}

// Matches reports whether r matches all subfilters.
func (f AllOf) Matches(r Record) bool {
	for _, part := range f {
		if !part.Matches(r) {
			return false
		}
	}
	return true
}

// Matches reports whether r does not match the negated filter.
func (f Not) Matches(r Record) bool { return !f.Filter.Matches(r) }

// Matches returns the filter's constant value for every record.
func (f Constant) Matches(Record) bool { return bool(f) }

// Matches reports whether r has the attribute.
func (f Present) Matches(r Record) bool { return r.Has(string(f)) }

// Matches reports whether any value of the attribute in r satisfies the comparison.
func (f *Comparison) Matches(r Record) bool {
	want := strings.ToLower(f.Value)
	for _, value := range r.Values(f.Attribute) {
		if f.matchesValue(strings.ToLower(value), want) {
			return true
		}
	}
	return false
}

// matchesValue applies the comparison operator to one attribute value and the filter's value, want.
// Both must be in lowercase.
func (f *Comparison) matchesValue(value, want string) bool {
	switch f.Op {
	case "co":
		return strings.Contains(value, want)
	case "sw":
		return strings.HasPrefix(value, want)
	}
	order := strings.Compare(value, want)
	if f.IsNumber {
		number, err := strconv.ParseFloat(value, 64)
		if err != nil {
			return false
		}
		order = cmp.Compare(number, f.Number)
	}
	switch f.Op {
	case "eq":
		return order == 0
	case "lt":
		return order < 0
	case "le":
		return order <= 0
	case "gt":
		return order > 0
	}
	return order >= 0
}

// Walk calls visit for f and each of its subfilters, depth first. visit may modify a *Comparison.
func Walk(f Filter, visit func(Filter)) {
	visit(f)
	switch f := f.(type) {
	case AnyOf:
		for _, part := range f {
			Walk(part, visit)
		}
	case AllOf:
		for _, part := range f {
			Walk(part, visit)
		}
	case Not:
		Walk(f.Filter, visit)
	}
}

// Attributes returns the names of the attributes that f refers to, possibly with duplicates.
func Attributes(f Filter) (names []string) {
	Walk(f, func(part Filter) {
		switch part := part.(type) {
		case Present:
			names = append(names, string(part))
		case *Comparison:
			names = append(names, part.Attribute)
		}
	})
	return names
}

// IsUsernameField reports whether a field of a filter for users stands for the username.
func IsUsernameField(field string) bool {
	return field == "_id" || field == "username" || field == "uid"
}
