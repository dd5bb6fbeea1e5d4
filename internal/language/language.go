// Package language holds the translations of the HTML pages and selects a visitor's language. Each
// language is one JSON file in the texts directory, named after its language tag.
package language

import (
	"embed"
	"encoding/json"
	"fmt"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"

	xlanguage "golang.org/x/text/language"
)

// Language is a language that the pages are translated into.
type Language struct {
	Tag  string `json:"-"`
	Name string `json:"name"` // the language's native name, such as "Deutsch"
	Dir  string `json:"dir"`  // text direction: "ltr" or "rtl"
	Texts
}

// Notice is a two-part message for users: what happened, and what to do next.
type Notice struct {
	Summary string `json:"what"`
	Advice  string `json:"do"`
}

// Texts holds the translated strings of the pages. A string can contain placeholders in braces,
// which Interpolate replaces. See texts/en.json for the wording of each field.
type Texts struct {
	SignIn               string `json:"signIn"`
	ContinueTo           string `json:"to"` // placeholder: {host}
	ConfirmIdentity      string `json:"again"`
	Continue             string `json:"continue"`
	Show                 string `json:"show"`
	Hide                 string `json:"hide"`
	Or                   string `json:"or"`
	PleaseWait           string `json:"moment"`
	Error                string `json:"error"`
	ForgotPassword       string `json:"forgot"`
	Register             string `json:"register"`
	TryAgain             string `json:"tryAgain"`
	StartAgain           string `json:"startAgain"`
	UseOtherAccount      string `json:"useOther"`
	OtherSignInMethod    string `json:"otherWay"`
	LinkedAccounts       string `json:"linked"`
	ContinueAs           string `json:"goOnAs"` // placeholder: {name}
	SignOut              string `json:"signOut"`
	SwitchAccount        string `json:"signOutAndUse"`
	NotYou               string `json:"notYou"`
	ConfirmSignOut       string `json:"signOutAsk"`
	SignInAgain          string `json:"signInAgain"`
	Redirecting          string `json:"onYourWay"`
	Confirmed            string `json:"confirmed"`
	Passkey              string `json:"passkey"`
	NewPasskey           string `json:"newPasskey"`
	NeedsScript          string `json:"needsScript"`
	ScanQRCode           string `json:"scan"`
	OpenApp              string `json:"openApp"`
	EnterKey             string `json:"typeKey"`
	SaveRecoveryCodes    string `json:"keepCodes"`
	RepeatPassword       string `json:"repeat"`
	PasswordsDiffer      string `json:"notEqual"`
	Question             string `json:"question"`
	DuplicateQuestion    string `json:"otherQuestion"`
	CustomQuestion       string `json:"ownQuestion"`
	Answer               string `json:"answer"`
	Choose               string `json:"choose"`
	Terms                string `json:"terms"`
	Agree                string `json:"agree"`
	Allow                string `json:"allow"`
	Deny                 string `json:"deny"`
	SignInWith           string `json:"with"` // placeholder: {name}
	Language             string `json:"language"`
	SignInPageLink       string `json:"pageLink"`
	RequestID            string `json:"referTo"` // placeholder: {id}
	SignedInAs           string `json:"signedInAs"`
	Sessions             string `json:"sessions"`
	SessionsHelp         string `json:"sessionsAbout"`
	ThisSession          string `json:"thisSession"`
	Since                string `json:"since"`
	LastUsed             string `json:"lastUsed"`
	UnknownDevice        string `json:"unknownPlace"`
	EndSession           string `json:"end"`
	EndOtherSessions     string `json:"endOthers"`
	EndOtherSessionsHelp string `json:"endOthersAbout"`
	SessionsTruncated    string `json:"notAllOfThem"`
	Account              string `json:"account"`
	AdminConsole         string `json:"adminConsole"`
	SignInMethods        string `json:"howYouSignIn"`
	RememberedDevices    string `json:"remembered"`
	FullName             string `json:"fullName"`
	Change               string `json:"change"`
	Save                 string `json:"save"`
	PasskeyDevice        string `json:"passkeyDevice"`
	AppDevice            string `json:"appDevice"`
	OtherDevice          string `json:"otherDevice"`
	CodesLeft            string `json:"codesLeft"` // placeholder: {n}
	NewCodes             string `json:"newCodes"`
	Remove               string `json:"remove"`
	RemoveDeviceHelp     string `json:"removeAbout"`
	DeleteAccount        string `json:"deleteAccount"`
	DeleteAccountHelp    string `json:"deleteAbout"`
	RequestsAccess       string `json:"asksAccess"` // placeholder: {name}
	RequestedAccess      string `json:"whatItGets"`
	ConsentRedirect      string `json:"eitherWay"`        // placeholder: {host}
	UnverifiedClient     string `json:"unverifiedClient"` // placeholder: {host}
	ClientPublisher      string `json:"clientPublisher"`  // placeholder: {host}
	RevokeAccessHelp     string `json:"canTakeBack"`
	Applications         string `json:"applications"`
	YourApplications     string `json:"yourApplications"`
	ConnectDevice        string `json:"connectDevice"`
	EnterUserCode        string `json:"enterUserCode"`
	UserCode             string `json:"userCode"`
	CompareUserCode      string `json:"compareUserCode"`
	DeviceConnected      string `json:"deviceConnected"`
	DeviceNotConnected   string `json:"deviceNotConnected"`
	SearchApplications   string `json:"searchApplications"`
	NoAccessTo           string `json:"noAccessTo"` // placeholder: {name}
	RevokeAccess         string `json:"takeBack"`
	NoAccount            string `json:"noAccount"`
	HaveAccount          string `json:"haveAccount"`
	BackToSignIn         string `json:"backToSignIn"`
	SetUpApp             string `json:"setUpApp"`
	CannotScan           string `json:"cannotScan"`
	EnterCode            string `json:"enterCode"`
	EnterRecoveryCode    string `json:"enterRecoveryCode"`
	UsePasskey           string `json:"usePasskey"`
	PasskeyHelp          string `json:"passkeyAbout"`
	Waiting              string `json:"waiting"`
	CannotContinue       string `json:"cannotContinue"`
	Unavailable          string `json:"unavailable"`
	AllSet               string `json:"allSet"`
	Copy                 string `json:"copy"`
	Copied               string `json:"copied"`
	Download             string `json:"download"`
	SecurityKey          string `json:"securityKey"`
	PhonePasskey         string `json:"phonePasskey"`
	Profile              string `json:"profile"`
	Passkeys             string `json:"passkeys"`
	TwoStep              string `json:"twoStep"`
	Manage               string `json:"manage"`
	ChangePassword       string `json:"changePassword"`
	UnlinkHelp           string `json:"unlinkAbout"`
	OnlyWayIn            string `json:"onlyWayIn"`
	PasswordChanged      string `json:"passwordChanged"`
	EmailChanged         string `json:"emailChanged"`
	PasskeyAdded         string `json:"passkeyAdded"`
	AppAdded             string `json:"appAdded"`
	ProviderLinked       string `json:"providerLinked"`
	CaptchaBlocked       string `json:"captchaBlocked"`
	CaptchaFailed        Notice `json:"noCaptcha"`
	WrongCredentials     Notice `json:"mismatch"`
	WrongPassword        Notice `json:"wrongPassword"`
	WrongEntry           Notice `json:"wrongEntry"`
	WrongCode            Notice `json:"wrongCode"`
	WrongAnswer          Notice `json:"wrongAnswer"`
	PasswordExpired      Notice `json:"expired"`
	EmailTaken           Notice `json:"emailTaken"`
	NameTaken            Notice `json:"nameTaken"`
	PasswordManaged      Notice `json:"managedPassword"`
	PasswordRejected     Notice `json:"unfitPassword"`
	NotSignedIn          Notice `json:"notSignedIn"`
	NoAccess             Notice `json:"noAccess"`
	AttemptsLeft         Notice `json:"lastTries"` // placeholder: {n}
	LockedFor            Notice `json:"lockedFor"` // placeholder: {n}
	Locked               Notice `json:"locked"`
	TooManyCodes         Notice `json:"tooManyCodes"`
	Revoked              Notice `json:"revoked"`
	MFARequired          Notice `json:"mfaRequired"`
	PasskeyFailed        Notice `json:"noPasskey"`
	PushNotApproved      Notice `json:"noApproval"`
	ProviderFailed       Notice `json:"noProvider"`
	NotLinked            Notice `json:"notLinked"`
	ProviderNotAllowed   Notice `json:"providerNotAllowed"`
	LinkedElsewhere      Notice `json:"linkedElsewhere"`
	TimedOut             Notice `json:"tooLong"`
	CheckEmail           Notice `json:"mail"`
	LinkUsed             Notice `json:"linkUsed"`
	InvitationInvalid    Notice `json:"invitationInvalid"`
	EmailResent          Notice `json:"emailResent"`
	ResendEmail          string `json:"resendEmail"`
	CorrectAddress       string `json:"correctAddress"`
	TooManyDevices       Notice `json:"tooManyDevices"`
	SignedInAsOther      Notice `json:"signedInOther"` // placeholder: {name}
	PageUnavailable      Notice `json:"noPage"`
	Busy                 Notice `json:"busy"`
	ServerError          Notice `json:"broken"`
	CrossSiteRequest     Notice `json:"elsewhere"`
	SignedOut            Notice `json:"signedOut"`
	SessionEnded         Notice `json:"idle"`
	Resume               Notice `json:"resume"`
	Done                 Notice `json:"done"`
	CookieNotStored      Notice `json:"notKept"`
	Saved                Notice `json:"saved"`
	NotSaved             Notice `json:"notSaved"`
	Deleted              Notice `json:"deleted"`
	WrongUserCode        Notice `json:"wrongUserCode"`
	TooManyUserCodes     Notice `json:"tooManyUserCodes"`
	DeviceApproved       Notice `json:"deviceApproved"`
	DeviceDenied         Notice `json:"deviceDenied"`
	AccessDenied         Notice `json:"accessDenied"`
	NoApplicationList    Notice `json:"noApplicationList"`
	BadApplication       Notice `json:"badApplication"`

	// Rules maps the names of PingAM's input validation rules, such as a minimum password length,
	// to sentences in this language that explain them to users.
	Rules map[string]string `json:"rules"`
	// Scopes maps the standard OpenID Connect scopes to their descriptions on the consent page.
	Scopes map[string]string `json:"scopes"`
	// Prompts maps AM's built-in English prompts to their translations.
	Prompts map[string]string `json:"prompts"`
}

