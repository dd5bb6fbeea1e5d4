package form

import (
	"cmp"
	"html/template"
	"slices"
	"strconv"
	"strings"

	"sojourn/actors/callback"
	"sojourn/http/wire"
	"sojourn/internal/language"
)

// Form is the view model of one login step, which a template renders as an HTML form.
type Form struct {
	AuthID        string
	CallbackKinds string
	Fields        []Field
	// SecondaryActions holds the form's additional buttons, such as Cancel, which are shown below
	// the submit button.
	SecondaryActions []Field
	// HasConfirmation is true if the form has a password confirmation field.
	HasConfirmation bool
	// HasUsername is true if the form asks for a username, HasPassword if it asks for any password,
	// and HasNewPassword if it asks for a new password.
	HasUsername, HasPassword, HasNewPassword bool
	// HasCode is true if the form asks for a one-time code or a recovery code.
	HasCode bool
	// CollectsProfile is true if the form asks for profile data, as in a registration.
	CollectsProfile bool
	// PasswordOwner is the username of the account for which the form asks for a new password, if
	// the journey has named it.
	PasswordOwner string
	// HasTextInput is true if the form has a text or password field. HasExplanation is true if the
	// form already explains the failure, in a field's error text or a message from the
	// journey.
	HasTextInput, HasExplanation bool
	// SubmitLabel is the label of the form's submit button. It is empty if the form needs none
	// because one of its fields is rendered as buttons.
	SubmitLabel string
	// Header, Description and Footer are sanitized HTML from the journey. Title is the header as
	// plain text.
	Header, Description, Footer template.HTML
	Title                       string
	// MessagesOnly is true if the page shows only messages and no inputs, for example because the
	// login waits for an emailed link.
	MessagesOnly bool
	// Suspended is true if the login waits for an emailed link.
	Suspended bool
	// PollMillis is the polling interval in milliseconds after which the form submits itself. Zero
	// disables polling.
	PollMillis int
	// Passkey holds the WebAuthn options, as JSON, that the browser needs to use or register a
	// passkey.
	Passkey string
	// Captcha is set if the form shows a CAPTCHA.
	Captcha *Captcha
	// NativeOnly is true if the login step has a callback that a web page cannot answer, such as
	// device binding in a mobile app. The form then submits itself immediately to tell the journey
	// that the callback is unsupported.
	NativeOnly bool
	// Redirect is set if the browser must visit another URL, such as an identity provider, before
	// the login continues.
	Redirect *Redirect
	// UnsupportedTypes lists the callback types in the step that the form cannot display.
	UnsupportedTypes []string
}

// Redirect is the target of a RedirectCallback. The browser follows it as a link, or posts Data to
// it if Post is set.
type Redirect struct {
	URL  string
	Post bool
	Data []Option
}

// Field is the view model of one form control, which represents a callback or a part of one. Widget
// selects how the template renders it.
type Field struct {
	Widget          string
	ID, Name        string
	Label           string
	Text            template.HTML
	Path            template.HTMLAttr // SVG path of a QR code that is Max units wide
	Value           string
	Type            string // HTML type attribute of the input
	Autocomplete    string // HTML autocomplete attribute
	InputMode       string // HTML inputmode attribute
	IsCode          bool   // the field takes a one-time code
	Verbatim        bool   // turn off auto-capitalization and spell checking, as for a username or email address
	Required        bool
	Min, Max        int
	Rules           []string
	Errors          []string
	LiveValidation  bool   // the server validates the value while the user types
	ConfirmsID      string // ID of the password field that this field confirms
	Options         []Option
	AsLinks         bool // style the buttons as links
	Secondary       bool // the buttons are secondary actions below the submit button
	IsLastConsent   bool // this is the last consent field, which shows the shared Allow and Deny buttons
	Focus           bool
	Kind            string // style of a message: "warning", "error", "wait" or empty
	Checked         bool
	DefaultLast     bool         // the Enter key activates a button other than the first
	AppURL          template.URL // link that opens the authenticator app on the same device, or downloads recovery codes
	HasInstructions bool         // the journey supplies its own instructions for the QR code
}

