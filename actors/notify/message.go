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
var textFiles embed.FS

// texts holds the built-in email in one language. Subject and Body use the syntax of email templates.
type texts struct {
	Subject string   `json:"subject"`
	Body    []string `json:"body"` // lines
	// Changes holds a sentence for each name that changeNames returns.
	Changes   map[string]string `json:"changes"`
	ChangedBy map[origin]string `json:"changedBy"`
}

// loadTexts returns the built-in texts by language tag.
func loadTexts() (map[string]texts, error) {
	files, err := textFiles.ReadDir("texts")
	if err != nil {
		return nil, fmt.Errorf("list notification translations: %w", err)
	}
	all := map[string]texts{}
	for _, file := range files {
		var t texts
		raw, err := textFiles.ReadFile("texts/" + file.Name())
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
func (n *Notifier) composeMessage(next notification, realmLocale string, override *mail.Template) mail.Message {
	languages := append(slices.Clone(next.languages), realmLocale)
	if override != nil {
		// The sentences that we insert follow the language of the template's text.
		languages = append(languages, override.DefaultLocale)
		languages = slices.Insert(languages, 0, pickLanguage(override.Bodies, languages))
	}
	tag := pickLanguage(n.texts, languages)
	builtIn := n.texts[tag]
	template := override
	if template == nil {
		template = &mail.Template{Subjects: map[string]string{tag: builtIn.Subject}, Bodies: map[string]string{tag: strings.Join(builtIn.Body, "\n") + "\n"}}
	}
	return template.Render("", func(texts map[string]string) string { return node.Localize(texts, languages, "") }, n.templateValues(next, builtIn))
}

// templateValues returns what a template can use as {{object.NAME}}.
func (n *Notifier) templateValues(next notification, t texts) map[string]any {
	var sentences []string
	changed := map[string]any{}
	for _, name := range changeNames(next.changes) {
		sentences, changed[name] = append(sentences, t.Changes[name]), true
	}
	values := map[string]any{
		"userName": removeBidiControls(next.user), "givenName": removeBidiControls(next.givenName), "site": n.config.Site,
		"time":    next.at.UTC().Format("2006-01-02 15:04 UTC"),
		"changes": strings.Join(sentences, " "), "changed": changed,
		"changedBy": t.ChangedBy[next.origin], "by": map[string]any{string(next.origin): true},
	}
	if next.realm != realm.Root {
		values["realm"] = string(next.realm)
	}
	return values
}

// removeBidiControls keeps a user's text from reversing the text that follows it.
func removeBidiControls(text string) string {
	return strings.Map(func(r rune) rune {
		if unicode.Is(unicode.Bidi_Control, r) {
			return -1
		}
		return r
	}, text)
}

// changeNames returns the names of the changes, in the order in which the email lists them.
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
func preferredLanguages(who identity.Identity) []string {
	var languages []string
	for _, attribute := range []string{"preferredLanguage", "preferredLocale"} {
		list := firstValue(who, attribute)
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

// pickLanguage returns the key of available that best matches the wanted languages.
func pickLanguage[T any](available map[string]T, wanted []string) string {
	tags := make(map[string]string, len(available))
	for tag := range available {
		tags[tag] = tag
	}
	return node.Localize(tags, wanted, "")
}
