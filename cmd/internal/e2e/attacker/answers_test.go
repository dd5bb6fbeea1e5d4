package attacker

import (
	"encoding/base32"
	"encoding/json"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"sojourn/internal/users/factor/phonetest"
	"sojourn/internal/users/passkey/passkeytest"
)

// This file is the generic client. It knows callbacks, not journeys, and answers each step with what
// its party holds. The owner answers correctly. The attacker also makes mistakes and tries every choice.

// step is a response with callbacks, which the client must answer.
type step struct {
	AuthID    string     `json:"authId"`
	Callbacks []callback `json:"callbacks"`

	prompt prompt
}

type callback struct {
	Type   string  `json:"type"`
	Output []entry `json:"output"`
	Input  []entry `json:"input,omitempty"`
}

type entry struct {
	Name  string `json:"name"`
	Value any    `json:"value"`
}

func (c callback) value(name string) any {
	for _, e := range c.Output {
		if e.Name == name {
			return e.Value
		}
	}
	return nil
}

func (c callback) text(name string) string {
	text, _ := c.value(name).(string)
	return text
}

// find returns the step's first callback of a type, or the zero value.
func (st *step) find(callbackType string) callback {
	if i := slices.IndexFunc(st.Callbacks, func(c callback) bool { return c.Type == callbackType }); i >= 0 {
		return st.Callbacks[i]
	}
	return callback{}
}

func (st *step) has(callbackType string) bool { return st.find(callbackType).Type != "" }

// fill answers the first callback of a type.
func (st *step) fill(callbackType string, value any) { st.find(callbackType).Input[0].Value = value }

// parsePasskeyData returns the WebAuthn options in the step's script, or nil if it has none.
func (st *step) parsePasskeyData() (data object) {
	if script, found := strings.CutPrefix(st.Callbacks[0].text("message"), "var scriptContext = "); found {
		json.NewDecoder(strings.NewReader(script)).Decode(&data)
	}
	return data
}

// Callback types.
const (
	nameCallback        = "NameCallback"
	passwordCallback    = "PasswordCallback"
	confirmCallback     = "ConfirmationCallback"
	choiceCallback      = "ChoiceCallback"
	hiddenCallback      = "HiddenValueCallback"
	redirectCallback    = "RedirectCallback"
	attributeCallback   = "StringAttributeInputCallback"
	newPasswordCallback = "ValidatedCreatePasswordCallback"
	providerCallback    = "SelectIdPCallback"
)

// prompt names what a step asks for.
type prompt string

const (
	promptPassword     prompt = "the password"
	promptName         prompt = "the name"
	promptProfile      prompt = "a profile"
	promptNewPassword  prompt = "a new password"
	promptEmailCode    prompt = "the emailed code"
	promptLink         prompt = "the emailed link"
	promptTOTP         prompt = "a TOTP code"
	promptRecoveryCode prompt = "a recovery code"
	promptPasskey      prompt = "a passkey"
	promptApproval     prompt = "approval on the phone"
	promptProvider     prompt = "a login at the identity provider"
	promptNewApp       prompt = "a new app"
	promptNewAppCode   prompt = "a code of the new app"
	promptNewPasskey   prompt = "a new passkey"
	promptNewPhone     prompt = "a new phone"
	promptShowCodes    prompt = "saving the recovery codes"
	promptChoice       prompt = "a choice"
)

// classify returns what the step asks for, or "" if the client does not know it.
func (st *step) classify() prompt {
	passkeyData := st.parsePasskeyData()
	options, _ := st.find(confirmCallback).value("options").([]any)
	qrCode, label := st.find(hiddenCallback).text("value"), st.find(nameCallback).text("prompt")
	for _, candidate := range []struct {
		prompt  prompt
		matches bool
	}{
		{promptLink, st.has("SuspendedTextOutputCallback")},
		{promptEmailCode, st.find(passwordCallback).text("prompt") == "One Time Password"},
		{promptPassword, st.has(passwordCallback)},
		{promptNewAppCode, label == "Enter verification code" && len(options) == 1},
		{promptTOTP, label == "Enter verification code"},
		{promptRecoveryCode, label == "Recovery Code"},
		{promptName, label == "User Name"},
		{promptProfile, st.has(attributeCallback)},
		{promptNewPassword, st.has(newPasswordCallback)},
		{promptNewPasskey, passkeyData["userId"] != nil},
		{promptPasskey, passkeyData != nil},
		{promptNewApp, strings.HasPrefix(qrCode, "otpauth:")},
		{promptNewPhone, strings.HasPrefix(qrCode, "pushauth:")},
		{promptApproval, st.has("PollingWaitCallback")},
		{promptProvider, st.has(redirectCallback)},
		{promptChoice, st.has(choiceCallback) || st.has(confirmCallback) || st.has(providerCallback)},
		{promptShowCodes, recoveryCodePattern.MatchString(st.Callbacks[0].text("message"))},
	} {
		if candidate.matches {
			return candidate.prompt
		}
	}
	return ""
}