// Option is one choice of a drop-down, radio group or set of buttons.
type Option struct {
	Value, Label   string
	Image          string
	Selected       bool
	SkipValidation bool // the button is an alternative action that skips the browser's form validation
}

// Values of Field.Widget, which select how a field is rendered.
const (
	AsText            = "text"
	AsPassword        = "secret"
	AsHidden          = "hidden"
	AsRadio           = "radio"
	AsSelect          = "select"
	AsButtons         = "buttons"
	AsCheckbox        = "check"
	AsNote            = "note"
	AsTerms           = "terms"
	AsConsent         = "consent"
	AsProviders       = "providers"
	AsQRCode          = "qr"
	AsChallengeNumber = "bignumber"
	AsRecoveryCodes   = "codes"
	AsDeviceProfile   = "device"
	AsCaptcha         = "captcha"
)

// localLoginProvider is the pseudo identity provider that means logging in with the username and
// password fields on the same page.
const localLoginProvider = "localAuthentication"

// builder builds the Form for one login step.
type builder struct {
	Form
	step            *wire.Step
	lang            *language.Language
	stage           stage
	previous        Answers
	typeCounts      map[callback.Type]int // number of callbacks of each type that were already added
	consentsLeft    int                   // number of consent callbacks not yet added
	isRetry         bool                  // the previous answers were for a step with the same callbacks
	passwordPrompts []string              // prompts of the step's password callbacks
}

// New builds the form for a login step in the given language. previous holds the answers to an
// earlier step, which are prefilled so that the user need not retype them.
func New(step *wire.Step, lang *language.Language, previous Answers) Form {
	b := &builder{
		Form:       Form{AuthID: string(step.AuthID), CallbackKinds: encodeKinds(step.Callbacks)},
		step:       step,
		lang:       lang,
		stage:      parseStage(step.Stage, lang.Tag),
		previous:   previous,
		typeCounts: map[callback.Type]int{},
	}
	b.isRetry = previous.HasStep() && previous.kinds == b.CallbackKinds
	b.Header, b.Description, b.Footer = SanitizeHTML(lang.TranslatePrompt(step.Header)), SanitizeHTML(step.Description), SanitizeHTML(b.stage.footer)
	b.Title = PlainText(b.Header)
	b.SubmitLabel = cmp.Or(b.stage.submitLabel, lang.Continue)
	b.scanCallbacks()
	for i, c := range step.Callbacks {
		b.addCallback(i, c)
		b.typeCounts[c.Type]++
	}
	b.finish()
	b.describePurpose()
	if b.Passkey != "" {
		b.OfferPasskeyAutofill()
	}
	return b.Form
}

// scanCallbacks makes a first pass over the step to collect facts that affect several fields, such
// as the number of passwords and whether a passkey is offered.
func (b *builder) scanCallbacks() {
	hasName, hasPassword := false, false
	for _, c := range b.step.Callbacks {
		switch c.Type {
		case callback.Name, callback.CreateUsername:
			hasName = true
		case callback.Password:
			if prompt := outputString(c, "prompt"); !isOneTimeCodePrompt(prompt) && !isQuestion(prompt) {
				hasPassword, b.passwordPrompts = true, append(b.passwordPrompts, prompt)
			}
		case callback.StringAttribute, callback.NumberAttribute, callback.BooleanAttribute, "KbaCreateCallback", "TermsAndConditionsCallback":
			b.CollectsProfile = true
		case "ConsentMappingCallback":
			b.consentsLeft++
		}
		if data := passkeyOptions(c); data != "" {
			b.Passkey = data
		}
	}
	if b.stage.submitLabel == "" && hasPassword && !b.CollectsProfile && (hasName || len(b.step.Callbacks) == 1) {
		b.SubmitLabel = b.lang.SignIn
	}
}

// Has reports whether the form has a field that is rendered as the given widget.
func (f *Form) Has(widget string) bool {
	return slices.ContainsFunc(f.Fields, func(field Field) bool { return field.Widget == widget })
}

func (b *builder) addField(f Field) { b.Fields = append(b.Fields, f) }

