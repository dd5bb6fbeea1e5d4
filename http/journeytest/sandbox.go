package journeytest

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"math/rand/v2"
	"strings"
	"time"

	"sojourn/actors/account"
	"sojourn/actors/catalog"
	"sojourn/actors/effect"
	"sojourn/actors/script"
	"sojourn/cts/clientside"
	"sojourn/cts/token"
	"sojourn/internal/mail"
	"sojourn/internal/realm"
	"sojourn/internal/users/factor/phonetest"
	"sojourn/internal/users/passkey"
	"sojourn/internal/users/passkey/passkeytest"
)

// sandbox simulates everything outside the journey for one test case: users, configuration, the
// clock, randomness, devices, HTTP servers and email.
type sandbox struct {
	documentStore

	users  userStore
	now    time.Time
	random *rand.ChaCha8
	runner *effect.Runner

	cookies  fakeCookies
	passkey  *passkeytest.Authenticator
	phone    phonetest.Phone
	pushes   *effect.Pushes
	lastPush map[string]string // most recent push message

	pendingCalls []httpCall // expected HTTP calls that have not been made yet
	// chooseResponse, if set, supplies the response to a request that the test case does not list.
	chooseResponse func(script.Request) httpCall
	callCount      int
	sentEmails     []email
	lastTemplate   string // ID of the email template that was read most recently
	failures       []string
	log            boundedLog
}

// startTime returns the fixed time at which every test case starts.
func startTime() time.Time { return time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC) }

// newSandbox returns the simulated environment for test case c: a fake clock, in-memory users,
// simulated MFA devices, and fakes that capture emails and HTTP calls.
func newSandbox(f *File, c *Case, d documentStore, programs *catalog.Catalog, runScript ScriptFunc) (*sandbox, error) {
	sb := &sandbox{documentStore: d, cookies: fakeCookies{}, phone: newPhone(), now: startTime(), passkey: newPasskey(), random: rand.NewChaCha8([32]byte{1}), pendingCalls: c.calls}
	now := func() time.Time { return sb.now }
	var err error
	if sb.users, err = newUserStore(f.Realm, f.users, now); err != nil {
		return nil, err
	}
	sb.users.readOnly = c.readOnly
	logger := slog.New(slog.NewTextHandler(&sb.log, &slog.HandlerOptions{Level: slog.LevelDebug, ReplaceAttr: dropConstantAttrs}))
	for _, name := range sortedKeys(f.users) {
		if f.users[name].owns(devicePasskey) {
			sb.passkey.UserHandle = passkey.UserHandle(name)
		}
	}
	scripts, err := effect.NewScripts(effect.ScriptsConfig{
		SendRequest: sb.Call, Tokens: tokenStore{}, Key: []byte("a case"), Variable: f.lookupIn(f.variables), Secret: f.lookupIn(f.secrets),
		CookieName: "iPlanetDirectoryPro", Run: runScript, Log: logger, Now: now, Rand: sb.random,
	})
	if err != nil {
		return nil, err
	}
	sb.pushes, err = effect.NewPushes(effect.PushesConfig{Tokens: tokenStore{}, Key: []byte("a case"), Users: sb.users, Gateway: sb.capturePush, BaseURL: func() string { return loginOrigin }, Now: now, Rand: sb.random})
	if err != nil {
		return nil, err
	}
	sb.runner, err = effect.New(effect.Config{
		Editor: account.Editor{Hash: hashAsPlaintext, Now: now, Recipients: programs.Recipients},
		Users:  sb.users, Suffix: "ou=am-config", Host: loginHost, Meter: &effect.Meters{}, Cookies: sb.cookies, Mail: sb, Documents: sb, LookupPlaceholder: f.lookupIn(f.variables), Scripts: scripts, Logger: logger,
		Providers: fakeProviders{}, Pushes: sb.pushes, LoadScript: programs.LoadScript, Directories: fakeDirectory{userStore: sb.users, file: f}, AnswerHasher: plaintextHasher{},
	})
	return sb, err
}

// lookupIn returns a function that looks a name up in each of the maps in turn.
func (f *File) lookupIn(sources ...map[string]string) func(name string) (string, bool) {
	return func(name string) (string, bool) {
		for _, values := range sources {
			if value, ok := values[name]; ok {
				return value, true
			}
		}
		f.reportGap("the sandbox has no value for " + truncate(name, maxTextBytes))
		return "", false
	}
}

