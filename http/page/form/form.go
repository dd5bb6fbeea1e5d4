package form

import (
	"cmp"
	"html/template"
	"strconv"
	"strings"

	"sojourn/actors/callback"
	"sojourn/http/wire"
	"sojourn/internal/language"
)

// Form is a step as a page shows it.
type Form struct {
	AuthID string
	Kinds  string
	Fields []Field
	// Beside are ways out of the form, under its own button.
	Beside []Field
	// Repeats says that a password is asked for twice.
	Repeats bool
	// Names says that a user name is asked for, Password that a password is, and Chooses
	// that one is chosen.
	Names, Password, Chooses bool
	// Typed says that there is something to type, Explains that the step says by itself
	// what is the matter: at a field, or in a message of the journey's.
	Typed, Explains bool
	// Submit is the text of the form's own button, empty where a field has buttons.
	Submit string
	// Header, Description and Footer are texts of the journey. Title is the header without
	// its marks.
	Header, Description, Footer template.HTML
	Title                       string
	// Texts is set when there is nothing to answer: the journey waits for something else.
	Texts bool
	// Wait is after how many milliseconds the form is to be sent again, zero for never.
	Wait int
	// Passkey is what a browser needs to use or make one, as JSON.
	Passkey string
	// Native says that only native applications have what is asked for: the journey is to
	// hear that at once.
	Native bool
	// Redirect leads elsewhere before the journey goes on.
	Redirect *Redirect
	// Unknown are types of callbacks that cannot be shown.
	Unknown []string
}

// Redirect is where a step wants its client to go, by a link or by a form of its own.
type Redirect struct {
	URL  string
	Post bool
	Data []Option
}

// Field is what one callback, or a part of it, looks like. As says which template shows it.
type Field struct {
	As          string
	ID, Name    string
	Label       string
	Text        template.HTML
	Path        template.HTMLAttr // of a drawn code, Max units wide
	Value       string
	Type        string // of an input
	Complete    string // autocomplete
	Mode        string // inputmode
	Code        bool   // a one-time code
	Exact       bool   // phones must write it as it is typed: a name to sign in with, an address
	Required    bool
	Min, Max    int
	Rules       []string
	Faults      []string
	Live        bool   // rules that the server can judge while somebody types
	Repeats     string // the ID of the field that this one repeats
	Options     []Option
	Links       bool // buttons that look like links
	Beside      bool // buttons that are a way out
	Last        bool // of several that have buttons in common
	Focus       bool
	Kind        string // of a note: info, warning, error
	Checked     bool
	DefaultLast bool         // Enter means another option than the first
	App         template.URL // opens an application on the same device
	Explained   bool         // by the journey
}

// Option is one of several that a field offers.
type Option struct {
	Value, Label string
	Image        string
	Chosen       bool
	Aside        bool // it leads another way, and needs nothing that is typed
}

// What a field may be shown as.
const (
	AsText      = "text"
	AsSecret    = "secret"
	AsHidden    = "hidden"
	AsRadio     = "radio"
	AsSelect    = "select"
	AsButtons   = "buttons"
	AsCheck     = "check"
	AsNote      = "note"
	AsTerms     = "terms"
	AsConsent   = "consent"
	AsProviders = "providers"
	AsCode      = "qr"
	AsNumber    = "bignumber"
	AsCodes     = "codes"
	AsDevice    = "device"
)

// localLogin is the provider that stands for a login with the fields of the same page.
const localLogin = "localAuthentication"

// builder makes the form of one step.
type builder struct {
	Form
	step     *wire.Step
	lang     *language.Language
	stage    stage
	given    Answers
	seen     map[callback.Type]int // callbacks of each type so far
	consents int                   // how many are still to come
	again    bool                  // given are answers to the same question
	secrets  []string              // prompts of the passwords
	profile  bool                  // attributes of an account are asked for too
}

