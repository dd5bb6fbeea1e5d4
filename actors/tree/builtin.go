package tree

import (
	"encoding/json"

	"github.com/google/uuid"

	"sojourn/internal/amjson"
)

// DerivedID returns the ID of a node in a journey that is written in YAML. It depends only on the names
// of the journey and the node, so it is the same in every installation.
func DerivedID(journey string, names ...string) NodeID {
	encoded, err := json.Marshal(append([]string{journey}, names...)) // JSON makes the encoding of the names unambiguous
	if err != nil {
		panic(err) // marshaling strings cannot fail
	}
	return NodeID(uuid.NewSHA1(uuid.NameSpaceURL, append([]byte("sojourn:journey:"), encoded...)).String())
}

// InvitationJourney is the name of the journey in which a user accepts an invitation. The server
// provides it in every realm. The names of stored journeys cannot contain a slash.
const InvitationJourney = "sojourn/Invitation"

// legacyLoginEntry is the entry node of the built-in Login of release 0.2.0, which was written in JSON.
const legacyLoginEntry NodeID = "5050501e-0000-4000-8000-000000000003"

// BuiltIn reports whether the tree is one of Sojourn's built-in journeys, even if it has been
// edited or comes from another release. Such a tree has a built-in name and an entry node ID
// derived from that name, as in all journeys written in YAML. Journeys exported from PingAM have
// random node IDs. A tree whose entry node has been renamed or replaced needs MarkBuiltIn instead.
func (t *Tree) BuiltIn() bool {
	if t.Name == "Login" && t.Entry == legacyLoginEntry {
		return true
	}
	switch t.Name {
	case "AddAuthenticatorApp", "AddPasskey", "AddPhone", "AddProvider", "AuthenticatorApp", "EmailSignIn", "ForgottenUsername", "Login", "MailCode",
		"Passkey", "Provider", "ProviderRegistration", "Push", "Registration", "RememberMe", "ResetPassword", "StepUp", "UpdateMail", "UpdatePassword",
		InvitationJourney:
		return t.Entry == DerivedID(t.Name, t.Nodes[t.Entry].DisplayName) || t.decodeUIConfig()[builtInKey] != nil
	}
	return false
}

// builtInKey is the key of uiConfig that MarkBuiltIn sets.
const builtInKey = "builtIn"

// MarkBuiltIn makes BuiltIn independent of the tree's entry node. An editor must call it when it changes the
// entry node of a built-in journey, which would otherwise stop requiring an enrolled second factor.
func (t *Tree) MarkBuiltIn() {
	ui := t.decodeUIConfig()
	ui[builtInKey] = json.RawMessage(`"true"`) // PingAM accepts only strings in uiConfig
	encoded, _ := amjson.Marshal(ui)           // cannot fail, because the values are valid JSON
	t.setExtra(attrUI, encoded)
}

// decodeUIConfig returns the entries of the tree's uiConfig, which most trees lack.
func (t *Tree) decodeUIConfig() map[string]json.RawMessage {
	if ui, err := amjson.Object(t.Extra[attrUI]); err == nil && ui != nil {
		return ui
	}
	return map[string]json.RawMessage{}
}

// ManagesAccount reports whether the tree is for users who are signed in: the account page links to
// it and the login page does not, or it is the built-in UpdatePassword, which has no link.
func (t *Tree) ManagesAccount() bool {
	ui := t.decodeUIConfig()
	return ui["accountLink"] != nil && ui["loginLink"] == nil || t.Name == "UpdatePassword" && t.BuiltIn()
}
