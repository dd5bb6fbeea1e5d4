package settings

import (
	"fmt"
	"slices"

	"sojourn/http/console/ui"
	"sojourn/http/manage/realms"
	"sojourn/internal/realm/settings"
)

// listView is the data of the template "all-settings".
type listView struct {
	Global bool
	// Groups starts with the changed settings, which the other groups do not repeat.
	Groups []group
	// LacksOpenID is true if the realm has no OpenID provider settings.
	LacksOpenID bool
}

// group is a list of settings under one heading.
type group struct {
	ID, Heading string
	Settings    []setting
	IsChanged   bool
}

// ineffective is a stored setting that has no effect. URL is empty if the setting is unknown.
type ineffective struct {
	realms.Ineffective

	URL string
}

// list shows all of the scope's settings under their keys.
func (s scope) list(r *ui.Request) error {
	all, err := s.loadSettings(r)
	if err != nil {
		return err
	}
	view := listView{Global: s.global, LacksOpenID: lacksOpenID(all)}
	view.Groups = groupSettings(slices.DeleteFunc(all, func(s setting) bool { return !s.IsInForce() }))
	return r.Render(ui.Page{Title: "All settings", Template: "all-settings", Data: view, Commands: []string{ui.GlobalCommand("realms", "settings", s.commandRealm(r))}})
}

func lacksOpenID(all []setting) bool {
	return slices.ContainsFunc(all, func(s setting) bool { return !s.Ignored && !s.IsInForce() && settings.IsOptional(s.Document) })
}

// findIneffective returns the scope's stored settings that have no effect, with a link for each one
// that is in the list all.
func (s scope) findIneffective(r *ui.Request, all []setting) (linked []ineffective, err error) {
	found, err := realms.FindIneffective(r.Context(), r.Client, s.apiRealm(r))
	for _, f := range found {
		known, _ := findSetting(all, f.Service, f.Path)
		linked = append(linked, ineffective{f, known.URL})
	}
	return linked, err
}

func findSetting(all []setting, service, path string) (setting, bool) {
	for _, s := range all {
		if s.Document == service && s.Path == path {
			return s, true
		}
	}
	return setting{}, false
}

// groupSettings returns the changed settings, followed by the others by heading.
func groupSettings(all []setting) []group {
	groups := []group{{ID: "changed", Heading: "Changed from the default", IsChanged: true}}
	for _, s := range all {
		i := 0
		if heading := s.Heading(); !s.isChanged() {
			if i = slices.IndexFunc(groups, func(g group) bool { return g.Heading == heading }); i < 0 {
				i, groups = len(groups), append(groups, group{ID: fmt.Sprint("group-", len(groups)), Heading: heading})
			}
		}
		groups[i].Settings = append(groups[i].Settings, s)
	}
	return slices.DeleteFunc(groups, func(g group) bool { return len(g.Settings) == 0 })
}