// addCallback adds the form fields for callback c, which is at index i of the step.
func (b *builder) addCallback(i int, c callback.Callback) {
	f := Field{ID: fieldID(i), Label: b.lang.TranslatePrompt(outputString(c, "prompt"))}
	f.Name = f.ID
	switch c.Type {
	case callback.Name:
		b.addUsername(f, c)
	case callback.Password:
		b.addPassword(f, c)
	case callback.TextInput:
		f.Widget, f.Value = AsText, cmp.Or(b.previousString(c), outputString(c, "defaultText"), defaultInput(c))
		if prompt := outputString(c, "prompt"); isOneTimeCodePrompt(prompt) {
			f = f.asOneTimeCode(prompt)
		}
		b.addField(f)
	case callback.HiddenValue:
		b.addHiddenValue(f, c)
	case callback.Choice:
		b.addChoice(f, c)
	case callback.Confirmation:
		b.addConfirmationButtons(f, c)
	case callback.TextOutput, callback.SuspendedText:
		b.addMessage(c)
	case callback.PollingWait:
		b.PollMillis, _ = strconv.Atoi(outputString(c, "waitTime"))
		b.PollMillis = max(b.PollMillis, 1)
		b.addField(Field{Widget: AsNote, Kind: "wait", Text: SanitizeHTML(b.lang.TranslatePrompt(outputString(c, "message")))})
		b.SubmitLabel = b.lang.Confirmed
	case callback.Metadata:
	case callback.Redirect:
		b.setRedirect(c)
	default:
		b.addExtendedCallback(f, c)
	}
}

// addExtendedCallback adds the form fields for the less common callback types, such as profile
// attributes, security questions and consent. An unknown type becomes a text field if it has a
// prompt and an input.
func (b *builder) addExtendedCallback(f Field, c callback.Callback) {
	switch c.Type {
	case callback.StringAttribute, callback.NumberAttribute, callback.BooleanAttribute, callback.CreateUsername:
		b.addAttribute(f, c)
	case callback.CreatePassword:
		b.addNewPassword(f, c)
	case "KbaCreateCallback":
		b.addSecurityQuestion(f, c)
	case "TermsAndConditionsCallback":
		f.Widget, f.Text, f.Value = AsTerms, SanitizeHTML(outputString(c, "terms")), "true"
		b.SubmitLabel = b.lang.Agree
		b.addField(f)
	case "ConsentMappingCallback":
		b.addConsent(f, c)
	case callback.ProviderChoice:
		b.addProviderButtons(f, c)
	case "DeviceProfileCallback":
		f.Widget, f.Text, f.Value = AsDeviceProfile, SanitizeHTML(outputString(c, "message")), requestedProfileParts(c)
		b.addField(f)
	case callback.Captcha:
		b.addCaptcha(f, c)
	case "LanguageCallback":
		b.addLanguageSelect(f)
	case "DeviceBindingCallback", "DeviceSigningVerifierCallback", "AppIntegrityCallback", "PingOneProtectInitializeCallback",
		"PingOneProtectEvaluationCallback", callback.Provider, "ReCaptchaEnterpriseCallback", "NameValueOutputCallback":
		// Only native apps or third-party scripts can answer these callbacks. The form submits
		// itself to report them as unsupported, so that the journey can take its branch for
		// unsupported clients.
		b.NativeOnly = true
	default:
		if f.Label == "" || len(c.Input) == 0 {
			b.UnsupportedTypes = append(b.UnsupportedTypes, string(c.Type))
			return
		}
		f.Widget, f.Name = AsText, f.ID+c.Input[0].Name
		b.addField(f)
	}
}