// Interpolate replaces each {name} placeholder in template. pairs alternates placeholder names and
// their values.
func Interpolate(template string, pairs ...string) string {
	for i := 0; i+1 < len(pairs); i += 2 {
		template = strings.ReplaceAll(template, "{"+pairs[i]+"}", pairs[i+1])
	}
	return template
}

// Interpolate returns a copy of the notice with its placeholders replaced. pairs alternates
// placeholder names and their values.
func (n Notice) Interpolate(pairs ...string) Notice {
	return Notice{Interpolate(n.Summary, pairs...), Interpolate(n.Advice, pairs...)}
}

// TranslatePrompt translates one of AM's built-in English prompts or messages. It returns any other
// text unchanged.
func (l *Language) TranslatePrompt(text string) string {
	trimmed := strings.TrimRight(text, ":. ")
	if translation, ok := l.findPrompt(trimmed, trimmed); ok {
		return translation
	}
	if n := strings.TrimFunc(trimmed, func(r rune) bool { return r < '0' || r > '9' }); n != "" { // Sojourn's messages can contain a number
		if translation, ok := l.findPrompt(strings.Replace(trimmed, n, "{n}", 1), trimmed); ok {
			return Interpolate(translation, "n", n)
		}
	}
	return text
}

// findPrompt returns the translation with the given key. It ignores case if the prompt from which
// the key was derived is in uppercase, as AM can be configured to send some prompts.
func (l *Language) findPrompt(key, prompt string) (string, bool) {
	if translation, ok := l.Prompts[key]; ok || prompt == "" || prompt != strings.ToUpper(prompt) {
		return translation, ok
	}
	for other, translation := range l.Prompts {
		if strings.EqualFold(other, key) {
			return translation, true
		}
	}
	return "", false
}

