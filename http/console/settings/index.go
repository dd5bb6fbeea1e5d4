package settings

import (
	"slices"
	"strings"

	"sojourn/http/console/ui"
	"sojourn/internal/realm/settings"
)

// otherScreen is a screen that the index lists after the forms.
type otherScreen struct {
	title, summary, path string
	// isGlobal is true if only users of the top-level realm can open the screen.
	isGlobal bool
}

// otherScreens returns the screens on which people look for settings. The search finds them by their summaries.
func otherScreens() []otherScreen {
	return []otherScreen{
		{path: "/sign-in", title: "Sign-in methods and MFA", summary: "Passkeys, authenticator apps (TOTP, 2FA), emailed codes, registration and password reset."},
		{path: "/branding/emails/server", title: "SMTP server", summary: "The mail server that sends all emails.", isGlobal: true},
		{path: "/public-url", title: "Public URL", summary: "The URL at which users reach this server, and the cookie domains.", isGlobal: true},
		{path: "/directory", title: "LDAP directory", summary: "Sign in the users of Active Directory or another LDAP server.", isGlobal: true},
		{path: "/webhooks", title: "Webhooks", summary: "HTTP requests that report logouts, or send SMS text messages and push notifications."},
		{path: "/keys", title: "Key rotation", summary: "Rotate or revoke the signing and encryption keys of sessions and tokens (JWKS).", isGlobal: true},
		{path: "/cluster/backup", title: "Backup", summary: "Download a backup of all users and configuration.", isGlobal: true},
	}
}

// indexView is the data of the template "settings".
type indexView struct {
	Global   bool
	Sections []ui.Link
	Search   string
	Topics   []ui.Entry
	// Matches has the settings that the search finds. It is nil if there are none.
	Matches     *group
	Ineffective []ineffective
	LacksOpenID bool
}

// index lists the scope's topics. With a search, it lists the topics and the settings that match.
func (s scope) index(r *ui.Request) error {
	all, err := s.loadSettings(r)
	if err != nil {
		return err
	}
	view := indexView{Global: s.global, Sections: sections(r, s.path()), Search: strings.TrimSpace(r.Query("find")), LacksOpenID: lacksOpenID(all)}
	view.Topics = s.findTopics(r, view.Search)
	if view.Ineffective, err = s.findIneffective(r, all); err != nil {
		return err
	}
	all = slices.DeleteFunc(all, func(s setting) bool {
		return view.Search == "" || !s.IsInForce() || !containsWords(view.Search, s.Document, s.Path, s.Title, s.Heading(), s.Description, s.Value())
	})
	if len(all) > 0 {
		view.Matches = &group{ID: "matches", Heading: "Settings by key", Settings: all}
	}
	title := "Settings"
	if s.global {
		title = "Global settings"
	}
	return r.Render(ui.Page{Title: title, Template: "settings", Data: view, Commands: []string{ui.GlobalCommand("realms", "settings", s.commandRealm(r))}})
}

// findTopics returns the forms and screens that match a search. A form also matches by the titles of its settings.
func (s scope) findTopics(r *ui.Request, search string) (topics []ui.Entry) {
	add := func(topic ui.Entry, titles ...string) {
		if containsWords(search, append(titles, topic.Title, topic.Summary)...) {
			topics = append(topics, topic)
		}
	}
	titles := map[settings.FormID][]string{}
	for _, d := range s.definitions() {
		titles[d.Form] = append(titles[d.Form], d.Title)
	}
	for _, form := range settings.Forms() {
		if titles[form.ID] != nil {
			add(ui.Entry{Title: form.Title, Summary: form.Summary, URL: r.URL(s.formPath(), "name", string(form.ID))}, titles[form.ID]...)
		}
	}
	for _, screen := range otherScreens() {
		if screen.isGlobal && r.SeesCluster() || !screen.isGlobal && !s.global {
			add(ui.Entry{Title: screen.title, Summary: screen.summary, URL: r.URL(screen.path)})
		}
	}
	add(ui.Entry{Title: "All settings", Summary: "Each one under its key, starting with those that differ from the default.", URL: r.URL(s.listPath())})
	return topics
}

// Find returns the selected realm's topics that match a search, and then its settings whose key does.
func Find(r *ui.Request, search string) []ui.Entry {
	var s scope
	entries := s.findTopics(r, search)
	for _, d := range s.definitions() {
		if !d.Ignored && containsWords(search, d.Path) {
			entries = append(entries, ui.Entry{Title: d.Path, Summary: d.Title, URL: s.settingURL(r, d)})
		}
	}
	return entries
}

// containsWords reports whether each word of search is in one of the texts, ignoring case.
func containsWords(search string, texts ...string) bool {
	text := strings.ToLower(strings.Join(texts, " "))
	return !slices.ContainsFunc(strings.Fields(strings.ToLower(search)), func(word string) bool { return !strings.Contains(text, word) })
}