// wrongGuess is never a correct password or code.
const wrongGuess = "0000000"

// answer returns the request that answers a login's step, and records what it presents.
func (s *sequence) answer(l *login) request {
	r, ok := s.answerChallenge(l)
	if !ok {
		r = s.answerForm(l)
	}
	r.body = l.step
	return r
}

// answerChallenge answers a step that authenticates the user. It returns false for other steps.
func (s *sequence) answerChallenge(l *login) (r request, ok bool) {
	switch st := l.step; st.prompt {
	case promptPassword:
		name, password, r := s.choosePassword(l)
		if st.fill(passwordCallback, password); st.has(nameCallback) {
			st.fill(nameCallback, name)
		}
		return r, true
	case promptEmailCode:
		return s.answerEmailCode(l), true
	case promptTOTP:
		return s.answerTOTP(l), true
	case promptRecoveryCode:
		return s.answerRecoveryCode(l), true
	case promptPasskey:
		return s.answerPasskey(l), true
	case promptApproval:
		return s.answerApproval(l), true
	case promptProvider:
		return s.answerProvider(l), true
	default:
		return r, false
	}
}

// pickIdentifier returns the victim's name or email address. It avoids an unverified address, with which
// the holder of the mailbox may have registered another account.
func (s *sequence) pickIdentifier() string {
	if s.stored.email == s.unverifiedEmail {
		return s.victim
	}
	return pick(s, []string{s.victim, s.stored.email})
}

// answerForm answers a step that collects something new, or a choice.
func (s *sequence) answerForm(l *login) request {
	switch st := l.step; st.prompt {
	case promptName:
		name := s.pickIdentifier()
		st.fill(nameCallback, name)
		return request{description: name}
	case promptProfile:
		return s.answerProfile(l)
	case promptNewPassword:
		l.newPassword = s.generateName("Password")
		st.fill(newPasswordCallback, l.newPassword)
	case promptNewApp:
		uri, err := url.Parse(st.find(hiddenCallback).text("value"))
		must(s.t, err)
		secret, err := base32.StdEncoding.WithPadding(base32.NoPadding).DecodeString(strings.TrimRight(uri.Query().Get("secret"), "="))
		must(s.t, err)
		l.enrolling = &device{method: app, secret: secret}
	case promptNewAppCode:
		st.fill(nameCallback, l.enrolling.computeCode())
	case promptNewPasskey:
		s.serial++
		key := passkeytest.New(byte(s.serial))
		key.Origin, key.Domain, key.ID = s.server.origin, "127.0.0.1", []byte(s.generateName("credential"))
		l.enrolling = &device{method: passkey, passkey: key}
		st.fill(hiddenCallback, key.Register(st.parsePasskeyData()))
	case promptNewPhone:
		scanned, post, err := phonetest.Scan(st.find(hiddenCallback).text("value"), s.generateName("phone"))
		must(s.t, err)
		l.enrolling = &device{method: phone, phone: scanned}
		s.postFromPhone(post)
	case promptShowCodes:
		s.giveCodes(l.by, l.codes)
	default:
		return s.answerChoice(l)
	}
	return request{description: "done"}
}

// makesMistake reports whether the client answers wrongly on purpose.
func (s *sequence) makesMistake(l *login, m methods) bool {
	return l.guess == m || l.by == s.attacker && l.guess|l.lucky == 0 && s.chance(5)
}

// holderOf returns the party whose credentials a login uses for a method.
func (s *sequence) holderOf(l *login, m methods) *party {
	if l.lucky == m {
		return s.owner
	}
	return l.by
}