// DescribeRule returns a translated sentence that explains one of AM's input validation rules, such
// as a minimum password length, with params filled in. For an unknown rule name it returns a
// generic sentence.
func (l *Language) DescribeRule(name string, params map[string]any) string {
	text := l.Rules[name]
	for param, value := range params {
		text = strings.ReplaceAll(text, "{"+param+"}", formatParam(value))
	}
	if text == "" || strings.Contains(text, "{") { // the policy is unknown, or a parameter is missing
		return Interpolate(l.Rules[""], "name", name)
	}
	return text
}

// formatParam formats a validation rule's parameter, a decoded JSON value, for display to users.
// List items are separated by spaces.
func formatParam(value any) string {
	switch v := value.(type) {
	case string:
		return v
	case float64:
		return strconv.FormatFloat(v, 'f', -1, 64)
	case []any:
		texts := make([]string, len(v))
		for i, item := range v {
			texts[i] = formatParam(item)
		}
		return strings.Join(texts, " ")
	case nil:
		return ""
	}
	return fmt.Sprint(value)
}

//go:embed texts/*.json
var files embed.FS

// Languages holds all supported languages. The first one in All is the fallback, English.
type Languages struct {
	All     []*Language
	matcher xlanguage.Matcher
}

// Load parses the translation files that are embedded in the binary.
func Load() (*Languages, error) {
	entries, err := files.ReadDir("texts")
	if err != nil {
		return nil, fmt.Errorf("list languages: %w", err)
	}
	var out Languages
	var tags []xlanguage.Tag
	for _, entry := range entries {
		raw, err := files.ReadFile("texts/" + entry.Name())
		if err != nil {
			return nil, fmt.Errorf("read a language: %w", err)
		}
		l := &Language{Tag: strings.TrimSuffix(path.Base(entry.Name()), ".json")}
		if err := json.Unmarshal(raw, l); err != nil {
			return nil, fmt.Errorf("language %s: %w", l.Tag, err)
		}
		tag, err := xlanguage.Parse(l.Tag)
		if err != nil {
			return nil, fmt.Errorf("language %s: %w", l.Tag, err)
		}
		if l.Tag == fallbackTag {
			out.All, tags = append([]*Language{l}, out.All...), append([]xlanguage.Tag{tag}, tags...)
			continue
		}
		out.All, tags = append(out.All, l), append(tags, tag)
	}
	out.matcher = xlanguage.NewMatcher(tags)
	return &out, nil
}