// New is the form of a step. given are answers to an earlier one that somebody need not
// type again.
func New(step *wire.Step, lang *language.Language, given Answers) Form {
	b := &builder{
		Form:  Form{AuthID: string(step.AuthID), Kinds: kindsOf(step.Callbacks)},
		step:  step,
		lang:  lang,
		stage: readStage(step.Stage, lang.Tag),
		given: given,
		seen:  map[callback.Type]int{},
	}
	b.again = given.Step() && given.kinds == b.Kinds
	b.Header, b.Description, b.Footer = Clean(lang.TranslatePrompt(step.Header)), Clean(step.Description), Clean(b.stage.footer)
	b.Title = Plain(b.Header)
	b.Submit = cmp.Or(b.stage.submit, lang.Continue)
	b.prepare()
	for i, c := range step.Callbacks {
		b.add(i, c)
		b.seen[c.Type]++
	}
	b.finish()
	return b.Form
}

// prepare looks at what callbacks mean for each other.
func (b *builder) prepare() {
	name, password := false, false
	for _, c := range b.step.Callbacks {
		switch c.Type {
		case callback.Name, callback.CreateUsername:
			name = true
		case callback.Password:
			if prompt := text(c, "prompt"); !isCode(prompt) && !asks(prompt) {
				password, b.secrets = true, append(b.secrets, prompt)
			}
		case callback.StringAttribute, callback.NumberAttribute, callback.BooleanAttribute, "KbaCreateCallback", "TermsAndConditionsCallback":
			b.profile = true
		case "ConsentMappingCallback":
			b.consents++
		}
		if data := passkeyOf(c); data != "" {
			b.Passkey = data
		}
	}
	if b.stage.submit == "" && password && !b.profile && (name || len(b.step.Callbacks) == 1) {
		b.Submit = b.lang.SignIn
	}
}

func (b *builder) show(f Field) { b.Fields = append(b.Fields, f) }

// add shows the i-th callback.
func (b *builder) add(i int, c callback.Callback) {
	f := Field{ID: fieldID(i), Label: b.lang.TranslatePrompt(text(c, "prompt"))}
	f.Name = f.ID
	switch c.Type {
	case callback.Name:
		b.name(f, c)
	case callback.Password:
		b.password(f, c)
	case callback.TextInput:
		f.As, f.Value = AsText, cmp.Or(b.keptText(c), text(c, "defaultText"), preset(c))
		if prompt := text(c, "prompt"); isCode(prompt) {
			f = f.oneTime(prompt)
		}
		b.show(f)
	case callback.HiddenValue:
		b.hidden(f, c)
	case callback.Choice:
		b.choice(f, c)
	case callback.Confirmation:
		b.confirmation(f, c)
	case callback.TextOutput, callback.SuspendedText:
		b.note(c)
	case callback.PollingWait:
		b.Wait, _ = strconv.Atoi(text(c, "waitTime"))
		b.Wait = max(b.Wait, 1)
		b.show(Field{As: AsNote, Kind: "wait", Text: Clean(b.lang.TranslatePrompt(text(c, "message")))})
		b.Submit = b.lang.Confirmed
	case callback.Metadata:
	case callback.Redirect:
		b.redirect(c)
	default:
		b.further(f, c)
	}
}

// further shows the callbacks that take more than a name and a password.
func (b *builder) further(f Field, c callback.Callback) {
	switch c.Type {
	case callback.StringAttribute, callback.NumberAttribute, callback.BooleanAttribute, callback.CreateUsername:
		b.attribute(f, c)
	case callback.CreatePassword:
		b.newPassword(f, c)
	case "KbaCreateCallback":
		b.question(f, c)
	case "TermsAndConditionsCallback":
		f.As, f.Text, f.Value = AsTerms, Clean(text(c, "terms")), "true"
		b.Submit = b.lang.Agree
		b.show(f)
	case "ConsentMappingCallback":
		b.consent(f, c)
	case callback.ProviderChoice:
		b.providers(f, c)
	case "DeviceProfileCallback":
		f.As, f.Text, f.Value = AsDevice, Clean(text(c, "message")), wanted(c)
		b.show(f)
	case "LanguageCallback":
		b.language(f)
	case "DeviceBindingCallback", "DeviceSigningVerifierCallback", "AppIntegrityCallback", "PingOneProtectInitializeCallback",
		"PingOneProtectEvaluationCallback", callback.Provider, "ReCaptchaCallback", "ReCaptchaEnterpriseCallback", "NameValueOutputCallback":
		// What they ask for only native applications and scripts of others have: the
		// journey is told so, and has a way for it.
		b.Native = true
	default:
		if f.Label == "" || len(c.Input) == 0 {
			b.Unknown = append(b.Unknown, string(c.Type))
			return
		}
		f.As, f.Name = AsText, f.ID+c.Input[0].Name
		b.show(f)
	}
}

