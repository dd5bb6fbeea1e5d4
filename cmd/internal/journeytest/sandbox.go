package journeytest

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"sojourn/actors/account"
	"sojourn/actors/catalog"
	"sojourn/actors/effect"
	"sojourn/actors/script"
	"sojourn/actors/script/machine"
	"sojourn/cts/clientside"
	"sojourn/cts/token"
	"sojourn/internal/mail"
	"sojourn/internal/realm"
	"sojourn/internal/users/factor/phonetest"
	"sojourn/internal/users/passkey"
	"sojourn/internal/users/passkey/passkeytest"
)

// world is all that a journey finds outside itself, in one case.
type world struct {
	documents

	users  users
	now    time.Time
	chance *rand.ChaCha8
	runner *effect.Runner

	passkey *passkeytest.Authenticator
	phone   phonetest.Phone
	pushes  *effect.Pushes
	pushed  map[string]string // last

	calls    []call // that are still to be made
	asked    int
	mails    []sent
	template string // that was read last
	faults   []string
	log      bytes.Buffer
}

// noon is when every case begins.
func noon() time.Time { return time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC) }

func newWorld(f *File, c *Case, d documents, programs *catalog.Catalog) (*world, error) {
	w := &world{documents: d, phone: newPhone(), now: noon(), passkey: newPasskey(), chance: rand.NewChaCha8([32]byte{1}), calls: c.calls}
	now := func() time.Time { return w.now }
	var err error
	if w.users, err = newUsers(f.Realm, f.users, now); err != nil {
		return nil, err
	}
	w.users.readOnly = c.readOnly
	given := func(all map[string]string) func(string) (string, bool) {
		return func(name string) (string, bool) { text, ok := all[name]; return text, ok }
	}
	logger := slog.New(slog.NewTextHandler(&w.log, &slog.HandlerOptions{Level: slog.LevelDebug, ReplaceAttr: brief}))
	for name, members := range f.users {
		if slices.Contains(members["devices"], thePasskey) {
			w.passkey.UserHandle = passkey.UserHandle(name)
		}
	}
	scripts, err := effect.NewScripts(effect.ScriptsConfig{
		SendRequest: w.Call, Tokens: tokens{}, Key: []byte("a case"), Variable: given(f.variables), Secret: given(f.secrets),
		CookieName: "iPlanetDirectoryPro", Run: machine.DefaultLimits().Run, Log: logger, Now: now, Rand: w.chance,
	})
	if err != nil {
		return nil, err
	}
	w.pushes, err = effect.NewPushes(effect.PushesConfig{Tokens: tokens{}, Key: []byte("a case"), Users: w.users, Gateway: w.gateway, BaseURL: origin, Now: now, Rand: w.chance})
	if err != nil {
		return nil, err
	}
	w.runner, err = effect.New(effect.Config{
		Editor: account.Editor{Hash: hashPassword, Now: now},
		Users:  w.users, Suffix: "ou=am-config", Host: host, Meter: &effect.Meters{}, Cookies: cookies{}, Mail: w, Documents: w, LookupPlaceholder: given(f.variables), Scripts: scripts, Logger: logger,
		Providers: providers{}, Pushes: w.pushes, LoadScript: programs.LoadScript,
	})
	return w, err
}

// brief leaves out of the log what is the same in all its lines.
func brief(_ []string, a slog.Attr) slog.Attr {
	switch a.Key {
	case slog.TimeKey, "realm":
		return slog.Attr{}
	}
	return a
}

// said is what scripts and effects have logged, a line each.
func (w *world) said() []string {
	return strings.FieldsFunc(w.log.String(), func(r rune) bool { return r == '\n' })
}

func (w *world) fault(format string, args ...any) {
	w.faults = append(w.faults, fmt.Sprintf(format, args...))
}

