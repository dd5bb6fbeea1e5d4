package callback

import "strconv"

// MessageKind specifies how the client displays a message.
type MessageKind int

// Kinds of TextOutput and Confirmation messages.
const (
	Information MessageKind = 0
	Warning     MessageKind = 1
	ErrorText   MessageKind = 2
	Script      MessageKind = 4 // JavaScript for the client to run; valid only in a TextOutputCallback
)

// NewName returns a NameCallback, which prompts for a username.
func NewName(prompt, value string) Callback {
	return Callback{Type: Name, Output: []Entry{{"prompt", prompt}}, Input: []Entry{{"", value}}}
}

// NewPassword returns a PasswordCallback, which prompts for a secret. Its input is never prefilled.
func NewPassword(prompt string) Callback {
	return Callback{Type: Password, Output: []Entry{{"prompt", prompt}}, Input: []Entry{{"", ""}}}
}

// NewTextInput returns a TextInputCallback, which prompts for a line of text.
func NewTextInput(prompt, value string) Callback {
	return Callback{
		Type:   TextInput,
		Output: []Entry{{"prompt", prompt}, {"defaultText", value}},
		Input:  []Entry{{"", value}},
	}
}

// NewTextOutput returns a TextOutputCallback, which displays a message. kind is the message type,
// such as information or error, and is sent as a number in a string.
func NewTextOutput(kind MessageKind, message string) Callback {
	return Callback{
		Type:   TextOutput,
		Output: []Entry{{"message", message}, {"messageType", strconv.Itoa(int(kind))}},
	}
}

// NewSuspendedText returns the callback that displays a message while a login is suspended, for
// example until the user opens an emailed link.
func NewSuspendedText(message string) Callback {
	c := NewTextOutput(Information, message)
	c.Type = SuspendedText
	return c
}

// NewHiddenValue returns a HiddenValueCallback, a hidden form field for a script on the login page
// to fill in. As in PingAM, the input's initial value is id.
func NewHiddenValue(id, value string) Callback {
	return Callback{
		Type:   HiddenValue,
		Output: []Entry{{"value", value}, {"id", id}},
		Input:  []Entry{{"", id}},
	}
}

// NewChoice returns a ChoiceCallback, which prompts the user to select one of choices. The answer
// is an index.
func NewChoice(prompt string, choices []string, defaultIndex int) Callback {
	return Callback{
		Type:   Choice,
		Output: []Entry{{"prompt", prompt}, {"choices", choices}, {"defaultChoice", defaultIndex}},
		Input:  []Entry{{"", defaultIndex}},
	}
}

// NewConfirmation returns a ConfirmationCallback, which displays options as buttons. The answer is
// an index, and selected is the input's initial value.
func NewConfirmation(kind MessageKind, options []string, defaultIndex, selected int) Callback {
	return Callback{
		Type: Confirmation,
		Output: []Entry{
			{"prompt", ""},
			{"messageType", int(kind)},
			{"options", options},
			{"optionType", -1},
			{"defaultOption", defaultIndex},
		},
		Input: []Entry{{"", selected}},
	}
}

// NewPollingWait returns a PollingWaitCallback, which instructs the client to poll again after
// waitMillis milliseconds. The client receives the waiting time as a string.
func NewPollingWait(waitMillis int64, message string) Callback {
	return Callback{
		Type:   PollingWait,
		Output: []Entry{{"waitTime", strconv.FormatInt(waitMillis, 10)}, {"message", message}},
	}
}

// NewMetadata returns a MetadataCallback, which passes data to the client and has no input.
func NewMetadata(data map[string]any) Callback {
	return Callback{Type: Metadata, Output: []Entry{{"data", data}}}
}

// NewCreateUsername returns a callback that prompts for a new username, which must satisfy
// policies. failed lists the policies that the previous answer violated.
func NewCreateUsername(prompt, value string, policies map[string]any, failed []string) Callback {
	return Callback{
		Type: CreateUsername,
		Output: []Entry{
			{"policies", policies},
			{failedPolicies, emptyIfNil(failed)},
			{validateOnly, false},
			{"prompt", prompt},
		},
		Input: []Entry{{"", value}, {validateOnly, false}},
	}
}

// NewCreatePassword returns a callback that prompts for a new password, which must satisfy
// policies. failed lists the policies that the previous answer violated.
func NewCreatePassword(prompt string, policies map[string]any, failed []string) Callback {
	return Callback{
		Type: CreatePassword,
		Output: []Entry{
			{"echoOn", false},
			{"policies", policies},
			{failedPolicies, emptyIfNil(failed)},
			{validateOnly, false},
			{"prompt", prompt},
		},
		Input: []Entry{{"", ""}, {validateOnly, false}},
	}
}

// NewStringAttribute returns a callback that prompts for a string attribute of the user's profile.
func NewStringAttribute(name, prompt, value string, required bool, policies map[string]any, failed []string) Callback {
	return newAttributeInput(StringAttribute, name, prompt, value, required, policies, failed)
}

// NewBooleanAttribute returns a callback that prompts for a boolean attribute of the user's
// profile.
func NewBooleanAttribute(name, prompt string, value, required bool, policies map[string]any, failed []string) Callback {
	return newAttributeInput(BooleanAttribute, name, prompt, value, required, policies, failed)
}

