package notify_test

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"sojourn/actors/account"
	"sojourn/internal/language"
	"sojourn/internal/realm"
	"sojourn/internal/users/factor"
	"sojourn/internal/users/identity"
)

func TestBuiltInText(t *testing.T) {
	runWithNotifier(t, "two changes", func(t *testing.T, f *fixture) {
		e := passwordChange()
		e.Changes.Removed = []factor.Kind{factor.OATH}
		m := f.emailFor(t, e)
		const want = `Your password was changed. An authenticator app was removed from your account.

Account: Ann
Site: login.example.com (/shop)
Time: 2000-01-01 00:00 UTC
Changed by: you, or someone with access to your account

If you made or requested this change, you do not need to do anything.

If you did not, someone else may have access to your account. Change your password now, check the sign-in methods in your account, and contact your administrator. If you cannot sign in, contact your administrator immediately.
`
		if m.Subject != "Security notice for your account at login.example.com" || m.Body != want || m.HTML {
			t.Errorf("subject %q, HTML %t, body:\n%s", m.Subject, m.HTML, m.Body)
		}
	})
}

func TestWhoMadeTheChange(t *testing.T) {
	for name, tc := range map[string]struct {
		by    string
		login identity.Digest
		want  string
	}{
		"own journey":                {realm.Name("/shop").UniversalID("ANN", suffix), identity.Digest{1}, "you, or someone"},
		"operator":                   {"operator", identity.Digest{}, "an administrator"},
		"same name in another realm": {realm.Root.UniversalID("ann", suffix), identity.Digest{}, "an administrator"},
		"another user's journey":     {realm.Name("/shop").UniversalID("bob", suffix), identity.Digest{1}, "an automated sign-in process"},
		"anonymous journey":          {"", identity.Digest{1}, "an automated sign-in process"},
	} {
		runWithNotifier(t, name, func(t *testing.T, f *fixture) {
			e := passwordChange()
			e.Actor.Cause.By, e.Actor.Login = tc.by, tc.login
			if body := f.emailFor(t, e).Body; !strings.Contains(body, "Changed by: "+tc.want) {
				t.Errorf("want %q in:\n%s", tc.want, body)
			}
		})
	}
}

// singleChanges returns one Changes for each field of the type, and each kind of authenticator.
func singleChanges() []account.Changes {
	var all []account.Changes
	for i := range reflect.TypeFor[account.Changes]().NumField() {
		if slices.Contains([]string{"EmailVerified", "FirstPhone", "Machine", "Promoted", "Joined"}, reflect.TypeFor[account.Changes]().Field(i).Name) { // these cause no notification
			continue
		}
		var c account.Changes
		field := reflect.ValueOf(&c).Elem().Field(i)
		if field.Kind() == reflect.Bool {
			field.SetBool(true)
			all = append(all, c)
			continue
		}
		if field.Type() != reflect.TypeFor[[]factor.Kind]() {
			continue // it says who is notified
		}
		for _, kind := range []factor.Kind{factor.OATH, factor.WebAuthn, factor.Push, factor.Bound} {
			field.Set(reflect.ValueOf([]factor.Kind{kind}))
			all = append(all, c)
		}
	}
	return all
}

// Every language of the login pages has its own sentence for every change and every kind of actor.
func TestEveryChangeIsTranslated(t *testing.T) {
	runWithNotifier(t, "all languages", func(t *testing.T, f *fixture) {
		seen := map[string]bool{"": true}
		requireNew := func(tag, text string) {
			t.Helper()
			if seen[text] {
				t.Errorf("%s: text %q is missing or not unique", tag, text)
			}
			seen[text] = true
		}
		for _, tag := range language.Tags() {
			e := passwordChange()
			e.Before.Attributes["preferredLanguage"] = []string{tag}
			f.template = ""
			m := f.emailFor(t, e)
			requireNew(tag, m.Subject)
			for _, fact := range []string{"Ann", "login.example.com (/shop)", "2000-01-01 00:00 UTC"} {
				if !strings.Contains(m.Body, fact) {
					t.Errorf("%s: want %q in:\n%s", tag, fact, m.Body)
				}
			}
			for _, e.Changes = range singleChanges() {
				sentence, _, _ := strings.Cut(f.emailFor(t, e).Body, "\n")
				requireNew(tag, sentence)
			}
			for _, e.Actor = range []account.Actor{e.Actor, {}, {Login: identity.Digest{1}}} {
				_, by, _ := strings.Cut(strings.Split(f.emailFor(t, e).Body, "\n")[5], ": ")
				requireNew(tag, by)
			}
		}
	})
}