// Call answers a script from the case.
func (w *world) Call(_ context.Context, r script.Request) (script.Response, error) {
	w.asked++
	made := r.Method + " " + r.URL
	if len(w.calls) == 0 {
		w.fault("call %d: %s was made, but the case defines no response for it", w.asked, made)
		return script.Response{}, &script.Error{Text: "the case defines no response for " + made}
	}
	c := w.calls[0]
	if c.request != made {
		w.fault("call %d: %s was made, expected %s", w.asked, made, c.request)
		return script.Response{}, &script.Error{Text: "the case expects " + c.request + ", not " + made}
	}
	w.calls = w.calls[1:]
	if c.sent.any != nil {
		var body any = r.Body
		if _, text := c.sent.any.(string); !text && json.Unmarshal([]byte(r.Body), &body) != nil {
			body = r.Body
		}
		for _, text := range differences("sent", body, c.sent.any) {
			w.fault("call %d, %s: %s", w.asked, made, text)
		}
	}
	if c.down {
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

// Document notes which template a mail is made of: it is read just before the mail is sent.
func (w *world) Document(ctx context.Context, kind realm.DocumentKind, r realm.Name, id string) (realm.Document, error) {
	switch kind {
	case realm.KindEmailTemplate:
		w.template = id
	case realm.KindWebhook: // what it passes on is among the mails
		return realm.Document{Kind: kind, Realm: r, ID: id}, nil
	default:
	}
	return w.documents.Document(ctx, kind, r, id)
}

// Send keeps a mail, unless it is to nobody.
func (w *world) Send(m mail.Message) error {
	if m.To == "" {
		return nil
	}
	w.mails = append(w.mails, sent{template: w.template, to: m.To, subject: m.Subject, text: m.Body})
	return nil
}

// tokens are what scripts note of their calls, or messages to phones.
type tokens map[token.ID]token.Token

func (t tokens) Token(ctx context.Context, k token.Kind, id token.ID, _ uint64) (token.Token, error) {
	return t.LatestToken(ctx, k, id)
}

func (t tokens) LatestToken(_ context.Context, _ token.Kind, id token.ID) (token.Token, error) {
	found, ok := t[id]
	if !ok {
		return found, token.ErrNotFound
	}
	return found, nil
}

func (t tokens) PutToken(_ context.Context, p token.Put) (token.Token, bool, error) {
	t[p.ID] = token.Token{Kind: p.Kind, ID: p.ID, Seq: p.Seq + 1, Expires: p.Expires, Body: p.Body}
	return t[p.ID], true, nil
}

// cookies makes persistent cookies that nobody brings back: a case is one journey.
type cookies struct{}

func (cookies) Seal(clientside.Purpose, realm.ClientSide, clientside.Content) (string, error) {
	return "a-persistent-cookie", nil
}

func (cookies) Open(clientside.Purpose, string) (clientside.Content, error) {
	return clientside.Content{}, errors.New("persistent cookies are not supported in test cases")
}

// check compares what has happened with what the case says.
func (w *world) check(c *Case) []string {
	faults := w.faults
	for i, left := range w.calls {
		faults = append(faults, fmt.Sprintf("call %d was not made: %s", w.asked+i+1, left.request))
	}
	if c.mails != nil {
		for i := range max(len(c.mails), len(w.mails)) {
			switch {
			case i >= len(c.mails):
				faults = append(faults, fmt.Sprintf("email %d was sent, but not expected: template %q to %s", i+1, w.mails[i].template, w.mails[i].to))
			case i >= len(w.mails):
				faults = append(faults, fmt.Sprintf("email %d was not sent: template %q to %s", i+1, c.mails[i].template, c.mails[i].to))
			default:
				for _, text := range w.mails[i].differences(c.mails[i]) {
					faults = append(faults, fmt.Sprintf("email %d: %s", i+1, text))
				}
			}
		}
	}
	for _, name := range sorted(c.stored) {
		who, err := w.users.Lookup(context.Background(), "", name)
		if err != nil {
			faults = append(faults, fmt.Sprintf("stored: there is no user %s", name))
			continue
		}
		has := map[string][]string{"password": {string(who.Hash)}, "status": {strings.ToLower(string(who.Status))}}
		maps.Copy(has, who.Attributes)
		for _, attribute := range sorted(c.stored[name]) {
			want, got := strings.Join(c.stored[name][attribute], ", "), strings.Join(has[attribute], ", ")
			if want != got {
				faults = append(faults, fmt.Sprintf("stored: %s of %s is %q, expected %q", attribute, name, got, want))
			}
		}
	}
	return faults
}

func (m sent) differences(want sent) []string {
	var faults []string
	for _, part := range []struct{ name, got, want string }{{"template", m.template, want.template}, {"to", m.to, want.to}, {"subject", m.subject, want.subject}} {
		if part.want != "" && part.got != part.want {
			faults = append(faults, fmt.Sprintf("%s is %q, expected %q", part.name, part.got, part.want))
		}
	}
	if !strings.Contains(m.text, want.text) {
		faults = append(faults, fmt.Sprintf("%q is not in the body %q", want.text, m.text))
	}
	return faults
}