const fallbackTag = "en"

// maxAcceptLanguageBytes limits how much of an Accept-Language header is parsed.
const maxAcceptLanguageBytes = 512

// Negotiate returns the supported language for the first preference that matches one, or the
// fallback language. Each preference is a language tag or an Accept-Language header. Empty
// preferences are skipped.
func (l *Languages) Negotiate(preferences ...string) *Language {
	for _, preference := range preferences {
		if preference == "" {
			continue
		}
		if len(preference) > maxAcceptLanguageBytes {
			preference = preference[:strings.LastIndexByte(preference[:maxAcceptLanguageBytes], ',')+1]
		}
		tags, _, err := xlanguage.ParseAcceptLanguage(strings.ReplaceAll(preference, "_", "-"))
		if err != nil || len(tags) == 0 {
			continue
		}
		if _, i, confidence := l.matcher.Match(tags...); confidence != xlanguage.No {
			return l.All[i]
		}
	}
	return l.All[0]
}

// WithOverrides returns the language with custom strings in place of the built-in ones, without
// modifying l. overrides is JSON in the format of a translation file.
func (l *Language) WithOverrides(overrides json.RawMessage) (*Language, error) {
	if len(overrides) == 0 {
		return l, nil
	}
	custom := *l
	custom.Rules, custom.Scopes, custom.Prompts = nil, nil, nil
	if err := json.Unmarshal(overrides, &custom); err != nil {
		return l, fmt.Errorf("custom text for language %s: %w", l.Tag, err)
	}
	custom.Rules, custom.Scopes, custom.Prompts = mergeMaps(l.Rules, custom.Rules), mergeMaps(l.Scopes, custom.Scopes), mergeMaps(l.Prompts, custom.Prompts)
	return &custom, nil
}

// UnknownKeys returns the sorted keys in overrides that match no built-in string, such as the typo
// "busy.wath". Any key is allowed under rules, scopes and prompts.
func UnknownKeys(overrides json.RawMessage) []string {
	raw, err := files.ReadFile("texts/" + fallbackTag + ".json")
	if err != nil {
		return nil // Load reports this error
	}
	defaults, custom := parseObject(raw), parseObject(overrides)
	var unknown []string
	for name, text := range custom {
		known, ok := defaults[name]
		if !ok {
			unknown = append(unknown, name)
			continue
		}
		if name == "rules" || name == "scopes" || name == "prompts" {
			continue
		}
		parts := parseObject(known)
		for part := range parseObject(text) {
			if _, ok := parts[part]; !ok {
				unknown = append(unknown, name+"."+part)
			}
		}
	}
	slices.Sort(unknown)
	return unknown
}

// parseObject returns the fields of a JSON object, or nil if the value is not an object.
func parseObject(object json.RawMessage) map[string]json.RawMessage {
	var fields map[string]json.RawMessage
	if json.Unmarshal(object, &fields) != nil {
		return nil
	}
	return fields
}

// Tags returns the language tags of all supported languages.
func Tags() []string {
	entries, err := files.ReadDir("texts")
	if err != nil {
		return nil // Load reports this error
	}
	tags := make([]string, len(entries))
	for i, entry := range entries {
		tags[i] = strings.TrimSuffix(entry.Name(), ".json")
	}
	return tags
}

// mergeMaps returns a new map with the entries of base and overrides. Entries of overrides take
// precedence.
func mergeMaps(base, overrides map[string]string) map[string]string {
	merged := make(map[string]string, len(base)+len(overrides))
	maps.Copy(merged, base)
	maps.Copy(merged, overrides)
	return merged
}