// finish completes the form after all fields are added. It chooses the field that gets the focus
// and computes the summary flags, such as whether the form has any input.
func (b *builder) finish() {
	hasButtons, answerable, hasNote := false, false, false
	focus := -1
	for i, f := range b.Fields {
		b.HasExplanation = b.HasExplanation || len(f.Errors) > 0 || f.Kind == "warning" || f.Kind == "error"
		b.HasPassword = b.HasPassword || f.Autocomplete == autocompleteCurrentPassword || f.Autocomplete == autocompleteNewPassword
		b.HasNewPassword = b.HasNewPassword || f.Autocomplete == autocompleteNewPassword
		b.HasCode = b.HasCode || f.IsCode
		b.HasTextInput = b.HasTextInput || f.Widget == AsText || f.Widget == AsPassword
		switch f.Widget {
		case AsButtons, AsConsent, AsProviders:
			hasButtons = true
		case AsNote:
			hasNote = true
			continue
		case AsText, AsPassword, AsSelect:
			if focus < 0 && (len(f.Errors) > 0 || f.Value == "") {
				focus = i
			}
		}
		answerable = true
	}
	for i, f := range b.Fields {
		if len(f.Errors) > 0 && (f.Widget == AsText || f.Widget == AsPassword || f.Widget == AsSelect) {
			focus = i
			break
		}
	}
	if focus >= 0 {
		b.Fields[focus].Focus = true
	}
	if hasButtons {
		b.SubmitLabel = ""
	}
	b.HasExplanation = b.HasExplanation || hasNote && !b.HasTextInput
	b.choosePrimaryButton()
	for _, c := range b.step.Callbacks {
		b.Suspended = b.Suspended || c.Type == callback.SuspendedText
	}
	b.NativeOnly = b.NativeOnly && !answerable
	b.MessagesOnly = b.Suspended || b.Redirect != nil || !answerable && b.PollMillis == 0 && len(b.UnsupportedTypes) > 0
}

// choosePrimaryButton chooses the default button in each group of buttons. If the form has no text
// input or asks for a new password, the first button becomes the default, because it is the one
// that accepts, whereas PingAM's default often declines. Other forms keep the callback's default.
func (b *builder) choosePrimaryButton() {
	for i, f := range b.Fields {
		if f.Widget != AsButtons || b.HasTextInput && !b.HasNewPassword {
			continue
		}
		b.Fields[i].DefaultLast = false
		for j := range f.Options {
			f.Options[j].Selected = j == 0
		}
	}
}

// previousString returns the value that the user previously submitted for callback c, as a string
// for prefilling the field.
func (b *builder) previousString(c callback.Callback) string {
	value, _ := b.previous.previousValue(c.Type, b.typeCounts[c.Type])
	switch v := value.(type) {
	case string:
		return v
	case float64:
		return strconv.FormatFloat(v, 'f', -1, 64)
	}
	return ""
}

// outputString returns the callback's output called name as a string. It returns "" unless the
// output is a string or a number.
func outputString(c callback.Callback, name string) string {
	switch v := c.Out(name).(type) {
	case string:
		return v
	case float64:
		return strconv.FormatFloat(v, 'f', -1, 64)
	}
	return ""
}

// defaultInput returns the initial string value of the callback's first input, or "" if there is
// none.
func defaultInput(c callback.Callback) string {
	if len(c.Input) == 0 {
		return ""
	}
	value, _ := c.Input[0].Value.(string)
	return value
}

// isOneTimeCodePrompt guesses from keywords whether prompt asks for a one-time code. Journeys ask
// for such codes with ordinary name or password callbacks.
func isOneTimeCodePrompt(prompt string) bool {
	lower := strings.ToLower(prompt)
	for _, word := range [...]string{"one time", "one-time", "otp", "verification code", "passcode", "einmalcode", "usage unique", "un solo uso", "لمرة واحدة"} {
		if strings.Contains(lower, word) {
			return true
		}
	}
	return strings.HasSuffix(lower, "code") || strings.Contains(lower, "enter code")
}

// asOneTimeCode returns f configured as an empty input for a one-time code, or for a recovery code
// if the prompt mentions one.
func (f Field) asOneTimeCode(prompt string) Field {
	f.Widget, f.IsCode, f.Autocomplete, f.InputMode, f.Value = AsText, true, "one-time-code", "numeric", ""
	if hasWordWithPrefix(prompt, []string{"recovery", "backup"}) { // recovery codes contain letters and cannot be autofilled from a message
		f.Autocomplete, f.InputMode, f.Verbatim = "off", "", true
	}
	return f
}
