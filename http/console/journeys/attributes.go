package journeys

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"sojourn/actors/node"
	"sojourn/http/console/ui"
	"sojourn/internal/amjson"
)

// notation is the way in which a form field represents the JSON value of an attribute.
type notation int

const (
	asText      notation = iota
	asBoolean            // a checkbox
	asInteger            // digits, or a placeholder
	asLines              // a list with one element on each line
	asEntries            // a map with "name: value" on each line
	asLocalized          // the English text, with a second field for its translations
	asSecret             // never shown; an empty field retains the value
	asJSON               // any value that the attribute's usual notation cannot represent
)

// secretMarker stands for the value of a map entry that is a secret.
const secretMarker = "(secret)"

// attributeControl is the form field for one attribute of a node.
type attributeControl struct {
	ui.Field

	property node.Property
	notation notation
	// shown is the field's value before the viewer changes it, and stored is the attribute with its secrets.
	shown  string
	stored json.RawMessage
	// isDefault is true if the attribute has its default value and needs no other.
	isDefault bool
	// translations is the second field of the notation asLocalized.
	translations ui.Field
}

// newAttributeControl returns the control for an attribute. visible is its value with secrets replaced by null.
func newAttributeControl(p node.Property, help string, stored, visible json.RawMessage) attributeControl {
	c := attributeControl{Field: ui.Field{Name: "attribute-" + p.Name, Label: p.Title, Help: strings.ReplaceAll(help, "`", "")}, property: p, stored: stored}
	if p.Secret && p.Type == "string" && (amjson.IsAbsent(visible) || string(visible) == `""`) {
		c.notation, c.Type = asSecret, ui.Password
		if c.hasSecret() {
			c.Placeholder, c.Help = "Unchanged", c.Help+" Leave the field empty to retain the current value."
		}
		return c
	}
	defaultJSON, _ := json.Marshal(p.TemplateValue) // cannot fail: it is a scalar, or a list or map of strings
	if amjson.IsAbsent(visible) {
		visible = defaultJSON
	}
	c.notation, c.shown = formatAttribute(p, visible)
	_, defaultText := formatAttribute(p, defaultJSON)
	c.isDefault = c.shown == defaultText && (!p.Required || c.shown != "")
	if c.notation == asEntries && strings.Contains(help, "by locale") { // only its description says so
		c.splitTranslations()
	}
	c.selectFieldType()
	return c
}

// hasSecret reports whether the attribute may have a value. A draft has null in place of a published secret.
func (c *attributeControl) hasSecret() bool { return c.stored != nil && string(c.stored) != `""` }

// selectFieldType sets the type and the value of the control's field.
func (c *attributeControl) selectFieldType() {
	c.Value = c.shown
	switch options := c.property.Options; {
	case c.notation == asBoolean:
		c.Type, c.Checked = ui.Checkbox, c.shown != ""
	case c.notation == asLines:
		c.Type, c.Help = ui.TextArea, c.Help+" Enter one value on each line."
	case c.notation == asEntries:
		c.Type, c.Help = ui.TextArea, c.Help+` Enter "name: value" on each line.`
	case c.notation == asJSON:
		c.Type, c.Code, c.Help = ui.TextArea, true, c.Help+" This value is shown as JSON."
	case strings.Contains(c.shown, "\n"):
		c.Type = ui.TextArea
	case len(options) > 0:
		if c.Type = ui.Select; !slices.Contains(options, c.shown) {
			options = append([]string{c.shown}, options...)
		}
		c.Options = toOptions(options)
	}
	c.Rows = min(strings.Count(c.shown, "\n")+2, 10)
}

func toOptions(values []string) (options []ui.Option) {
	for _, value := range values {
		options = append(options, ui.Option{Value: value})
	}
	return options
}

