package callback

import "strconv"

// MessageKind tells a client how to show a text.
type MessageKind int

// Kinds of TextOutput and Confirmation messages.
const (
	Information MessageKind = 0
	Warning     MessageKind = 1
	ErrorText   MessageKind = 2
	Script      MessageKind = 4 // JavaScript for the client to run; TextOutput only
)

// NewName asks for a user name.
func NewName(prompt, value string) Callback {
	return Callback{Type: Name, Output: []Entry{{"prompt", prompt}}, Input: []Entry{{"", value}}}
}

// NewPassword asks for a secret. Its input is always sent empty.
func NewPassword(prompt string) Callback {
	return Callback{Type: Password, Output: []Entry{{"prompt", prompt}}, Input: []Entry{{"", ""}}}
}

// NewTextInput asks for a line of text.
func NewTextInput(prompt, value string) Callback {
	return Callback{
		Type:   TextInput,
		Output: []Entry{{"prompt", prompt}, {"defaultText", value}},
		Input:  []Entry{{"", value}},
	}
}

// NewTextOutput shows a text. The kind travels as a string.
func NewTextOutput(kind MessageKind, message string) Callback {
	return Callback{
		Type:   TextOutput,
		Output: []Entry{{"message", message}, {"messageType", strconv.Itoa(int(kind))}},
	}
}

// NewSuspendedText shows a text to a client whose journey is suspended.
func NewSuspendedText(message string) Callback {
	c := NewTextOutput(Information, message)
	c.Type = SuspendedText
	return c
}

// NewHiddenValue asks a script in the page for a value. The input's default is
// the id itself, as AM sends it.
func NewHiddenValue(id, value string) Callback {
	return Callback{
		Type:   HiddenValue,
		Output: []Entry{{"value", value}, {"id", id}},
		Input:  []Entry{{"", id}},
	}
}

// NewChoice asks for one of choices; the answer is an index.
func NewChoice(prompt string, choices []string, preset int) Callback {
	return Callback{
		Type:   Choice,
		Output: []Entry{{"prompt", prompt}, {"choices", choices}, {"defaultChoice", preset}},
		Input:  []Entry{{"", preset}},
	}
}

// NewConfirmation asks for one of options, shown as buttons; the answer is an
// index. selected is the value that the input starts with.
func NewConfirmation(kind MessageKind, options []string, preset, selected int) Callback {
	return Callback{
		Type: Confirmation,
		Output: []Entry{
			{"prompt", ""},
			{"messageType", int(kind)},
			{"options", options},
			{"optionType", -1},
			{"defaultOption", preset},
		},
		Input: []Entry{{"", selected}},
	}
}

// NewPollingWait tells the client to come back after wait milliseconds. The
// number travels as a string.
func NewPollingWait(waitMillis int64, message string) Callback {
	return Callback{
		Type:   PollingWait,
		Output: []Entry{{"waitTime", strconv.FormatInt(waitMillis, 10)}, {"message", message}},
	}
}

// NewMetadata hands data to the client without asking anything.
func NewMetadata(data map[string]any) Callback {
	return Callback{Type: Metadata, Output: []Entry{{"data", data}}}
}

// NewCreateUsername asks for a user name under policies.
func NewCreateUsername(prompt, value string, policies map[string]any, failed []string) Callback {
	return Callback{
		Type: CreateUsername,
		Output: []Entry{
			{"policies", policies},
			{failedPolicies, list(failed)},
			{validateOnly, false},
			{"prompt", prompt},
		},
		Input: []Entry{{"", value}, {validateOnly, false}},
	}
}

// NewCreatePassword asks for a new password under policies.
func NewCreatePassword(prompt string, policies map[string]any, failed []string) Callback {
	return Callback{
		Type: CreatePassword,
		Output: []Entry{
			{"echoOn", false},
			{"policies", policies},
			{failedPolicies, list(failed)},
			{validateOnly, false},
			{"prompt", prompt},
		},
		Input: []Entry{{"", ""}, {validateOnly, false}},
	}
}

// NewStringAttribute asks for an attribute of a managed object that is a text.
func NewStringAttribute(name, prompt, value string, required bool, policies map[string]any, failed []string) Callback {
	return attribute(StringAttribute, name, prompt, value, required, policies, failed)
}

// NewBooleanAttribute asks for one that is true or false.
func NewBooleanAttribute(name, prompt string, value, required bool, policies map[string]any, failed []string) Callback {
	return attribute(BooleanAttribute, name, prompt, value, required, policies, failed)
}