func (f *File) reportGap(gap string) {
	if f.onGap != nil {
		f.onGap(gap)
	}
}

// dropConstantAttrs is an slog ReplaceAttr function that removes the time and the realm, which add
// nothing to a test's log.
func dropConstantAttrs(_ []string, a slog.Attr) slog.Attr {
	switch a.Key {
	case slog.TimeKey, "realm":
		return slog.Attr{}
	}
	return a
}

// logLines returns the lines that scripts and node effects have logged.
func (sb *sandbox) logLines() []string {
	return strings.FieldsFunc(sb.log.String(), func(r rune) bool { return r == '\n' })
}

func (sb *sandbox) addFailure(format string, args ...any) {
	sb.failures = append(sb.failures, fmt.Sprintf(format, args...))
}

// Call handles a script's HTTP request. It compares the request with the test case's next expected
// call, and returns that call's response. An unexpected request is recorded as a test failure.
func (sb *sandbox) Call(_ context.Context, r script.Request) (script.Response, error) {
	sb.callCount++
	if sb.callCount > maxCalls || len(r.URL) > maxURLBytes {
		return script.Response{}, &script.Error{Text: fmt.Sprintf("a test allows %d HTTP calls, with URLs of up to %d bytes", maxCalls, maxURLBytes)}
	}
	request := r.Method + " " + r.URL
	if sb.chooseResponse != nil {
		sb.pendingCalls = []httpCall{sb.chooseResponse(r)}
	}
	if len(sb.pendingCalls) == 0 {
		sb.addFailure("call %d: %s was made, but the case defines no response for it", sb.callCount, request)
		return script.Response{}, &script.Error{Text: "the case defines no response for " + request}
	}
	c := sb.pendingCalls[0]
	if c.request != request {
		sb.addFailure("call %d: %s was made, expected %s", sb.callCount, request, c.request)
		return script.Response{}, &script.Error{Text: "the case expects " + c.request + ", not " + request}
	}
	sb.pendingCalls = sb.pendingCalls[1:]
	if c.wantBody.any != nil {
		var body any = r.Body
		if _, text := c.wantBody.any.(string); !text && json.Unmarshal([]byte(r.Body), &body) != nil {
			body = r.Body
		}
		for _, text := range diffValues("sent", body, c.wantBody.any) {
			sb.addFailure("call %d, %s: %s", sb.callCount, request, text)
		}
	}
	if c.unreachable {
		return script.Response{}, errors.New("the case simulates an outage of this server")
	}
	headers := map[string][]string{}
	body, text := c.body.any.(string)
	if !text && c.body.any != nil {
		raw, err := json.Marshal(c.body.any)
		if err != nil {
			return script.Response{}, err
		}
		body, headers["Content-Type"] = string(raw), []string{"application/json"}
	}
	for name, values := range c.headers {
		headers[name] = values
	}
	return script.Response{Status: c.status, Headers: headers, Body: body}, nil
}

// Document returns a configuration document for the test; every webhook is treated as existing. If
// the document is an email template, Document remembers its ID, so that the email that is sent next
// can be attributed to that template.
func (sb *sandbox) Document(ctx context.Context, kind realm.DocumentKind, r realm.Name, id string) (realm.Document, error) {
	switch kind {
	case realm.KindEmailTemplate:
		sb.lastTemplate = id
	case realm.KindWebhook: // every webhook exists, and its messages are captured as emails
		return realm.Document{Kind: kind, Realm: r, ID: id}, nil
	default:
	}
	return sb.documentStore.Document(ctx, kind, r, id)
}

// Send records an email instead of sending it. A message without a recipient is ignored.
func (sb *sandbox) Send(m mail.Message) error {
	if m.To == "" {
		return nil
	}
	if len(sb.sentEmails) == maxEmails {
		return &mail.PermanentError{Reason: fmt.Sprintf("a test allows %d emails", maxEmails)}
	}
	sb.sentEmails = append(sb.sentEmails, email{
		template: sb.lastTemplate, to: truncate(m.To, maxTextBytes), subject: truncate(m.Subject, maxTextBytes), body: truncate(m.Body, maxEmailBytes),
	})
	return nil
}