// formatAttribute returns a value as the text of a form field, in a notation from which parseAttribute restores it.
func formatAttribute(p node.Property, raw json.RawMessage) (notation, string) {
	var text string
	var list []string
	var entries map[string]*string
	isText := json.Unmarshal(raw, &text) == nil && !strings.ContainsAny(text, "\r\x00")
	isSimple := func(s string) bool {
		return s != "" && s == strings.TrimSpace(s) && !strings.ContainsAny(s, "\r\n\x00")
	}
	switch {
	case p.Type == "string" && isText:
		return asText, text
	case p.Type == "integer" && isText:
		return asInteger, text
	case p.Type == "integer" && strings.Trim(string(raw), "-0123456789") == "":
		return asInteger, string(raw)
	case p.Type == "boolean" && (string(raw) == "true" || text == "true"):
		return asBoolean, "true"
	case p.Type == "boolean" && (string(raw) == "false" || text == "false"):
		return asBoolean, ""
	case p.Type == "array" && json.Unmarshal(raw, &list) == nil && !slices.ContainsFunc(list, func(s string) bool { return !isSimple(s) }):
		return asLines, strings.Join(list, "\n")
	case p.Type == "object" && json.Unmarshal(raw, &entries) == nil:
		var lines []string
		for _, name := range slices.Sorted(maps.Keys(entries)) {
			value := secretMarker
			if entries[name] != nil {
				value = *entries[name]
			}
			if !isSimple(name) || strings.Contains(name, ":") || !isSimple(value) || (value == secretMarker) != (entries[name] == nil) {
				return asJSON, string(raw)
			}
			lines = append(lines, name+": "+value)
		}
		return asEntries, strings.Join(lines, "\n")
	}
	return asJSON, string(raw)
}

// parseAttribute returns the JSON value that text represents, or nil for the attribute's default.
func parseAttribute(n notation, text string) (json.RawMessage, error) {
	trimmed := strings.TrimSpace(text)
	switch n {
	case asBoolean:
		return amjson.Marshal(trimmed != "")
	case asInteger:
		if number, err := strconv.ParseInt(trimmed, 10, 64); err == nil {
			return amjson.Marshal(number)
		}
		if trimmed == "" {
			return nil, nil
		}
		if !strings.Contains(trimmed, "&{") {
			return nil, errors.New("enter a whole number")
		}
	case asLines:
		return amjson.Marshal(ui.SplitLines(text))
	case asEntries:
		return parseEntries(text)
	case asJSON:
		if trimmed == "" {
			return nil, nil
		}
		if !json.Valid([]byte(trimmed)) {
			return nil, errors.New("enter valid JSON")
		}
		return json.RawMessage(trimmed), nil
	case asText, asSecret, asLocalized:
	}
	return amjson.Marshal(text)
}

// parseEntries parses the notation asEntries. A secret becomes null.
func parseEntries(text string) (json.RawMessage, error) {
	entries := map[string]any{}
	for i, line := range ui.SplitLines(text) {
		name, value, hasColon := strings.Cut(line, ":")
		name, value = strings.TrimSpace(name), strings.TrimSpace(value)
		if _, isRepeated := entries[name]; !hasColon || name == "" || isRepeated {
			return nil, fmt.Errorf(`entry %d must have the form "name: value", with a name that no other entry has`, i+1)
		}
		if entries[name] = value; value == secretMarker {
			entries[name] = nil
		}
	}
	return amjson.Marshal(entries)
}

// newRemovalField returns the checkbox that removes the control's secret.
func (c *attributeControl) newRemovalField() ui.Field {
	return ui.Field{Type: ui.Checkbox, Name: "remove-" + c.property.Name, Label: "Remove the value of " + c.Label}
}

// readValue returns the submitted value of the attribute, and false if the viewer has not changed its field. An
// unchanged attribute thus retains its exact form, or stays unset.
func (c *attributeControl) readValue(r *ui.Request) (_ json.RawMessage, isChanged bool, err error) {
	if c.notation == asSecret && r.Checked(c.newRemovalField().Name) {
		return json.RawMessage(`""`), true, nil
	}
	text := r.RawField(c.Name)
	if c.notation == asLocalized {
		return c.readLocalized(text, r.RawField(c.translations.Name))
	}
	if text == c.shown {
		return nil, false, nil
	}
	value, err := parseAttribute(c.notation, text)
	if err != nil {
		return nil, false, ui.Invalid(c.Name, err.Error())
	}
	return restoreSecretEntries(value, c.stored), true, nil
}

// restoreSecretEntries replaces the entries of a JSON object that are null with those of stored. It returns other
// values unchanged.
func restoreSecretEntries(value, stored json.RawMessage) json.RawMessage {
	entries, _ := amjson.Object(value) // other values have no entries
	storedEntries, _ := amjson.Object(stored)
	for name, entry := range entries {
		if amjson.IsAbsent(entry) && storedEntries[name] != nil {
			entries[name] = storedEntries[name]
		}
	}
	if len(entries) > 0 {
		value, _ = amjson.Marshal(entries) // cannot fail, because the entries are valid JSON
	}
	return value
}