func attribute(t Type, name, prompt string, value any, required bool, policies map[string]any, failed []string) Callback {
	return Callback{
		Type: t,
		Output: []Entry{
			{"name", name},
			{"prompt", prompt},
			{"required", required},
			{"policies", policies},
			{failedPolicies, list(failed)},
			{validateOnly, false},
			{"value", value},
		},
		Input: []Entry{{"", value}, {validateOnly, false}},
	}
}

// NewDeviceProfile asks a client what it knows of its device: an object, as a text, with
// an "identifier", and with "metadata" and "location" where these are wanted.
func NewDeviceProfile(metadata, location bool, message string) Callback {
	return Callback{
		Type:   DeviceProfile,
		Output: []Entry{{"metadata", metadata}, {"location", location}, {"message", message}},
		Input:  []Entry{{"", ""}},
	}
}

// NewQuestion asks for a security question, one of some or one of the user's own, and for
// its answer.
func NewQuestion(prompt string, questions []string, own bool) Callback {
	return Callback{
		Type:   Question,
		Output: []Entry{{"prompt", prompt}, {"predefinedQuestions", list(questions)}, {"allowUserDefinedQuestions", own}},
		Input:  []Entry{{"question", ""}, {"answer", ""}},
	}
}

// NewTerms asks whether a client accepts the terms and conditions of a version. Date is when
// they were written, in ISO 8601.
func NewTerms(version, terms, date string) Callback {
	return Callback{
		Type:   Terms,
		Output: []Entry{{"version", version}, {"terms", terms}, {"createDate", date}},
		Input:  []Entry{{"", false}},
	}
}

// NewConsent asks whether somebody may have the client's data. Name is an id of whom, shown what
// people call them.
func NewConsent(name, shown, message string, required bool) Callback {
	return Callback{
		Type: Consent,
		Output: []Entry{
			{"name", name},
			{"displayName", shown},
			{"icon", ""},
			{"accessLevel", ""},
			{"isRequired", required},
			{"message", message},
			{"fields", []string{}},
		},
		Input: []Entry{{"", false}},
	}
}

// Prompt is what an application shows while it asks its user to unlock a key.
type Prompt struct {
	Title, Subtitle, Description string
	Timeout                      int // seconds
}

// NewDeviceBinding asks an application to make a key for a user, and to sign the challenge with it.
func NewDeviceBinding(userID, username, unlocks, challenge string, p Prompt) Callback {
	return Callback{
		Type: DeviceBinding,
		Output: []Entry{
			{"userId", userID},
			{"username", username},
			{"authenticationType", unlocks},
			{"challenge", challenge},
			{"title", p.Title},
			{"subtitle", p.Subtitle},
			{"description", p.Description},
			{"timeout", p.Timeout},
			{"attestation", false},
		},
		Input: []Entry{{"jws", ""}, {"deviceName", ""}, {"deviceId", ""}, {"clientError", ""}},
	}
}

// NewDeviceSigning asks an application to sign a challenge with the key of a user, or of any when userID is
// empty.
func NewDeviceSigning(userID, challenge string, p Prompt) Callback {
	return Callback{
		Type: DeviceSigning,
		Output: []Entry{
			{"userId", userID},
			{"challenge", challenge},
			{"title", p.Title},
			{"subtitle", p.Subtitle},
			{"description", p.Description},
			{"timeout", p.Timeout},
		},
		Input: []Entry{{"jws", ""}, {"clientError", ""}},
	}
}

// NewRedirect sends a browser elsewhere. What it comes back with are parameters of the next request.
func NewRedirect(to string) Callback {
	return Callback{Type: Redirect, Output: []Entry{{"redirectUrl", to}, {"redirectMethod", "GET"}, {"trackingCookie", true}}}
}

// NewProviderChoice asks for one of several identity providers, each an object with its name under "provider".
func NewProviderChoice(providers []any) Callback {
	return Callback{Type: ProviderChoice, Output: []Entry{{"providers", providers}, {"value", ""}}, Input: []Entry{{"", ""}}}
}

// NewProvider asks an application to sign in at an identity provider by itself, and for the token that it gets.
func NewProvider(name, clientID, returnTo, nonce string, scopes, levels []string) Callback {
	return Callback{
		Type: Provider,
		Output: []Entry{
			{"provider", name},
			{"clientId", clientID},
			{"redirectUri", returnTo},
			{"scopes", list(scopes)},
			{"nonce", nonce},
			{"acrValues", list(levels)},
			{"request", ""},
			{"requestUri", ""},
			{"acceptsJSON", false},
		},
		Input: []Entry{{"token", ""}, {"token_type", ""}},
	}
}

// list is never null on the wire.
func list(texts []string) []string {
	if texts == nil {
		return []string{}
	}
	return texts
}
