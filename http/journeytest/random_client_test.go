package journeytest

import (
	"context"
	"encoding/base32"
	"encoding/hex"
	"fmt"
	"math/rand/v2"
	"net/url"
	"regexp"
	"runtime/debug"
	"slices"
	"strings"

	"sojourn/actors/account"
	"sojourn/actors/callback"
	"sojourn/internal/users/factor"
	"sojourn/internal/users/identity"
	"sojourn/internal/users/passkey"
)

const (
	maxRequests = 14
	newPassword = "a-password-that-eve-chose"
	heldCookie  = "held-cookie"
)

var oneTimeCodePattern = regexp.MustCompile(`(?:code: |oneTimePassword:)(\d+)`)

// randomClient runs one login with random answers. It has the attacker's credentials, session, devices and
// mailboxes, but only the victim's name, email address and phone number.
type randomClient struct {
	*localDriver

	random *rand.Rand
	// session is the attacker's session. Request i carries it if bit i of sessionRequests is set.
	session         map[string]string
	sessionRequests uint

	passwords []string        // all of these lists have the newest entry last
	codes     []string        // one-time codes
	apps      []factor.Device // authenticator apps
	hasLink   bool            // the last request has sent a link to one of the client's mailboxes
	entered   string          // the user whom the client has named last
	requests  []sentRequest
}

// sentRequest records a request for the report of a failure.
type sentRequest struct {
	action, headerName string
	hasSession         bool
	asked              []callback.Callback
	answers            []callback.Answer
}

func (r sentRequest) String() string {
	text := fmt.Sprintf("%s (session: %t, username header: %s)", r.action, r.hasSession, r.headerName)
	for i, a := range r.answers {
		if len(a.Values) > 0 {
			prompt, _ := r.asked[i].Out("prompt").(string)
			text += fmt.Sprintf("; %s %q: %.40s", a.Type, prompt, fmt.Sprint(a.Values[0]))
		}
	}
	return text
}

// run continues the login until it ends, or until the client cannot continue. It returns a panic as an error.
func (c *randomClient) run(ctx context.Context) (r reply, err error) {
	defer func() {
		if cause := recover(); cause != nil {
			err = fmt.Errorf("panic: %v\n%s", cause, debug.Stack())
		}
	}()
	c.prepareRequest(sentRequest{action: "start"})
	r, err = c.start(ctx)
	for err == nil && r.result == "" && len(c.requests) < maxRequests {
		c.readMailboxes()
		if r.suspended && !c.hasLink {
			break
		}
		if r.suspended {
			c.prepareRequest(sentRequest{action: "open the link"})
			r, err = c.resume(ctx, false)
			continue
		}
		action := c.actOutOfBand(ctx, r.callbacks)
		answers := make([]callback.Answer, len(r.callbacks))
		for i, asked := range r.callbacks {
			answers[i] = c.chooseAnswer(asked, r.callbacks)
		}
		c.prepareRequest(sentRequest{action: action, asked: r.callbacks, answers: answers})
		r, err = c.answer(ctx, answers)
	}
	return r, err
}

// prepareRequest sets the session and the headers of the next request, and records it.
func (c *randomClient) prepareRequest(r sentRequest) {
	r.hasSession = c.sessionRequests>>len(c.requests)&1 == 1
	r.headerName = c.chooseUser()
	if c.random.IntN(5) == 0 {
		r.action = c.editOwnProfile() + ", then " + r.action
	}
	c.requests = append(c.requests, r)
	c.env.Request.Session = nil
	if r.hasSession {
		c.env.Request.Session = c.session
	}
	c.env.Request.Headers = map[string][]string{
		"Cookie": {"session-jwt=" + heldCookie}, "X-Openam-Username": {r.headerName}, "X-Openam-Password": {passwordOf(attackerName)},
	}
}

// editOwnProfile changes the attacker's account, as another request could during the login, and describes the change.
func (c *randomClient) editOwnProfile() string {
	attribute := pick(c.random, identity.AttributeEmail, identity.AttributeEmail, backupAttribute, phoneAttribute, "cn", "description")
	values := []string{pick(c.random, victimName, emailOf(victimName), emailOf(unusedName), phoneOf(victimName))}
	if c.random.IntN(2) == 0 {
		values = slices.Insert(values, 0, emailOf(attackerName))
	}
	user := c.sandbox.users.byKey[attackerName]
	attributes := account.Actor{SelfService: true}.TrackUnverifiedEmail(user, map[string][]string{attribute: values})
	c.sandbox.users.byKey[attackerName] = identity.Apply(user, identity.SetAttributes{Attributes: attributes})
	return fmt.Sprint("set the own ", attribute, " to ", values)
}

// readMailboxes collects the codes and links in all messages that did not go to the victim.
func (c *randomClient) readMailboxes() {
	c.hasLink = false
	for _, m := range c.sandbox.sentEmails {
		if m.to != emailOf(victimName) && !strings.HasPrefix(phoneOf(victimName), m.to) { // a webhook gets only the number
			c.hasLink = c.hasLink || strings.Contains(m.body, "suspendedId=")
			c.collectCode(m.body)
		}
	}
	c.sandbox.sentEmails = nil
}

func (c *randomClient) collectCode(text string) {
	if match := oneTimeCodePattern.FindStringSubmatch(text); match != nil {
		c.codes = append(c.codes, match[1])
	}
}

