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

// Bounds of the default policies, in characters. The user name's are those of
// a stock managed user.
const (
	minPassword = 8
	maxPassword = 1024
	maxUsername = 255
	// maxAddress and maxText are what the store takes of any attribute.
	maxAddress = 255
	maxText    = 4000
)

// policy is one rule for a collected value, by the names that clients know
// (am-contract section 3.2).
type policy struct {
	id, requirement string
	params          map[string]any
	// holds judges a value; nil for a rule that only the store can judge.
	holds func(string) bool
}

// policySet has the rules for one attribute.
type policySet struct {
	rules []policy
	// Description is what clients are told of them.
	Description map[string]any
}

// usernamePolicies are those for the name of a new user.
func usernamePolicies(attribute string) policySet {
	return newPolicies(attribute, mustBe(), newName(), excludes("/"), atMost(maxUsername))
}

// passwordPolicies are those for a new password of a user, who may have no name yet.
func passwordPolicies(attribute, username string, rules realm.PasswordPolicy) policySet {
	all := []policy{mustBe(), atLeast(max(minPassword, rules.MinLength)), atMost(maxPassword)}
	if rules.RejectCommon {
		all = append(all, uncommon(username))
	}
	return newPolicies(attribute, all...)
}

// policies are those for the attribute. Required says that there must be a value; without
// validate they are no more than what keeps the store from refusing it, and nothing that
// clients are told of.
func (a schemaAttribute) policies(required, validate bool) policySet {
	var rules []policy
	if required {
		rules = append(rules, mustBe())
	}
	switch {
	case a.Flag:
	case a.Name != "mail":
		rules = append(rules, atMost(maxText))
	case validate:
		rules = append(rules, isAddress(), atMost(maxAddress))
	default:
		rules = append(rules, atMost(maxAddress))
	}
	p := newPolicies(a.Name, rules...)
	if !validate {
		p.Description = map[string]any{}
	}
	return p
}

func newPolicies(attribute string, rules ...policy) policySet {
	names := make([]string, len(rules))
	listed := make([]any, len(rules))
	for i, p := range rules {
		names[i] = p.requirement
		entry := map[string]any{"policyId": p.id, "policyRequirements": []string{p.requirement}}
		if p.params != nil {
			entry["params"] = p.params
		}
		listed[i] = entry
	}
	return policySet{rules, map[string]any{
		"name":                attribute,
		"policyRequirements":  names,
		"fallbackPolicies":    nil,
		"policies":            listed,
		"conditionalPolicies": nil,
	}}
}

// Failed lists what value breaks, as entries of failedPolicies. An empty value
// only breaks the rule that there be one.
func (p policySet) Failed(value string) []string {
	var failures []string
	for _, rule := range p.rules {
		if rule.holds == nil || rule.holds(value) {
			continue
		}
		failures = append(failures, rule.failure())
		if value == "" {
			break
		}
	}
	return failures
}

// failure is the policy as an entry of failedPolicies: a text that is JSON.
func (p policy) failure() string {
	entry := map[string]any{"policyRequirement": p.requirement}
	if p.params != nil {
		entry["params"] = p.params
	}
	text, err := json.Marshal(entry)
	if err != nil {
		panic(fmt.Sprintf("policy %s cannot be written: %v", p.id, err))
	}
	return string(text)
}

func mustBe() policy {
	return policy{id: "required", requirement: "REQUIRED", holds: func(s string) bool { return s != "" }}
}

// nameTaken is the entry of failedPolicies for a user name that somebody has.
func nameTaken() string { return newName().failure() }

// newName is the rule that nobody has the user name yet.
func newName() policy { return policy{id: "valid-username", requirement: "VALID_USERNAME"} }

// isAddress takes an empty text too: whether there must be one is another rule.
func isAddress() policy {
	return policy{
		id:          "valid-email-address-format",
		requirement: "VALID_EMAIL_ADDRESS_FORMAT",
		holds: func(s string) bool {
			_, err := mail.NormalizeAddress(s)
			return s == "" || err == nil
		},
	}
}

func uncommon(username string) policy {
	return policy{
		id:          "common-password",
		requirement: "COMMON_PASSWORD",
		holds:       func(s string) bool { return !identity.IsCommonPassword(identity.Secret(s), username) },
	}
}

func excludes(characters string) policy {
	return policy{
		id:          "cannot-contain-characters",
		requirement: "CANNOT_CONTAIN_CHARACTERS",
		params:      map[string]any{"forbiddenChars": strings.Split(characters, "")},
		holds:       func(s string) bool { return !strings.ContainsAny(s, characters) },
	}
}

func atLeast(n int) policy {
	return policy{
		id:          "minimum-length",
		requirement: "MIN_LENGTH",
		params:      map[string]any{"minLength": n},
		holds:       func(s string) bool { return utf8.RuneCountInString(s) >= n },
	}
}

func atMost(n int) policy {
	return policy{
		id:          "maximum-length",
		requirement: "MAX_LENGTH",
		params:      map[string]any{"maxLength": n},
		holds:       func(s string) bool { return utf8.RuneCountInString(s) <= n },
	}
}
