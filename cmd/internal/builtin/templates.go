package builtin

import (
	"encoding/json"
	"maps"
	"slices"
)

// UpgradeTemplate returns this release's version of a built-in email template if stored is an
// unedited version that some release shipped. Otherwise it returns stored.
func (c Catalog) UpgradeTemplate(name string, stored json.RawMessage) json.RawMessage {
	if current := c.FindTemplate(name); current != nil && c.wasShipped(KindEmailTemplate, name, fingerprintTemplate(stored)) {
		return current
	}
	return stored
}

// FindTemplate returns this release's version of a built-in email template, or nil.
func (c Catalog) FindTemplate(name string) json.RawMessage {
	for _, j := range c.builtIn.Journeys {
		if current, ok := j.EmailTemplates[name]; ok {
			return current
		}
	}
	return nil
}

// TemplatesOf returns the email templates of the named built-in journeys.
func (c Catalog) TemplatesOf(journeys []string) map[string]json.RawMessage {
	templates := map[string]json.RawMessage{}
	for _, j := range c.builtIn.Journeys {
		if slices.Contains(journeys, j.Tree.Name) {
			maps.Copy(templates, j.EmailTemplates)
		}
	}
	return templates
}
