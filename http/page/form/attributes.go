package form

import (
	"encoding/json"
	"slices"

	"sojourn/actors/callback"
)

// attribute asks for one attribute of a profile, under its policies.
func (b *builder) attribute(f Field, c callback.Callback) {
	f.As = AsText
	f.Required, _ = c.Out("required").(bool)
	f.Value = b.keptText(c)
	if f.Value == "" {
		f.Value = text(c, "value")
	}
	if f.Value == "" {
		f.Value = preset(c)
	}
	switch c.Type {
	case callback.NumberAttribute:
		f.Mode = "decimal"
	case callback.BooleanAttribute:
		f.As, f.Required = AsCheck, false
		f.Checked, _ = c.Out("value").(bool)
		if kept, ok := b.given.kept(c.Type, b.seen[c.Type]); ok {
			f.Checked, _ = kept.(bool)
		}
		f.Value = "true"
	case callback.CreateUsername:
		f.Complete, f.Exact, b.Names = "username", true, true
	default:
		f.Complete = completes(text(c, "name"), c)
		f.Exact = slices.Contains([]string{"username", "email", "url"}, f.Complete)
	}
	b.show(b.judged(f, c))
}

func (b *builder) newPassword(f Field, c callback.Callback) {
	f.As, f.Complete = AsSecret, newPassword
	if echo, _ := c.Out("echoOn").(bool); echo {
		f.As = AsText
	}
	f = b.judged(f, c)
	b.show(f)
	b.repeat(f, callback.CreatePassword)
}

// completes says what browsers and password managers may fill in.
func completes(attribute string, c callback.Callback) string {
	if told := list(c.Out("autocompleteValues")); len(told) > 0 {
		return told[0]
	}
	switch attribute {
	case "givenName":
		return "given-name"
	case "sn":
		return "family-name"
	case "mail":
		return "email"
	case "telephoneNumber":
		return "tel"
	case "postalAddress":
		return "street-address"
	case "postalCode":
		return "postal-code"
	case "city":
		return "address-level2"
	case "country":
		return "country-name"
	}
	return ""
}

// rule is a policy as a step tells of it, and as a failure.
type rule struct {
	Requirement  string         `json:"policyRequirement"`
	Requirements []string       `json:"policyRequirements"`
	Params       map[string]any `json:"params"`
}

// judged adds a callback's policies: attributes where HTML has one, else sentences.
func (b *builder) judged(f Field, c callback.Callback) Field {
	for _, r := range rules(c) {
		for _, name := range r.Requirements {
			b.apply(&f, name, r.Params)
		}
	}
	for _, failed := range list(c.Out("failedPolicies")) {
		var r rule
		if json.Unmarshal([]byte(failed), &r) != nil || r.Requirement == "" {
			continue
		}
		if said := b.lang.DescribeRule(r.Requirement, r.Params); !slices.Contains(f.Faults, said) {
			f.Faults = append(f.Faults, said)
		}
	}
	f.Live = (f.Live || len(f.Rules) > 0) && f.As != AsCheck
	return f
}

// rules are the policies of a callback. What stands only in the list of requirements has
// no parameters.
func rules(c callback.Callback) []rule {
	policies, _ := c.Out("policies").(map[string]any)
	raw, err := json.Marshal(policies["policies"])
	if err != nil {
		return nil
	}
	var all []rule
	if json.Unmarshal(raw, &all) != nil {
		all = nil
	}
	for _, name := range list(policies["policyRequirements"]) {
		if !slices.ContainsFunc(all, func(r rule) bool { return slices.Contains(r.Requirements, name) }) {
			all = append(all, rule{Requirements: []string{name}})
		}
	}
	return all
}

func (b *builder) apply(f *Field, name string, params map[string]any) {
	length := func(param string) int {
		n, _ := params[param].(float64)
		return int(n)
	}
	switch name {
	case "REQUIRED":
		f.Required = f.As != AsCheck
		return
	case "MIN_LENGTH":
		f.Min = length("minLength")
	case "MAX_LENGTH":
		f.Max = length("maxLength")
		return // nobody gets there
	case "VALID_EMAIL_ADDRESS_FORMAT":
		f.Type, f.Complete, f.Exact = "email", "email", true
		return
	case "VALID_PHONE_FORMAT":
		f.Type = "tel"
	case "VALID_DATE":
		f.Type = "date"
		return
	case "VALID_INT", "IS_NUMBER", "VALID_NUMBER":
		f.Mode = "decimal"
	case "CANNOT_CONTAIN_CHARACTERS":
		if f.As != AsSecret {
			f.Live = true
			return // nobody thinks of such a name
		}
	case "VALID_TYPE", "VALID_USERNAME", "UNIQUE", "MATCH_REGEXP", "VALID_ARRAY_ITEMS":
		return // said when it is broken
	}
	if _, known := b.lang.Rules[name]; known {
		f.Rules = append(f.Rules, b.lang.DescribeRule(name, params))
	}
}