// wantsRecoveryCode reports whether the client chooses a recovery code instead of a device.
func (s *sequence) wantsRecoveryCode(l *login, instead methods) bool {
	switch {
	case l.guess|l.lucky == recoveryCode:
		return true
	case l.guess|l.lucky == instead:
		return false
	case l.by == s.owner:
		return s.canUseRecoveryCode(l) && (l.avoid&instead != 0 || s.chance(15))
	}
	return s.chance(25)
}

// canUseRecoveryCode reports whether a recovery code certainly works in a login of the owner.
func (s *sequence) canUseRecoveryCode(l *login) bool {
	if l.journey == "Registration" { // the server does not count its link, so the session would lack a first factor
		return false
	}
	mayBeLocked := s.guesses.mayBeLocked(recoveryCode) || s.guesses.mayBeLocked(knownPassword)
	return l.avoid&recoveryCode == 0 && !mayBeLocked && s.areCodesValid(s.chooseCodeList(s.owner))
}

// choosePassword returns the name and password to enter, and records what they present.
func (s *sequence) choosePassword(l *login) (name, password string, r request) {
	if l.asOwnAccount {
		return s.ownAccount.name, s.ownAccount.password, request{description: "the attacker's own account", guessed: knownPassword}
	}
	if password = l.by.password; s.holderOf(l, knownPassword) == s.owner {
		password = s.password
	}
	if password == "" || s.makesMistake(l, knownPassword) {
		password = wrongGuess
	}
	return s.pickIdentifier(), password, s.presentGuess(l, knownPassword, password == s.password)
}

func (s *sequence) answerEmailCode(l *login) request {
	holder := s.holderOf(l, mailbox)
	readable := l.email.to != "" && (holder == s.owner || slices.Contains(holder.mailboxes, l.email.to))
	if !readable || s.makesMistake(l, mailbox) {
		l.step.fill(passwordCallback, wrongGuess)
		return s.presentGuess(l, mailbox, false)
	}
	l.step.fill(passwordCallback, l.email.secret)
	if l.emailedAt == s.revocations {
		return s.presentGuess(l, mailbox, true)
	}
	s.presentEmail(l)
	s.guesses.atLeast[mailbox] = 0
	return request{description: "an old code"}
}

func (s *sequence) answerTOTP(l *login) request {
	if !l.asOwnAccount && s.wantsRecoveryCode(l, app) {
		l.step.fill(confirmCallback, 1)
		return request{description: "use a recovery code"}
	}
	d, user := s.chooseDevice(s.holderOf(l, app), app), s.victim
	if l.asOwnAccount || d == nil && s.chance(20) {
		d, user = s.ownAccount.app, s.ownAccount.name
	}
	if d == nil || s.makesMistake(l, app) {
		l.step.fill(nameCallback, wrongGuess)
		return s.presentGuess(l, app, false)
	}
	rewindApps(s.t, s.realm.store, user)
	l.step.fill(nameCallback, d.computeCode())
	r := s.presentGuess(l, app, s.isEnrolled(d))
	if user != s.victim {
		r.description = "a code of the attacker's own account"
	}
	return r
}

func (s *sequence) answerRecoveryCode(l *login) request {
	list := s.chooseCodeList(s.holderOf(l, recoveryCode))
	if list == nil || s.makesMistake(l, recoveryCode) {
		l.step.fill(nameCallback, wrongGuess)
		return s.presentGuess(l, recoveryCode, false)
	}
	l.step.fill(nameCallback, list.unused[0])
	list.unused = list.unused[1:]
	return s.presentGuess(l, recoveryCode, s.areCodesValid(list))
}

func (s *sequence) answerPasskey(l *login) request {
	if l.step.has(confirmCallback) && s.wantsRecoveryCode(l, passkey) {
		l.step.fill(confirmCallback, 0)
		return request{description: "use a recovery code"}
	}
	d := s.chooseDevice(l.by, passkey)
	if d == nil || l.guess|l.lucky != 0 || l.by == s.owner && !s.isEnrolled(d) {
		l.step.fill(hiddenCallback, "unsupported")
		return request{description: "unsupported"}
	}
	l.step.fill(hiddenCallback, d.passkey.Authenticate(l.step.parsePasskeyData()))
	return s.presentDevice(l, d)
}

