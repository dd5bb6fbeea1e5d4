package notify_test

import (
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"sojourn/actors/account"
	"sojourn/actors/notify"
	"sojourn/cts/session"
	"sojourn/internal/mail"
	"sojourn/internal/realm"
	"sojourn/internal/unavailable"
	"sojourn/internal/users/identity"
)

const suffix = "dc=example"

// fixture is a Notifier with a realm in memory. Use it inside a synctest bubble.
type fixture struct {
	*notify.Notifier

	mu               sync.Mutex
	settings         realm.Settings
	template         string
	readErr, sendErr error
	sent             []mail.Message
	log              strings.Builder
}

func (f *fixture) Write(line []byte) (int, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.log.Write(line)
}

func (f *fixture) send(m mail.Message) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.sendErr == nil {
		f.sent = append(f.sent, m)
	}
	return f.sendErr
}

func (f *fixture) readSettings(context.Context, realm.Name) (*realm.Settings, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return &f.settings, f.readErr
}

func (f *fixture) readTemplate(_ context.Context, kind realm.DocumentKind, _ realm.Name, id string) (realm.Document, error) {
	if f.template == "" || kind != realm.KindEmailTemplate || id != "securityNotification" {
		return realm.Document{}, realm.ErrNoDocument
	}
	return realm.Document{Body: json.RawMessage(f.template)}, nil
}

// runWithNotifier runs a subtest with a new fixture.
func runWithNotifier(t *testing.T, name string, test func(*testing.T, *fixture)) {
	t.Helper()
	t.Run(name, func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			f := &fixture{settings: realm.DefaultSettings()}
			var err error
			f.Notifier, err = notify.New(notify.Config{
				Send: f.send, Settings: f.readSettings, Document: f.readTemplate, Site: "login.example.com", UserSuffix: suffix,
				Value: func(name string) (string, bool) { return "security@example.com", name == "esv.from" },
				Log:   notify.ThrottleLog(slog.New(slog.NewTextHandler(f, nil))).With("part", "notifications"),
			})
			if err != nil {
				t.Fatal(err)
			}
			defer f.Close()
			test(t, f)
		})
	})
}

// emailsFor reports an event and returns the emails that it causes.
func (f *fixture) emailsFor(e account.Event) []mail.Message {
	f.sent = nil
	f.Notify(e)
	synctest.Wait()
	return f.sent
}

// emailFor reports an event that must cause exactly one email.
func (f *fixture) emailFor(t *testing.T, e account.Event) mail.Message {
	t.Helper()
	sent := f.emailsFor(e)
	if len(sent) != 1 {
		t.Fatalf("got %d emails, want 1", len(sent))
	}
	return sent[0]
}

// passwordChange returns the event of ann changing her own password.
func passwordChange() account.Event {
	ann := func(hash identity.Hash) identity.Identity {
		return identity.Identity{Realm: "/shop", Name: "Ann", Hash: hash, Attributes: map[string][]string{"mail": {"ann@example.com"}}}
	}
	return account.Event{
		Before: ann("old-hash"), After: ann("new-hash"), Changes: account.Changes{Password: true},
		Actor: account.Actor{Cause: session.Cause{By: realm.Name("/shop").UniversalID("ann", suffix)}},
	}
}

func TestRecipients(t *testing.T) {
	emailChange := func(before, after []string) func(*account.Event) {
		return func(e *account.Event) {
			e.Before.Attributes["mail"], e.After.Attributes["mail"], e.Changes = before, after, account.Changes{Email: true}
		}
	}
	const a, b = "a@example.com", "b@example.com"
	for name, tc := range map[string]struct {
		edit func(*account.Event)
		want []string
	}{
		"password change":    {func(*account.Event) {}, []string{"ann@example.com"}},
		"replaced address":   {emailChange([]string{a}, []string{b}), []string{a, b}},
		"removed address":    {emailChange([]string{a}, nil), []string{a}},
		"first address":      {emailChange(nil, []string{b}), []string{b}},
		"additional address": {emailChange([]string{a}, []string{a, b}), []string{a}},
		"same address":       {emailChange([]string{a}, []string{"A@example.com"}), []string{a}},
		"invalid address":    {emailChange([]string{a + "\r\nBcc: eve@example.com"}, []string{b}), []string{b}},
		"no address":         {func(e *account.Event) { e.Before.Attributes, e.After.Attributes = nil, nil }, nil},
		"import":             {func(e *account.Event) { e.Actor.Bulk = true }, nil},
		"new account":        {func(e *account.Event) { e.Before = identity.Identity{} }, nil},
		"profile change":     {func(e *account.Event) { e.Changes = account.Changes{} }, nil},
	} {
		runWithNotifier(t, name, func(t *testing.T, f *fixture) {
			e := passwordChange()
			tc.edit(&e)
			var got []string
			ids := map[string]bool{}
			for _, m := range f.emailsFor(e) {
				got, ids[m.ID] = append(got, m.To), true
			}
			if !slices.Equal(got, tc.want) || len(ids) != len(got) || f.log.Len() > 0 {
				t.Errorf("sent to %v with %d IDs, want %v; log: %s", got, len(ids), tc.want, &f.log)
			}
		})
	}
}

func TestUnavailableStore(t *testing.T) {
	runWithNotifier(t, "queue overflows", func(t *testing.T, f *fixture) {
		f.readErr = &unavailable.Error{Reason: "no leader"}
		f.emailsFor(passwordChange()) // the worker now holds this one
		start := time.Now()
		for range 3000 {
			f.Notify(passwordChange())
		}
		if waited := time.Since(start); waited > 0 {
			t.Errorf("Notify blocked for %s", waited)
		}
		f.mu.Lock()
		f.readErr = nil
		f.mu.Unlock()
		time.Sleep(time.Minute)
		synctest.Wait()
		if len(f.sent) != 1+1024 {
			t.Errorf("got %d emails after the outage, want all that were queued", len(f.sent))
		}
		if lines := strings.Count(f.log.String(), "\n"); lines != 1 || !strings.Contains(f.log.String(), "the queue is full") {
			t.Errorf("got %d log lines, want one about the full queue", lines)
		}
	})
}

func TestFailuresAreLoggedOnceAMinute(t *testing.T) {
	runWithNotifier(t, "sender refuses", func(t *testing.T, f *fixture) {
		f.sendErr = errors.New("too many emails are waiting")
		for range 50 {
			f.emailsFor(passwordChange())
		}
		time.Sleep(time.Minute)
		f.emailsFor(passwordChange())
		lines := strings.Split(strings.TrimSpace(f.log.String()), "\n")
		if len(lines) != 2 || !strings.Contains(lines[0], "user=Ann") || !strings.Contains(lines[1], "suppressed=49") || strings.Contains(lines[0], "@") {
			t.Errorf("log: %s", &f.log)
		}
	})
}
