package nodes

import (
	"encoding/json"
	"slices"
	"strconv"
	"strings"

	"sojourn/actors/account"
	"sojourn/actors/node"
	"sojourn/internal/users/identity"
)

const (
	attributeUserName = "userName"
	attributeStatus   = "accountStatus"
)

// userAttributeValues returns the values of a user attribute by the name that journeys use for it.
// The username and accountStatus are derived from the identity's own fields.
func userAttributeValues(user identity.Identity, attribute string) []string {
	switch {
	case isUsernameAttribute(attribute):
		return []string{user.Name}
	case attribute == attributeStatus && user.Status == identity.Inactive:
		return []string{"inactive"}
	case attribute == attributeStatus:
		return []string{"active"}
	}
	return user.Attributes[attribute]
}

// firstAttributeValue returns the first value of a user attribute, or "" if it has none.
func firstAttributeValue(user identity.Identity, attribute string) string {
	if values := userAttributeValues(user, attribute); len(values) > 0 {
		return values[0]
	}
	return ""
}

// isUsernameAttribute reports whether attribute is one of the names that journeys use for the
// username, such as "userName", "uid" or "_id".
func isUsernameAttribute(attribute string) bool {
	switch attribute {
	case attributeUserName, node.KeyUsername, "uid", node.KeyObjectID:
		return true
	}
	return false
}

// Fields that record which terms and conditions a user accepted. They are stored as nested
// attributes of node.KeyTerms, with PingIDM's names.
const (
	termsVersionField = "termsVersion"
	termsDateField    = "acceptDate"
)

// objectStateKeys returns the login state keys that a node must declare as inputs in order to
// create or update a user from the collected data.
func objectStateKeys() []string {
	return []string{node.KeyAttributes, node.KeyPassword, node.KeyTerms, keyPendingLink}
}

// buildCollectedObject returns the user data that the login has collected, including accepted
// terms, for creating or updating an account. It omits ignoredAttributes. A password is never
// included among the ordinary attributes, whatever the journey names it.
func buildCollectedObject(state *node.State, ignoredAttributes []string) node.Object {
	o := node.Object{Attributes: map[string][]string{}}
	attributes, _ := state.Get(node.KeyAttributes).(map[string]any)
	shared, _ := state.Shared[node.KeyAttributes].(map[string]any)
	password := state.GetString(node.KeyPassword)
	for name, value := range attributes {
		str, _ := value.(string)
		_, inShared := shared[name]
		switch {
		case slices.Contains(ignoredAttributes, name):
		case name == attributeUserName:
			o.Name = str
		case name == attributeStatus:
			o.Status = parseAccountStatus(str)
		case isSecurityAnswersAttribute(name):
			o.Answers = append(o.Answers, parseSecurityAnswers(value)...)
		case isPasswordAttribute(name), !inShared && str != "" && str == password:
			o.Password = identity.Secret(str)
		default:
			flattenAttribute(o.Attributes, name, value, ignoredAttributes)
		}
	}
	if accepted, ok := state.Get(node.KeyTerms).(map[string]any); ok {
		flattenAttribute(o.Attributes, node.KeyTerms, accepted, ignoredAttributes)
	}
	return o
}

// isPasswordAttribute reports whether attribute holds the user's login password.
func isPasswordAttribute(attribute string) bool {
	return strings.EqualFold(attribute, node.KeyPassword) || strings.EqualFold(attribute, "userPassword")
}

// isSecurityAnswersAttribute reports whether attribute holds the answers to security questions.
func isSecurityAnswersAttribute(attribute string) bool {
	return strings.EqualFold(attribute, identity.AttributeQuestions)
}

// isSecretAttribute reports whether an attribute, going by its name, holds passwords, answers to
// security questions or device secrets. Such attributes are never displayed, and never stored as
// entered.
func isSecretAttribute(attribute string) bool {
	return strings.Contains(strings.ToLower(attribute), "password") || account.HoldsCredentials(attribute)
}

// parseAccountStatus converts the value of the accountStatus attribute. Any non-empty value other
// than "active" disables the account.
func parseAccountStatus(value string) identity.Status {
	switch {
	case value == "":
		return ""
	case strings.EqualFold(value, "active"):
		return identity.Active
	}
	return identity.Inactive
}

// flattenAttribute adds a user attribute to dst, storing the fields of a nested object under paths
// such as "preferences/updates". It skips the attributes listed in the parameter ignored, and those
// that a journey must not set: the username, system attributes, secrets, the agent type and the
// role.
func flattenAttribute(dst map[string][]string, name string, value any, ignored []string) {
	if slices.Contains(ignored, name) || isUsernameAttribute(name) || name == "_rev" || identity.IsSystemAttribute(name) ||
		isSecretAttribute(name) || strings.EqualFold(name, identity.AttributeAgent) || strings.EqualFold(name, identity.AttributeRole) {
		return
	}
	if object, ok := value.(map[string]any); ok {
		for part, inner := range object {
			flattenAttribute(dst, name+"/"+part, inner, ignored)
		}
		return
	}
	dst[name] = toStrings(value)
}

// firstString returns the first element of toStrings(value), or "" if there is none.
func firstString(value any) string {
	if values := toStrings(value); len(values) > 0 {
		return values[0]
	}
	return ""
}

// toStrings converts a decoded JSON value to the list of strings in which user attributes are
// stored. Lists are flattened, objects are encoded as JSON, and nil and "" produce no element.
func toStrings(value any) []string {
	switch value := value.(type) {
	case nil:
		return nil
	case string:
		if value == "" {
			return nil
		}
		return []string{value}
	case bool:
		return []string{strconv.FormatBool(value)}
	case float64:
		return []string{strconv.FormatFloat(value, 'f', -1, 64)}
	case []any:
		var values []string
		for _, item := range value {
			values = append(values, toStrings(item)...)
		}
		return values
	}
	encoded, err := json.Marshal(value)
	if err != nil {
		return nil
	}
	return []string{string(encoded)}
}
