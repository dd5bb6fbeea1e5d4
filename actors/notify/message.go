package notify

import (
	"embed"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"unicode"

	"golang.org/x/text/language"

	"sojourn/actors/account"
	"sojourn/actors/node"
	"sojourn/internal/mail"
	"sojourn/internal/realm"
	"sojourn/internal/users/factor"
	"sojourn/internal/users/identity"
)

//go:embed texts/*.json
var translationFiles embed.FS

// translation holds the built-in notification email in one language. Subject and Body use the
// syntax of email templates.
type translation struct {
	Subject string   `json:"subject"`
	Body    []string `json:"body"` // one element per line
	// Changes maps each kind of account change, such as "password", to the sentence that describes
	// it in the email.
	Changes   map[string]string `json:"changes"`
	ChangedBy map[origin]string `json:"changedBy"`

	Invitation invitationText `json:"invitation"`
}

// loadTranslations returns the built-in translations of the notification email, keyed by language
// tag.
func loadTranslations() (map[string]translation, error) {
	files, err := translationFiles.ReadDir("texts")
	if err != nil {
		return nil, fmt.Errorf("list notification translations: %w", err)
	}
	all := map[string]translation{}
	for _, file := range files {
		var t translation
		raw, err := translationFiles.ReadFile("texts/" + file.Name())
		if err == nil {
			err = json.Unmarshal(raw, &t)
		}
		if err != nil {
			return nil, fmt.Errorf("read notification translations %s: %w", file.Name(), err)
		}
		all[strings.TrimSuffix(file.Name(), ".json")] = t
	}
	return all, nil
}

// composeMessage returns a notification's email, without recipient. override is the realm's template, or nil.
func (n *Notifier) composeMessage(notif notification, settings *realm.Settings, override *mail.Template) mail.Message {
	languages := append(slices.Clone(notif.Languages), settings.Locale)
	if override != nil {
		// The realm has its own email template, into which built-in sentences are inserted. Prefer
		// the language in which that template is rendered, so that the email does not mix
		// languages.
		languages = append(languages, override.DefaultLocale)
		languages = slices.Insert(languages, 0, node.PickLanguage(override.Bodies, languages))
	}
	tag := node.PickLanguage(n.translations, languages)
	builtIn := n.translations[tag]
	template := override
	if template == nil {
		template = notificationTemplate(map[string]translation{tag: builtIn})
	}
	return template.Compose("", mail.Content{
		Brand: mail.NewBrand(settings, n.config.Site), Values: templateValues(notif, builtIn),
		Localize: func(translations map[string]string) string { return node.Localize(translations, languages, "") },
	})
}

// templateValues returns what a template can use as {{object.NAME}}.
func templateValues(notif notification, t translation) map[string]any {
	var sentences []string
	changed := map[string]any{}
	for _, name := range notif.Changes {
		sentences, changed[name] = append(sentences, t.Changes[name]), true
	}
	values := map[string]any{
		"userName": removeBidiControls(notif.User), "givenName": removeBidiControls(notif.GivenName),
		"time":    notif.At.UTC().Format("2006-01-02 15:04 UTC"),
		"changes": strings.Join(sentences, " "), "changed": changed,
		"changedBy": t.ChangedBy[notif.Origin], "by": map[string]any{string(notif.Origin): true},
	}
	if notif.Realm != realm.Root {
		values["realm"] = string(notif.Realm)
	}
	return values
}

// removeBidiControls removes Unicode bidirectional control characters, so that a user's name cannot
// reverse the text that follows it.
func removeBidiControls(s string) string {
	return strings.Map(func(r rune) rune {
		if unicode.Is(unicode.Bidi_Control, r) {
			return -1
		}
		return r
	}, s)
}

// changeNames returns a translation key, such as "password" or "passkeyAdded", for each account
// change in c, in the order in which the email lists them.
func changeNames(c account.Changes) []string {
	var names []string
	add := func(name string, changed bool) {
		if changed {
			names = append(names, name)
		}
	}
	add("password", c.Password)
	add("email", c.Email)
	add("phoneNumber", c.Phone)
	for _, authenticator := range []struct {
		kind factor.Kind
		name string
	}{{factor.OATH, "app"}, {factor.WebAuthn, "passkey"}, {factor.Push, "push"}, {factor.Bound, "deviceKey"}} {
		add(authenticator.name+"Removed", slices.Contains(c.Removed, authenticator.kind))
		add(authenticator.name+"Added", slices.Contains(c.Added, authenticator.kind))
	}
	add("recoveryCodes", c.RecoveryCodes)
	add("providers", c.Providers)
	add("securityQuestions", c.SecurityQuestions)
	add("optOut", c.OptOut)
	return names
}

// maxLanguageList limits the length of a user's language preference that is parsed, in bytes.
const maxLanguageList = 256

// preferredLanguages returns a user's languages, best first. In LDAP, preferredLanguage has the syntax
// of an Accept-Language header (RFC 2798).
func preferredLanguages(user identity.Identity) []string {
	var languages []string
	for _, attribute := range []string{"preferredLanguage", "preferredLocale"} {
		list := user.FirstValue(attribute)
		if len(list) > maxLanguageList {
			continue
		}
		tags, _, _ := language.ParseAcceptLanguage(strings.ReplaceAll(list, "_", "-")) // an invalid list has no tags
		for _, tag := range tags {
			languages = append(languages, tag.String())
		}
	}
	return languages
}
