package form

import (
	"encoding/json"
	"regexp"
	"strings"

	"sojourn/actors/callback"
)

// scriptContextPattern matches the line of JSON options at the start of PingAM's WebAuthn scripts.
var scriptContextPattern = regexp.MustCompile(`(?m)^var scriptContext = (\{.*\});*$`) //nolint:gochecknoglobals // compiled once

// passkeyOptions returns the WebAuthn options in c as JSON, or "" if c is not a callback for using
// or registering a passkey.
func passkeyOptions(c callback.Callback) string {
	switch c.Type {
	case callback.Metadata:
		data, _ := c.Out("data").(map[string]any)
		if data["relyingPartyId"] == nil && data["_relyingPartyId"] == nil && data["_type"] != "WebAuthn" {
			return ""
		}
		raw, err := json.Marshal(data)
		if err != nil {
			return ""
		}
		return string(raw)
	case callback.TextOutput:
		if match := scriptContextPattern.FindStringSubmatch(outputString(c, "message")); match != nil && json.Valid([]byte(match[1])) {
			return match[1]
		}
	}
	return ""
}

// CreatesPasskey reports whether the form registers a new passkey.
func (f *Form) CreatesPasskey() bool { return strings.Contains(f.Passkey, `pubKeyCredParams":`) }

// OfferPasskeyAutofill lets the browser suggest passkeys in the form's username field.
func (f *Form) OfferPasskeyAutofill() {
	for i := range f.Fields {
		if f.Fields[i].Autocomplete == "username" {
			f.Fields[i].Autocomplete += " webauthn"
		}
	}
}