// newAttributeInput returns a callback of type t that prompts for an attribute of the user's
// profile.
func newAttributeInput(t Type, name, prompt string, value any, required bool, policies map[string]any, failed []string) Callback {
	return Callback{
		Type: t,
		Output: []Entry{
			{"name", name},
			{"prompt", prompt},
			{"required", required},
			{"policies", policies},
			{failedPolicies, emptyIfNil(failed)},
			{validateOnly, false},
			{"value", value},
		},
		Input: []Entry{{"", value}, {validateOnly, false}},
	}
}

// NewDeviceProfile returns a callback that requests information about the client's device. The
// answer is a JSON object in a string, with the key "identifier", and with "metadata" and
// "location" if they are requested.
func NewDeviceProfile(metadata, location bool, message string) Callback {
	return Callback{
		Type:   DeviceProfile,
		Output: []Entry{{"metadata", metadata}, {"location", location}, {"message", message}},
		Input:  []Entry{{"", ""}},
	}
}

// NewQuestion returns a callback that prompts the user to choose a security question and answer it.
// If allowCustom is true, the user may write a question instead.
func NewQuestion(prompt string, questions []string, allowCustom bool) Callback {
	return Callback{
		Type:   Question,
		Output: []Entry{{"prompt", prompt}, {"predefinedQuestions", emptyIfNil(questions)}, {"allowUserDefinedQuestions", allowCustom}},
		Input:  namedInputs(Question),
	}
}

// NewTerms returns a callback that prompts the user to accept a version of the terms and
// conditions. date is their creation date in ISO 8601 format.
func NewTerms(version, terms, date string) Callback {
	return Callback{
		Type:   Terms,
		Output: []Entry{{"version", version}, {"terms", terms}, {"createDate", date}},
		Input:  []Entry{{"", false}},
	}
}

// NewConsent returns a callback that prompts for consent to share the user's data with a third
// party, which name identifies.
func NewConsent(name, displayName, message string, required bool) Callback {
	return Callback{
		Type: Consent,
		Output: []Entry{
			{"name", name},
			{"displayName", displayName},
			{"icon", ""},
			{"accessLevel", ""},
			{"isRequired", required},
			{"message", message},
			{"fields", []string{}},
		},
		Input: []Entry{{"", false}},
	}
}

// Prompt describes the dialog that a mobile app displays when it prompts its user to unlock a
// device key.
type Prompt struct {
	Title, Subtitle, Description string
	Timeout                      int // in seconds
}

// NewDeviceBinding returns a callback that instructs a mobile app to create a key pair for the user
// and to sign the challenge with it.
func NewDeviceBinding(userID, username, authType, challenge string, p Prompt) Callback {
	return Callback{
		Type: DeviceBinding,
		Output: []Entry{
			{"userId", userID},
			{"username", username},
			{"authenticationType", authType},
			{"challenge", challenge},
			{"title", p.Title},
			{"subtitle", p.Subtitle},
			{"description", p.Description},
			{"timeout", p.Timeout},
			{"attestation", false},
		},
		Input: namedInputs(DeviceBinding),
	}
}

// NewDeviceSigning returns a callback that instructs a mobile app to sign the challenge with the
// user's device key. If userID is empty, the app may use the key of any user.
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
		Input: namedInputs(DeviceSigning),
	}
}

// NewRedirect returns a callback that redirects the browser to location. When the browser returns,
// the result arrives in the query parameters of the next request.
func NewRedirect(location string) Callback {
	return Callback{Type: Redirect, Output: []Entry{{"redirectUrl", location}, {"redirectMethod", "GET"}, {"trackingCookie", true}}}
}

// NewProviderChoice returns a callback that prompts the user to select an identity provider. Each
// element of providers is a JSON object that has the name under the key "provider".
func NewProviderChoice(providers []any) Callback {
	return Callback{Type: ProviderChoice, Output: []Entry{{"providers", providers}, {"value", ""}}, Input: []Entry{{"", ""}}}
}

// NewProvider returns a callback that instructs an app to sign in directly at an identity provider
// and to submit the token that it obtains.
func NewProvider(name, clientID, redirectURI, nonce string, scopes, acrValues []string) Callback {
	return Callback{
		Type: Provider,
		Output: []Entry{
			{"provider", name},
			{"clientId", clientID},
			{"redirectUri", redirectURI},
			{"scopes", emptyIfNil(scopes)},
			{"nonce", nonce},
			{"acrValues", emptyIfNil(acrValues)},
			{"request", ""},
			{"requestUri", ""},
			{"acceptsJSON", false},
		},
		Input: namedInputs(Provider),
	}
}

// emptyIfNil replaces a nil slice by an empty one, so that it is encoded in JSON as [] instead of
// null.
func emptyIfNil(values []string) []string {
	if values == nil {
		return []string{}
	}
	return values
}

// NewCaptcha returns a callback that asks the client to show a CAPTCHA and to submit its token.
// scriptURL is the provider's script, and class is the CSS class of the element in which that script
// draws its widget. invisible selects reCAPTCHA v3, which has no widget.
func NewCaptcha(siteKey, scriptURL, class string, invisible, disableSubmission bool) Callback {
	return Callback{
		Type: Captcha,
		Output: []Entry{
			{"recaptchaSiteKey", siteKey},
			{"captchaApiUri", scriptURL},
			{"captchaDivClass", class},
			{"reCaptchaV3", invisible},
			{"disableSubmission", disableSubmission},
		},
		Input: []Entry{{"", ""}},
	}
}
