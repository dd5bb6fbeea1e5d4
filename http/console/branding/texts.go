package branding

import (
	"cmp"
	"encoding/json"
	"maps"
	"net/url"
	"slices"
	"strings"
	"sync"

	"sojourn/http/console/ui"
	"sojourn/internal/language"
)

// loadLanguages parses the translations once.
var loadLanguages = sync.OnceValues(language.Load) //nolint:gochecknoglobals // a cache of embedded files

// prominentTexts returns the translation keys of the sign-in page, which the form shows first.
func prominentTexts() []string {
	return []string{"signIn", "prompts.User Name", "prompts.Password", "to", "or", "continue"}
}

// textsPage is the form for the wording of the login pages in one language.
type textsPage struct {
	editor

	// Prominent holds the form fields that are always shown. Others holds the fields that are hidden
	// until the administrator expands them.
	Prominent, Others []ui.Field
}

// flattenTexts returns the texts of a translation or of its overrides by key, such as "busy.what".
func flattenTexts(texts any) map[string]string {
	var object map[string]any
	if encoded, err := json.Marshal(texts); err != nil || json.Unmarshal(encoded, &object) != nil {
		return nil
	}
	flat := map[string]string{}
	for key, value := range object {
		parts, _ := value.(map[string]any)
		for part, partValue := range parts {
			if text, ok := partValue.(string); ok {
				flat[key+"."+part] = text
			}
		}
		if text, ok := value.(string); ok {
			flat[key] = text
		}
	}
	return flat
}

// nestTexts reverses flattenTexts.
func nestTexts[T any](flat map[string]T) map[string]any {
	object := map[string]any{}
	for key, value := range flat {
		group, part, isPart := strings.Cut(key, ".")
		if !isPart {
			object[key] = value
			continue
		}
		parts, ok := object[group].(map[string]any)
		if !ok {
			parts = map[string]any{}
		}
		parts[part], object[group] = value, parts
	}
	return object
}

// textField returns the name of the form field for a translation key, which may contain spaces.
func textField(key string) string { return "text." + url.QueryEscape(key) }

func editTexts(r *ui.Request) error {
	languages, err := loadLanguages()
	if err != nil {
		return err
	}
	current, err := loadTheme(r)
	if err != nil {
		return err
	}
	selected := languages.Negotiate(r.Query("language"))
	page := textsPage{editor: editor{Sections: listSections(r, "/branding/texts"), PreviewURL: r.URL("/branding/texts/preview", "language", selected.Tag)}}
	for _, l := range languages.All {
		page.Languages = append(page.Languages, ui.Link{Text: l.Name, URL: r.URL("/branding/texts", "language", l.Tag), Current: l == selected})
	}
	prominent, others := textFields(flattenTexts(selected.Texts), flattenTexts(current.Texts[selected.Tag]))
	page.Form.Fields = slices.Concat(prominent, others, []ui.Field{{Type: ui.Hidden, Name: revisionField, Value: current.revision}})
	failure := page.Form.Merge(r)
	if r.IsPost() && failure == nil {
		if failure = saveChange(r, current, readTexts, r.URL("/branding/texts", "language", selected.Tag)); failure == nil {
			return nil
		}
	}
	status := page.prepare(r, failure)
	page.Prominent, page.Others = page.Form.Fields[:len(prominent)], page.Form.Fields[len(prominent):]
	return r.Render(ui.Page{Title: "Texts", Template: "texts", Data: page, Status: status, Commands: []string{getCommand(r)}})
}

// textFields returns a field for each text, labeled with its built-in wording. Overridden texts are prominent.
func textFields(builtIn, overrides map[string]string) (prominent, others []ui.Field) {
	keys := prominentTexts()
	for _, key := range slices.Concat(slices.Sorted(maps.Keys(overrides)), slices.Sorted(maps.Keys(builtIn))) {
		if !slices.Contains(keys, key) {
			keys = append(keys, key)
		}
	}
	for i, key := range keys {
		field := ui.Field{Name: textField(key), Label: cmp.Or(builtIn[key], key), Value: overrides[key]}
		if i >= len(prominentTexts()) { // the key distinguishes texts with the same wording
			field.Help = key
		}
		if i < len(prominentTexts()) || field.Value != "" {
			prominent = append(prominent, field)
		} else {
			others = append(others, field)
		}
	}
	return prominent, others
}

// readTexts reads the submitted form for the wording of the login pages. It implements readChange. The
// patch repeats the texts of all languages, because the realm may have inherited them so far.
func readTexts(r *ui.Request, current storedTheme) (change, error) {
	languages, err := loadLanguages()
	if err != nil {
		return change{}, err
	}
	selected := languages.Negotiate(r.Query("language"))
	stored := flattenTexts(current.Texts[selected.Tag])
	overrides, withRemovals := map[string]string{}, map[string]any{}
	for _, key := range slices.Concat(slices.Collect(maps.Keys(flattenTexts(selected.Texts))), slices.Collect(maps.Keys(stored))) {
		switch text := r.Field(textField(key)); {
		case text != "":
			overrides[key], withRemovals[key] = text, text
		case r.Fields(textField(key)) != nil && stored[key] != "":
			withRemovals[key] = nil
		case stored[key] != "":
			overrides[key], withRemovals[key] = stored[key], stored[key]
		}
	}
	if maps.Equal(overrides, stored) {
		return change{}, nil
	}
	withLanguage := func(texts map[string]any) map[string]any {
		all := map[string]any{}
		for tag, raw := range current.Texts {
			all[tag] = raw
		}
		all[selected.Tag] = texts
		return all
	}
	patch := withLanguage(nestTexts(withRemovals))
	encoded, err := json.Marshal(patch)
	return change{
		settings: pageSettings{"texts": withLanguage(nestTexts(overrides))}, patch: pageSettings{"texts": patch},
		commands: []string{setCommand(r, "pages.texts="+string(encoded))},
	}, err
}
