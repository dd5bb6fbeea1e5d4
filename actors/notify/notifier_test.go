package notify_test

import (
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"reflect"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"sojourn/actors/account"
	"sojourn/actors/notify"
	"sojourn/cts/job"
	"sojourn/cts/session"
	"sojourn/cts/token"
	"sojourn/internal/mail"
	"sojourn/internal/realm"
	"sojourn/internal/unavailable"
	"sojourn/internal/users/identity"
)

const suffix = "dc=example"

// fixture is a Notifier with a realm in memory. Use it inside a synctest bubble.
type fixture struct {
	*notify.Notifier

	t        *testing.T
	settings realm.Settings
	outage   error // fails each read of the settings
	template string
	queued   []job.Job
	log      strings.Builder
}

func (f *fixture) prepare(j job.Job) (token.Put, error) {
	f.queued = append(f.queued, j)
	return token.Put{}, nil
}

func (f *fixture) readSettings(context.Context, realm.Name) (*realm.Settings, error) {
	return &f.settings, f.outage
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
			f := &fixture{t: t, settings: realm.DefaultSettings()}
			var err error
			f.Notifier, err = notify.New(notify.Config{
				Prepare: f.prepare, Destination: func() string { return "smtp.example.com:587" }, Now: time.Now, Settings: f.readSettings, Document: f.readTemplate, Site: "login.example.com", UserSuffix: suffix,
				Value: func(name string) (string, bool) { return "security@example.com", name == "esv.from" },
				Log:   slog.New(slog.NewTextHandler(&f.log, nil)),
			})
			if err != nil {
				t.Fatal(err)
			}
			test(t, f)
		})
	})
}

// emailsFor reports an event and returns the emails that it causes.
func (f *fixture) emailsFor(e account.Event) []mail.Message {
	f.queued = nil
	if _, err := f.Prepare(e); err != nil {
		f.t.Fatal(err)
	}
	var sent []mail.Message
	for i, j := range f.queued {
		j.ID = token.ID{byte(i)}
		if m, err := f.Compose(f.t.Context(), j); err == nil {
			sent = append(sent, m)
		} else if !errors.Is(err, job.ErrObsolete) {
			f.t.Fatal(err)
		}
	}
	return sent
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
		"another attribute":  {func(e *account.Event) { e.Changes.FormerRecipients = []string{a} }, []string{"ann@example.com", a}},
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

func TestUnavailableStoreOnlyDelaysAnEmail(t *testing.T) {
	runWithNotifier(t, "settings", func(t *testing.T, f *fixture) {
		f.emailFor(t, passwordChange())
		f.outage = &unavailable.Error{Reason: "no quorum"}
		_, err := f.Compose(t.Context(), f.queued[0])
		if !errors.Is(err, f.outage) || reflect.TypeOf(err) == reflect.TypeOf(job.Permanent(err)) {
			t.Errorf("got %#v, want the outage, after which the queue retries", err)
		}
	})
}