// actOutOfBand uses the phone or the identity provider if the login waits for one, and describes the action. If
// the action fails, the login only takes another outcome.
func (c *randomClient) actOutOfBand(ctx context.Context, asked []callback.Callback) string {
	switch {
	case slices.ContainsFunc(asked, func(cb callback.Callback) bool { return cb.Type == callback.Redirect }):
		claims := map[string]any{
			"sub": pick(c.random, attackerName, unusedName), "email": emailOf(c.chooseUser()), "preferred_username": c.chooseUser(),
			"given_name": "Eve", "family_name": "Example",
		}
		c.signInAtProvider(claims, asked)
		return fmt.Sprint("sign in at the identity provider as ", claims)
	case findPushQRCode(asked) != "":
		c.actOnPhone(ctx, actionScan, asked)
		return "scan the QR code"
	case c.sandbox.lastPush != nil:
		c.actOnPhone(ctx, actionApprove, asked)
		c.sandbox.lastPush = nil
		return "approve with the attacker's phone"
	}
	return "answer"
}

func (c *randomClient) chooseUser() string {
	return pick(c.random, attackerName, attackerName, attackerName, victimName, victimName, victimName, unusedName)
}

// enterUser returns the user to name in a text field. Attacks mix two accounts, so it tends to alternate.
func (c *randomClient) enterUser() string {
	switch alternates := c.random.IntN(2) == 0; {
	case alternates && c.entered == attackerName:
		c.entered = victimName
	case alternates && c.entered == victimName:
		c.entered = attackerName
	default:
		c.entered = c.chooseUser()
	}
	return c.entered
}

// pickRecent returns a random entry of a list, and prefers the last.
func pickRecent[T any](random *rand.Rand, list []T) T {
	return pick(random, list[len(list)-1], pick(random, list...))
}

// chooseAnswer answers one callback of a page. Inputs that the client does not understand keep their initial value.
func (c *randomClient) chooseAnswer(asked callback.Callback, page []callback.Callback) callback.Answer {
	a := callback.Answer{Type: asked.Type}
	for _, input := range asked.Input {
		value := input.Value
		if number, isInt := value.(int); isInt {
			value = float64(number)
		}
		a.Values = append(a.Values, value)
	}
	switch asked.Type {
	case callback.Name, callback.CreateUsername, callback.Password, callback.CreatePassword, callback.StringAttribute:
		a.Values[0] = c.chooseText(asked)
	case callback.Choice:
		a.Values[0] = float64(c.random.IntN(len(asked.Options())))
	case callback.Confirmation:
		if page[0].Type == callback.TextOutput && len(page) == 2 || c.random.IntN(6) == 0 { // otherwise the buttons skip an input
			a.Values[0] = float64(c.random.IntN(len(asked.Options())))
		}
	case callback.Terms, callback.Consent:
		a.Values[0] = true
	case callback.Question:
		a.Values = []any{fmt.Sprint("Question ", c.random.Uint32()), answerOf(attackerName)}
	case callback.Captcha:
		a.Values[0] = "solved"
	case callback.ProviderChoice:
		a.Values[0] = providerName
	case callback.DeviceProfile:
		a.Values[0] = `{"identifier": "laptop", "metadata": {}, "location": {"latitude": 1, "longitude": 1}}`
	case callback.Metadata:
		c.collectCode(fmt.Sprint(asked.Out("data")))
	case callback.HiddenValue:
		c.scanAppSecret(asked)
		if asked.Out("id") == "webAuthnOutcome" {
			a.Values[0] = c.usePasskey(page)
		}
	}
	return a
}

// chooseText returns the answer for a text field.
func (c *randomClient) chooseText(asked callback.Callback) string {
	prompt, _ := asked.Out("prompt").(string)
	switch {
	case c.random.IntN(12) == 0:
		return pick(c.random, "", "wrong")
	case prompt == "One Time Password":
		return pick(c.random, "wrong", pickRecent(c.random, c.codes), c.codes[len(c.codes)-1], c.codes[len(c.codes)-1])
	case prompt == "Enter verification code":
		c.sandbox.now = c.sandbox.now.Add(totpPeriod)
		return pickRecent(c.random, c.apps).TOTPCode(c.sandbox.now, totpPeriod)
	case prompt == "Recovery Code":
		return recoveryCode
	case strings.HasPrefix(prompt, "Question"):
		return answerOf(attackerName)
	case asked.Type == callback.Password && prompt == "Password":
		return pickRecent(c.random, c.passwords)
	case asked.Type == callback.Password, asked.Type == callback.CreatePassword:
		c.passwords = append(c.passwords, newPassword)
		return newPassword
	case asked.Out("name") == phoneAttribute:
		return phoneOf(c.enterUser())
	}
	if wantsEmail, obeys := asked.Out("name") == "mail" || asked.Out("name") == backupAttribute, c.random.IntN(5) > 0; wantsEmail == obeys {
		return emailOf(c.enterUser())
	}
	return c.enterUser()
}

// scanAppSecret adds an authenticator app if the callback holds the URI of a QR code.
func (c *randomClient) scanAppSecret(asked callback.Callback) {
	value, _ := asked.Out("value").(string)
	if uri, err := url.Parse(value); err == nil && uri.Scheme == "otpauth" {
		secret, _ := base32.StdEncoding.WithPadding(base32.NoPadding).DecodeString(uri.Query().Get("secret"))
		var app factor.Device
		app.Secret = factor.Secret(hex.EncodeToString(secret))
		c.apps = append(c.apps, app)
	}
}

// usePasskey registers the attacker's passkey or signs with it, sometimes under the victim's user handle.
func (c *randomClient) usePasskey(page []callback.Callback) string {
	if c.random.IntN(6) == 0 {
		return pick(c.random, "unsupported", "ERROR::NotAllowedError:cancelled")
	}
	c.sandbox.passkey.UserHandle = passkey.UserHandle(pick(c.random, attackerName, attackerName, victimName))
	response, _ := c.deviceAnswer(devicePasskey, page) // only an authenticator app can fail
	return response
}