// finish says where the cursor begins, and whether there is anything to answer.
func (b *builder) finish() {
	buttons, answerable, noted := false, false, false
	focus := -1
	for i, f := range b.Fields {
		b.Explains = b.Explains || len(f.Faults) > 0 || f.Kind == "warning" || f.Kind == "error"
		b.Password = b.Password || f.Complete == currentPassword || f.Complete == newPassword
		b.Chooses = b.Chooses || f.Complete == newPassword
		b.Typed = b.Typed || f.As == AsText || f.As == AsSecret
		switch f.As {
		case AsButtons, AsConsent, AsProviders:
			buttons = true
		case AsNote:
			noted = true
			continue
		case AsText, AsSecret, AsSelect:
			if focus < 0 && (len(f.Faults) > 0 || f.Value == "") {
				focus = i
			}
		}
		answerable = true
	}
	for i, f := range b.Fields {
		if len(f.Faults) > 0 && (f.As == AsText || f.As == AsSecret || f.As == AsSelect) {
			focus = i
			break
		}
	}
	if focus >= 0 {
		b.Fields[focus].Focus = true
	}
	if buttons {
		b.Submit = ""
	}
	b.Explains = b.Explains || noted && !b.Typed
	b.weigh()
	suspended := false
	for _, c := range b.step.Callbacks {
		suspended = suspended || c.Type == callback.SuspendedText
	}
	b.Native = b.Native && !answerable
	b.Texts = suspended || b.Redirect != nil || !answerable && b.Wait == 0 && len(b.Unknown) > 0
}

// weigh makes one of several buttons the strong one: that which Enter presses, and the first, which
// agrees, where nothing is typed or a new password is. AM's own is often the one that refuses.
func (b *builder) weigh() {
	for i, f := range b.Fields {
		if f.As != AsButtons || b.Typed && !b.Chooses {
			continue
		}
		b.Fields[i].DefaultLast = false
		for j := range f.Options {
			f.Options[j].Chosen = j == 0
		}
	}
}

// keptText is what was given to this callback before.
func (b *builder) keptText(c callback.Callback) string {
	kept, _ := b.given.kept(c.Type, b.seen[c.Type])
	switch v := kept.(type) {
	case string:
		return v
	case float64:
		return strconv.FormatFloat(v, 'f', -1, 64)
	}
	return ""
}

// text is an output that is a text or a number.
func text(c callback.Callback, name string) string {
	switch v := c.Out(name).(type) {
	case string:
		return v
	case float64:
		return strconv.FormatFloat(v, 'f', -1, 64)
	}
	return ""
}

// preset is the text that the first input has already.
func preset(c callback.Callback) string {
	if len(c.Input) == 0 {
		return ""
	}
	value, _ := c.Input[0].Value.(string)
	return value
}

// isCode recognises the prompt of a one-time code, which comes as a name or a password.
func isCode(prompt string) bool {
	lower := strings.ToLower(prompt)
	for _, word := range [...]string{"one time", "one-time", "otp", "verification code", "passcode", "einmalcode", "usage unique", "un solo uso", "لمرة واحدة"} {
		if strings.Contains(lower, word) {
			return true
		}
	}
	return strings.HasSuffix(lower, "code") || strings.Contains(lower, "enter code")
}

// oneTime is a field for a code that is good once.
func (f Field) oneTime(prompt string) Field {
	f.As, f.Code, f.Complete, f.Mode, f.Value = AsText, true, "one-time-code", "numeric", ""
	if speaksOf(prompt, []string{"recovery", "backup"}) { // there are letters in it, and no message brings it
		f.Complete, f.Mode, f.Exact = "off", "", true
	}
	return f
}
