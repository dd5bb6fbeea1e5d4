package nodes

import (
	"encoding/json"
	"fmt"
	"strings"
	"unicode/utf8"

	"sojourn/internal/mail"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// Length limits of the default validation policies, in characters. The username limit is that of
// PingIDM's default managed user.
const (
	minPasswordLength = 8
	maxPasswordLength = 1024
	maxUsernameLength = 255
	// maxEmailLength and maxAttributeLength limit the length of an email address and of other
	// profile values that a user enters, so that the user store accepts them.
	maxEmailLength     = 255
	maxAttributeLength = 4000
)

// policy is a validation rule for a collected value. Its id and requirement are the names that
// PingAM's clients expect, such as "minimum-length" and "MIN_LENGTH".
type policy struct {
	id, requirement string
	params          map[string]any
	// isSatisfiedBy reports whether a value meets the policy. It is nil for a policy that needs a
	// user store lookup, such as uniqueness.
	isSatisfiedBy func(string) bool
}

// policySet holds the validation policies for one attribute.
type policySet struct {
	rules []policy
	// Description lists the validation policies in the JSON form that is sent to clients.
	Description map[string]any
}

// usernamePolicies returns the validation policies for a new username.
func usernamePolicies(attribute string) policySet {
	return newPolicySet(attribute, requiredPolicy(), uniqueUsernamePolicy(), forbiddenCharsPolicy("/"), maxLengthPolicy(maxUsernameLength))
}

// passwordPolicies returns the validation policies for a new password. username may be empty if the
// user has not chosen one yet.
func passwordPolicies(attribute, username string, rules realm.PasswordPolicy) policySet {
	policies := []policy{requiredPolicy(), minLengthPolicy(max(minPasswordLength, rules.MinLength)), maxLengthPolicy(maxPasswordLength)}
	if rules.RejectCommon {
		policies = append(policies, uncommonPasswordPolicy(username))
	}
	return newPolicySet(attribute, policies...)
}

// validationPolicies returns the rules that an entered value of this user attribute must meet. The
// user store's length limits always apply, and the flag required forbids an empty value. The flag
// validate adds the format check for email addresses, and has the rules described to the client.
func (a schemaAttribute) validationPolicies(required, validate bool) policySet {
	var rules []policy
	if required {
		rules = append(rules, requiredPolicy())
	}
	switch {
	case a.IsBool:
	case a.Name != "mail":
		rules = append(rules, maxLengthPolicy(maxAttributeLength))
	case validate:
		rules = append(rules, emailFormatPolicy(), maxLengthPolicy(maxEmailLength))
	default:
		rules = append(rules, maxLengthPolicy(maxEmailLength))
	}
	p := newPolicySet(a.Name, rules...)
	if !validate {
		p.Description = map[string]any{}
	}
	return p
}

// newPolicySet returns a policySet with the given rules and their description in PingAM's JSON
// format.
func newPolicySet(attribute string, rules ...policy) policySet {
	names := make([]string, len(rules))
	descriptions := make([]any, len(rules))
	for i, p := range rules {
		names[i] = p.requirement
		entry := map[string]any{"policyId": p.id, "policyRequirements": []string{p.requirement}}
		if p.params != nil {
			entry["params"] = p.params
		}
		descriptions[i] = entry
	}
	return policySet{rules, map[string]any{
		"name":                attribute,
		"policyRequirements":  names,
		"fallbackPolicies":    nil,
		"policies":            descriptions,
		"conditionalPolicies": nil,
	}}
}

// Violations returns the policies that value violates, as entries for a callback's failedPolicies
// list. For an empty value, it reports only the first violation, normally that a value is required.
func (p policySet) Violations(value string) []string {
	var violations []string
	for _, rule := range p.rules {
		if rule.isSatisfiedBy == nil || rule.isSatisfiedBy(value) {
			continue
		}
		violations = append(violations, rule.violationJSON())
		if value == "" {
			break
		}
	}
	return violations
}

// violationJSON returns the JSON string that reports a violation of p in a callback's
// failedPolicies list.
func (p policy) violationJSON() string {
	entry := map[string]any{"policyRequirement": p.requirement}
	if p.params != nil {
		entry["params"] = p.params
	}
	encoded, err := json.Marshal(entry)
	if err != nil {
		panic(fmt.Sprintf("policy %s cannot be written: %v", p.id, err))
	}
	return string(encoded)
}

func requiredPolicy() policy {
	return policy{id: "required", requirement: "REQUIRED", isSatisfiedBy: func(s string) bool { return s != "" }}
}

// usernameTakenViolation returns the entry for a callback's failedPolicies list that reports a
// username as already in use.
func usernameTakenViolation() string { return uniqueUsernamePolicy().violationJSON() }

// uniqueUsernamePolicy returns the policy that a username must not be in use. The policy has no
// check function, because the node must query the user store.
func uniqueUsernamePolicy() policy {
	return policy{id: "valid-username", requirement: "VALID_USERNAME"}
}

// emailFormatPolicy returns the policy that a value must be a valid email address. An empty value
// passes, because requiredPolicy covers that case.
func emailFormatPolicy() policy {
	return policy{
		id:          "valid-email-address-format",
		requirement: "VALID_EMAIL_ADDRESS_FORMAT",
		isSatisfiedBy: func(s string) bool {
			_, err := mail.NormalizeAddress(s)
			return s == "" || err == nil
		},
	}
}

// uncommonPasswordPolicy returns the policy that rejects passwords that are easy to guess for the
// given username, such as well-known passwords.
func uncommonPasswordPolicy(username string) policy {
	return policy{
		id:            "common-password",
		requirement:   "COMMON_PASSWORD",
		isSatisfiedBy: func(s string) bool { return !identity.IsCommonPassword(identity.Secret(s), username) },
	}
}

func forbiddenCharsPolicy(characters string) policy {
	return policy{
		id:            "cannot-contain-characters",
		requirement:   "CANNOT_CONTAIN_CHARACTERS",
		params:        map[string]any{"forbiddenChars": strings.Split(characters, "")},
		isSatisfiedBy: func(s string) bool { return !strings.ContainsAny(s, characters) },
	}
}

func minLengthPolicy(n int) policy {
	return policy{
		id:            "minimum-length",
		requirement:   "MIN_LENGTH",
		params:        map[string]any{"minLength": n},
		isSatisfiedBy: func(s string) bool { return utf8.RuneCountInString(s) >= n },
	}
}

func maxLengthPolicy(n int) policy {
	return policy{
		id:            "maximum-length",
		requirement:   "MAX_LENGTH",
		params:        map[string]any{"maxLength": n},
		isSatisfiedBy: func(s string) bool { return utf8.RuneCountInString(s) <= n },
	}
}
