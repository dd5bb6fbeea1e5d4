package nodes

import (
	"encoding/json"
	"slices"
	"strconv"
	"strings"

	"sojourn/actors/node"
	"sojourn/internal/users/factor"
	"sojourn/internal/users/identity"
)

const (
	attributeName   = "userName"
	attributeStatus = "accountStatus"
)

// valuesOf returns an identity's attribute under the name that trees use.
func valuesOf(who identity.Identity, attribute string) []string {
	switch {
	case isName(attribute):
		return []string{who.Name}
	case attribute == attributeStatus && who.Status == identity.Inactive:
		return []string{"inactive"}
	case attribute == attributeStatus:
		return []string{"active"}
	}
	return who.Attributes[attribute]
}

// firstOf is the first value of a user's attribute, empty for none.
func firstOf(who identity.Identity, attribute string) string {
	if all := valuesOf(who, attribute); len(all) > 0 {
		return all[0]
	}
	return ""
}

// isName reports whether a managed object's attribute is the identity's own
// name here.
func isName(attribute string) bool {
	switch attribute {
	case attributeName, node.KeyUsername, "uid", node.KeyObjectID:
		return true
	}
	return false
}

// What a user has accepted is stored as attributes below node.KeyTerms, as IDM names them.
const (
	termsVersion = "termsVersion"
	termsDate    = "acceptDate"
)

// objectInputs are the state keys that Collected reads.
func objectInputs() []string {
	return []string{node.KeyAttributes, node.KeyPassword, node.KeyTerms, keyLink}
}

// collectedObject is what a journey has collected for a managed object, and the terms that were
// accepted in it, but for the ignored attributes. A password is never one of its attributes, whatever a tree calls it.
func collectedObject(s *node.State, ignored []string) node.Object {
	o := node.Object{Attributes: map[string][]string{}}
	all, _ := s.Get(node.KeyAttributes).(map[string]any)
	shared, _ := s.Shared[node.KeyAttributes].(map[string]any)
	password := s.GetString(node.KeyPassword)
	for name, value := range all {
		text, _ := value.(string)
		_, open := shared[name]
		switch {
		case slices.Contains(ignored, name):
		case name == attributeName:
			o.Name = text
		case name == attributeStatus:
			o.Status = status(text)
		case isAnswers(name):
			o.Answers = append(o.Answers, secretAnswers(value)...)
		case isPassword(name), !open && text != "" && text == password:
			o.Password = identity.Secret(text)
		default:
			collect(o.Attributes, name, value, ignored)
		}
	}
	if accepted, ok := s.Get(node.KeyTerms).(map[string]any); ok {
		collect(o.Attributes, node.KeyTerms, accepted, ignored)
	}
	return o
}

// isPassword names the attributes that hold the password by which a user logs in.
func isPassword(attribute string) bool {
	return strings.EqualFold(attribute, node.KeyPassword) || strings.EqualFold(attribute, "userPassword")
}

// isAnswers names the attribute that holds answers to security questions.
func isAnswers(attribute string) bool {
	return strings.EqualFold(attribute, identity.AttributeQuestions)
}

// isSecret reports whether an attribute by its name holds passwords, answers to security
// questions or secrets of devices: it is never shown, nor stored as it was collected.
func isSecret(attribute string) bool {
	return strings.Contains(strings.ToLower(attribute), "password") || isAnswers(attribute) || factor.HoldsSharedSecrets(attribute)
}

// status is that of an accountStatus: whatever is not active may not log in.
func status(text string) identity.Status {
	switch {
	case text == "":
		return ""
	case strings.EqualFold(text, "active"):
		return identity.Active
	}
	return identity.Inactive
}

// collect adds an attribute, and those of an object under their paths. Which account it
// is, that it is an agent, what role it has, and any other password, is not for a journey to store.
func collect(into map[string][]string, name string, value any, ignored []string) {
	if slices.Contains(ignored, name) || isName(name) || name == "_rev" || identity.IsSystemAttribute(name) ||
		isSecret(name) || strings.EqualFold(name, identity.AttributeAgent) || strings.EqualFold(name, identity.AttributeRole) {
		return
	}
	if object, ok := value.(map[string]any); ok {
		for part, inner := range object {
			collect(into, name+"/"+part, inner, ignored)
		}
		return
	}
	into[name] = texts(value)
}

// firstText is the first value of an attribute as a text, empty for none.
func firstText(value any) string {
	if all := texts(value); len(all) > 0 {
		return all[0]
	}
	return ""
}

// texts are the values of an attribute as an identity has them. Nothing, and an empty
// text, is no value.
func texts(value any) []string {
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
		var all []string
		for _, one := range value {
			all = append(all, texts(one)...)
		}
		return all
	}
	text, err := json.Marshal(value)
	if err != nil {
		return nil
	}
	return []string{string(text)}
}
