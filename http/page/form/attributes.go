package form

import (
	"encoding/json"
	"slices"

	"sojourn/actors/callback"
)

// addAttribute adds the input field for a callback that asks for a profile attribute or a new
// username, with the callback's validation policies.
func (b *builder) addAttribute(f Field, c callback.Callback) {
	f.Widget = AsText
	f.Required, _ = c.Out("required").(bool)
	f.Value = b.previousString(c)
	if f.Value == "" {
		f.Value = outputString(c, "value")
	}
	if f.Value == "" {
		f.Value = defaultInput(c)
	}
	switch c.Type {
	case callback.NumberAttribute:
		f.InputMode = "decimal"
	case callback.BooleanAttribute:
		f.Widget, f.Required = AsCheckbox, false
		f.Checked, _ = c.Out("value").(bool)
		if previous, ok := b.previous.previousValue(c.Type, b.typeCounts[c.Type]); ok {
			f.Checked, _ = previous.(bool)
		}
		f.Value = "true"
	case callback.CreateUsername:
		f.Autocomplete, f.Verbatim, b.HasUsername = "username", true, true
	default:
		f.Autocomplete = autocompleteFor(outputString(c, "name"), c)
		f.Verbatim = slices.Contains([]string{"username", "email", "url"}, f.Autocomplete)
	}
	b.addField(b.withPolicies(f, c))
}

// addNewPassword adds the input field for a callback that asks the user to choose a password, and a
// confirmation field if the page is configured to have one.
func (b *builder) addNewPassword(f Field, c callback.Callback) {
	f.Widget, f.Autocomplete = AsPassword, autocompleteNewPassword
	if echo, _ := c.Out("echoOn").(bool); echo {
		f.Widget = AsText
	}
	b.PasswordOwner = outputString(c, callback.OutputUsername)
	f = b.withPolicies(f, c)
	b.addField(f)
	b.addPasswordConfirmation(f, callback.CreatePassword)
}

// autocompleteFor returns the HTML autocomplete token for a profile attribute, or "" if there is
// none. A token that the callback specifies takes precedence.
func autocompleteFor(attribute string, c callback.Callback) string {
	if values := stringList(c.Out("autocompleteValues")); len(values) > 0 {
		return values[0]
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

// validationPolicy is the JSON form of a validation policy in a callback's "policies" or
// "failedPolicies" output.
type validationPolicy struct {
	Requirement  string         `json:"policyRequirement"`
	Requirements []string       `json:"policyRequirements"`
	Params       map[string]any `json:"params"`
}

// withPolicies returns f with the callback's validation policies applied, as HTML attributes where
// possible and otherwise as help text. Failed policies become the field's error messages.
func (b *builder) withPolicies(f Field, c callback.Callback) Field {
	for _, policy := range parsePolicies(c) {
		for _, name := range policy.Requirements {
			b.applyRequirement(&f, name, policy.Params)
		}
	}
	for _, failed := range stringList(c.Out("failedPolicies")) {
		var policy validationPolicy
		if json.Unmarshal([]byte(failed), &policy) != nil || policy.Requirement == "" {
			continue
		}
		if msg := b.lang.DescribeRule(policy.Requirement, policy.Params); !slices.Contains(f.Errors, msg) {
			f.Errors = append(f.Errors, msg)
		}
	}
	f.LiveValidation = (f.LiveValidation || len(f.Rules) > 0) && f.Widget != AsCheckbox
	f.Rules = slices.DeleteFunc(f.Rules, func(rule string) bool { return slices.Contains(f.Errors, rule) }) // a violated rule is shown once, as an error
	return f
}

// parsePolicies returns the validation policies of a callback. A requirement that appears only in
// the policyRequirements list is returned without parameters.
func parsePolicies(c callback.Callback) []validationPolicy {
	policies, _ := c.Out("policies").(map[string]any)
	raw, err := json.Marshal(policies["policies"])
	if err != nil {
		return nil
	}
	var result []validationPolicy
	if json.Unmarshal(raw, &result) != nil {
		result = nil
	}
	for _, name := range stringList(policies["policyRequirements"]) {
		if !slices.ContainsFunc(result, func(policy validationPolicy) bool { return slices.Contains(policy.Requirements, name) }) {
			result = append(result, validationPolicy{Requirements: []string{name}})
		}
	}
	return result
}

// applyRequirement maps one policy requirement, such as "MIN_LENGTH", to the HTML attributes and
// help text of f.
func (b *builder) applyRequirement(f *Field, requirement string, params map[string]any) {
	length := func(param string) int {
		n, _ := params[param].(float64)
		return int(n)
	}
	switch requirement {
	case "REQUIRED":
		f.Required = f.Widget != AsCheckbox
		return
	case "MIN_LENGTH":
		f.Min = length("minLength")
	case "MAX_LENGTH":
		f.Max = length("maxLength")
		return // no help text, because users rarely reach the maximum length
	case "VALID_EMAIL_ADDRESS_FORMAT":
		f.Type, f.Autocomplete, f.Verbatim = "email", "email", true
		return
	case "VALID_PHONE_FORMAT":
		f.Type = "tel"
	case "VALID_DATE":
		f.Type = "date"
		return
	case "VALID_INT", "IS_NUMBER", "VALID_NUMBER":
		f.InputMode = "decimal"
	case "CANNOT_CONTAIN_CHARACTERS":
		if f.Widget != AsPassword {
			f.LiveValidation = true
			return // no help text, because users rarely pick a name with forbidden characters
		}
	case "VALID_TYPE", "VALID_USERNAME", "UNIQUE", "MATCH_REGEXP", "VALID_ARRAY_ITEMS":
		return // these requirements are shown only when they are violated
	}
	if _, known := b.lang.Rules[requirement]; known {
		f.Rules = append(f.Rules, b.lang.DescribeRule(requirement, params))
	}
}