// tokenStore is an in-memory token store for the records of scripts' HTTP calls and for push
// messages.
type tokenStore map[token.ID]token.Token

func (t tokenStore) Token(ctx context.Context, k token.Kind, id token.ID, _ uint64) (token.Token, error) {
	return t.LatestToken(ctx, k, id)
}

// LatestToken returns the token with the given ID from the test's in-memory store, whatever its
// kind, or token.ErrNotFound.
func (t tokenStore) LatestToken(_ context.Context, _ token.Kind, id token.ID) (token.Token, error) {
	found, ok := t[id]
	if !ok {
		return found, token.ErrNotFound
	}
	return found, nil
}

func (t tokenStore) PutToken(_ context.Context, p token.Put) (token.Token, bool, error) {
	t[p.ID] = token.Token{Kind: p.Kind, ID: p.ID, Seq: p.Seq + 1, Expires: p.Expires, Body: p.Body}
	return t[p.ID], true, nil
}

// fakeCookies holds the content of remember-me cookies by their value, instead of encrypting it.
type fakeCookies map[string]clientside.Content

// issuedCookie is the value of the remember-me cookie that was issued last.
const issuedCookie = "a-persistent-cookie"

func (f fakeCookies) Seal(_ clientside.Purpose, _ realm.ClientSide, content clientside.Content) (string, error) {
	f[issuedCookie] = content
	return issuedCookie, nil
}

func (f fakeCookies) Open(_ clientside.Purpose, value string) (clientside.Content, error) {
	content, issued := f[value]
	if !issued {
		return content, errors.New("the sandbox has not issued this persistent cookie")
	}
	return content, nil
}

// checkExpectations compares the HTTP calls, sent emails and stored users with what the test case
// expects, and returns a message for each difference.
func (sb *sandbox) checkExpectations(c *Case) []string {
	failures := sb.failures
	for i, pending := range sb.pendingCalls {
		failures = append(failures, fmt.Sprintf("call %d was not made: %s", sb.callCount+i+1, pending.request))
	}
	if c.wantEmails != nil {
		for i := range max(len(c.wantEmails), len(sb.sentEmails)) {
			switch {
			case i >= len(c.wantEmails):
				failures = append(failures, fmt.Sprintf("email %d was sent, but not expected: template %q to %s", i+1, sb.sentEmails[i].template, sb.sentEmails[i].to))
			case i >= len(sb.sentEmails):
				failures = append(failures, fmt.Sprintf("email %d was not sent: template %q to %s", i+1, c.wantEmails[i].template, c.wantEmails[i].to))
			default:
				for _, diff := range sb.sentEmails[i].diff(c.wantEmails[i]) {
					failures = append(failures, fmt.Sprintf("email %d: %s", i+1, diff))
				}
			}
		}
	}
	for _, name := range sortedKeys(c.wantUsers) {
		user, err := sb.users.Lookup(context.Background(), "", name)
		if err != nil {
			failures = append(failures, fmt.Sprintf("stored: there is no user %s", name))
			continue
		}
		actual := map[string][]string{"password": {string(user.Hash)}, "status": {strings.ToLower(string(user.Status))}}
		maps.Copy(actual, user.Attributes)
		for _, attribute := range sortedKeys(c.wantUsers[name]) {
			want, got := strings.Join(c.wantUsers[name][attribute], ", "), strings.Join(actual[attribute], ", ")
			if want != got {
				failures = append(failures, fmt.Sprintf("stored: %s of %s is %q, expected %q", attribute, name, got, want))
			}
		}
	}
	return failures
}

// diff returns a message for each field of the email that does not match want. Empty fields of want
// are ignored, and its body only has to be a substring.
func (m email) diff(want email) []string {
	var failures []string
	for _, part := range []struct{ name, got, want string }{{"template", m.template, want.template}, {"to", m.to, want.to}, {"subject", m.subject, want.subject}} {
		if part.want != "" && part.got != part.want {
			failures = append(failures, fmt.Sprintf("%s is %q, expected %q", part.name, part.got, part.want))
		}
	}
	if !strings.Contains(m.body, want.body) {
		failures = append(failures, fmt.Sprintf("%q is not in the body %q", want.body, m.body))
	}
	return failures
}