func (s *sequence) answerApproval(l *login) request {
	d := s.chooseDevice(l.by, phone)
	if d != nil && l.push != nil && !s.wantsRecoveryCode(l, phone) {
		post, err := d.phone.Respond(l.push.ID, l.push.Message, object{"challengeResponse": l.step.find(hiddenCallback).text("value")})
		if l.push = nil; err == nil { // otherwise the notification was for another phone
			s.postFromPhone(post)
			s.unapprovedPushes = 0
			return s.presentDevice(l, d)
		}
	}
	if l.guess|l.lucky == 0 && l.by == s.attacker && s.chance(20) {
		return request{description: "wait"}
	}
	l.step.fill(confirmCallback, 0)
	return request{description: "use a recovery code"}
}

func (s *sequence) postFromPhone(post phonetest.Request) {
	s.server.send(s.t, http.MethodPost, post.URL, http.Header{"Accept-Api-Version": {phonetest.APIVersion}}, post)
}

// presentDevice records that a login presents a passkey or a phone.
func (s *sequence) presentDevice(l *login, d *device) request {
	if !s.isEnrolled(d) {
		return request{description: "a removed " + d.method.list()[0]}
	}
	l.shown |= d.method
	return request{description: "the " + d.method.list()[0]}
}

// answerProvider logs in at the identity provider. It uses a linked account if the party has one and has yet to
// authenticate. Otherwise it uses a new account, which may claim the victim's email address.
func (s *sequence) answerProvider(l *login) request {
	subject, address, description := "", s.stored.email, "a linked account"
	if i := slices.IndexFunc(l.by.subjects, s.isLinked); i >= 0 && (l.journey != "AddProvider" || l.shown == 0) {
		subject, l.shown = l.by.subjects[i], l.shown|provider
	} else {
		if subject = s.createSubject(l.by); l.by == s.attacker && s.chance(25) {
			address = s.generateEmailAddress()
		}
		l.newLink, description = providerName+"-"+subject, "a new account with "+address
	}
	to, err := url.Parse(l.step.find(redirectCallback).text("redirectUrl"))
	must(s.t, err)
	code := url.Values{"sub": {subject}, "email": {address}, "groups": claimedGroups, "nonce": {to.Query().Get("nonce")}}
	return request{description: description, query: url.Values{"code": {code.Encode()}, "state": {to.Query().Get("state")}}}
}

// answerProfile fills in attributes. The email address is the victim's, or a new one of the party.
func (s *sequence) answerProfile(l *login) request {
	address := s.stored.email
	if l.journey == "UpdateMail" || l.by == s.attacker && s.chance(25) {
		address = s.createMailbox(l.by)
	}
	for _, c := range l.step.Callbacks {
		if c.Input[0].Value = "Lee"; c.text("name") == "mail" {
			c.Input[0].Value = address
		}
	}
	return request{description: address}
}

// choiceLabels maps a word of each choice of second factor to its method.
var choiceLabels = map[string]methods{"passkey": passkey, "app": app, "phone": phone, "code": recoveryCode}

func (s *sequence) answerChoice(l *login) request {
	st := l.step
	switch {
	case st.has(providerCallback):
		st.fill(providerCallback, providerName)
		return request{description: providerName}
	case st.has(confirmCallback):
		if l.by == s.attacker && s.chance(15) {
			st.fill(confirmCallback, 1)
			return request{description: "no"}
		}
		st.fill(confirmCallback, 0)
		return request{description: "yes"}
	}
	choices := st.find(choiceCallback).value("choices").([]any)
	wanted := ^l.avoid
	switch {
	case l.guess|l.lucky != 0:
		wanted = l.guess | l.lucky
	case l.by == s.owner && !s.wantsRecoveryCode(l, 0):
		wanted &^= recoveryCode
	}
	order := s.rand.Perm(len(choices))
	chosen := order[max(0, slices.IndexFunc(order, func(i int) bool {
		words := strings.Fields(choices[i].(string))
		return choiceLabels[words[len(words)-1]]&wanted != 0
	}))]
	st.fill(choiceCallback, chosen)
	return request{description: choices[chosen].(string)}
}