func TestLanguageChoice(t *testing.T) {
	for name, tc := range map[string]struct{ attribute, value, realmLocale, want string }{
		"region":            {"preferredLanguage", "de-CH", "en_US", "Ihr Passwort"},
		"LDAP list":         {"preferredlanguage", "ja, es;q=0.5, fr;q=0.8", "en_US", "Votre mot de passe"},
		"Java locale":       {"preferredLocale", "es_MX", "en_US", "su contraseña"},
		"realm's language":  {"preferredLanguage", "ja", "de_DE", "Ihr Passwort"},
		"invalid and other": {"preferredLanguage", "<?>", "ja", "Your password"},
	} {
		runWithNotifier(t, name, func(t *testing.T, f *fixture) {
			e := passwordChange()
			e.Before.Attributes[tc.attribute], f.settings.Locale = []string{tc.value}, tc.realmLocale
			e.After.Attributes["preferredLanguage"] = []string{"ar"} // set with the change, so it does not count
			if body := f.emailFor(t, e).Body; !strings.Contains(body, tc.want) {
				t.Errorf("want %q in:\n%s", tc.want, body)
			}
		})
	}
}

func TestTemplateOverride(t *testing.T) {
	const builtIn = "Votre mot de passe a été modifié.\n"
	for name, tc := range map[string]struct{ template, wantBody, wantFrom, wantLog string }{
		"values": {
			template: `{"from":"&{esv.from}","subject":{"fr":"S"},"message":{"en":"no","fr":"{{object.userName}} {{object.realm}}{{#if object.changed.password}} password{{/if}}` +
				`{{#if object.changed.email}} email{{/if}}{{#if object.by.user}} user{{/if}}{{#if object.by.administrator}} administrator{{/if}}."}}`,
			wantBody: "Ann /shop password user.", wantFrom: "security@example.com",
		},
		"one language throughout": {template: `{"subject":{"de":"S"},"message":{"de":"Hallo. {{object.changes}}"}}`, wantBody: "Hallo. Ihr Passwort wurde geändert."},
		"unresolved sender":       {template: `{"from":"&{esv.other}","subject":{"en":"S"},"message":{"en":"Hello"}}`, wantBody: "Hello", wantLog: "unresolved placeholder"},
		"disabled":                {template: `{"enabled":false,"subject":{"en":"S"},"message":{"en":"Hello"}}`, wantBody: builtIn},
		"invalid":                 {template: `{"subject":{"en":"S"},"message":{"en":"{{#if object.site}}"}}`, wantBody: builtIn, wantLog: "invalid email template"},
	} {
		runWithNotifier(t, name, func(t *testing.T, f *fixture) {
			e := passwordChange()
			e.Before.Attributes["preferredLanguage"], f.template = []string{"fr"}, tc.template
			m := f.emailFor(t, e)
			if !strings.HasPrefix(m.Body, tc.wantBody) || m.From != tc.wantFrom {
				t.Errorf("from %q, body %q", m.From, m.Body)
			}
			if log := f.log.String(); !strings.Contains(log, tc.wantLog) || tc.wantLog == "" && log != "" {
				t.Errorf("log: %s", log)
			}
		})
	}
}

func TestUserTextIsEscaped(t *testing.T) {
	runWithNotifier(t, "markup and control characters", func(t *testing.T, f *fixture) {
		e := passwordChange()
		e.After.Name = "<b>\u202e{{object.site}}\r\nTime: never"
		e.Before.Attributes["givenName"] = []string{`<a href="x">`}
		if body := f.emailFor(t, e).Body; !strings.Contains(body, "\nAccount: <b>{{object.site}} Time: never\n") {
			t.Errorf("plain text: %q", body)
		}
		f.template = `{"subject":{"en":"For {{object.userName}}"},"message":{"en":"<p>{{object.givenName}}</p>"}}`
		m := f.emailFor(t, e)
		if m.Subject != "For <b>{{object.site}} Time: never" || m.Body != "<p>&lt;a href=&#34;x&#34;&gt;</p>" {
			t.Errorf("HTML: subject %q, body %q", m.Subject, m.Body)
		}
	})
}
