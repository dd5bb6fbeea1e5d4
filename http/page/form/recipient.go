package form

import (
	"slices"
	"strings"

	"sojourn/actors/callback"
)

// isPlainText reports whether the user sees what they type into a callback of type typ.
func isPlainText(typ callback.Type) bool {
	return typ == callback.Name || typ == callback.CreateUsername || typ == callback.TextInput || typ == callback.StringAttribute
}

// Recipient returns the email address that the user typed into the form, or else the username that
// they entered, or "".
func (a Answers) Recipient() string {
	for _, c := range a.step.Callbacks {
		if !isPlainText(c.Type) || len(c.Input) == 0 {
			continue
		}
		if text, _ := c.Input[0].Value.(string); strings.Contains(text, "@") {
			return strings.TrimSpace(text)
		}
	}
	return a.Username()
}

// IsRepeatable reports whether a page may hold the answers in clear text, to submit them to a new
// login. They must contain no password or single-use value, and must not continue an earlier page
// that named the user.
func (a Answers) IsRepeatable() bool {
	others := []callback.Type{callback.BooleanAttribute, callback.NumberAttribute, callback.Choice, callback.Confirmation, callback.Terms}
	return a.HasStep() && a.previousUsername == "" && !slices.ContainsFunc(a.step.Callbacks, func(c callback.Callback) bool {
		return !isPlainText(c.Type) && !isOutputOnly(c.Type) && !slices.Contains(others, c.Type)
	})
}
