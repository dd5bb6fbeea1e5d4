package journeys

import (
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"sojourn/http/console/ui"
	"sojourn/internal/amjson"
)

// mainLocale is the locale of the first field of a localized text.
const mainLocale = "en"

var localePattern = regexp.MustCompile(`^[a-z]{2,3}([-_][A-Za-z0-9]{2,8})*$`)

// splitTranslations changes the control of a map by locale from the notation asEntries to asLocalized.
func (c *attributeControl) splitTranslations() {
	lines := ui.SplitLines(c.shown)
	c.notation = asLocalized
	c.shown = ""
	if i := slices.IndexFunc(lines, func(line string) bool { return strings.HasPrefix(line, mainLocale+": ") }); i >= 0 {
		c.shown = strings.TrimPrefix(lines[i], mainLocale+": ")
		lines = slices.Delete(lines, i, i+1)
	}
	c.translations = ui.Field{
		Type: ui.TextArea, Name: "translations-" + c.property.Name, Label: c.Label + " in other languages",
		Value: strings.Join(lines, "\n"), Rows: min(len(lines)+1, 10), Placeholder: "de: Hallo", Help: "Enter a language code, a colon and the text on each line.",
	}
	c.Help += " Enter the English text."
}

// readLocalized is readValue for the notation asLocalized.
func (c *attributeControl) readLocalized(text, translations string) (_ json.RawMessage, isChanged bool, err error) {
	if text == c.shown && translations == c.translations.Value {
		return nil, false, nil
	}
	entries := map[string]string{}
	if text = strings.TrimSpace(text); text != "" {
		entries[mainLocale] = text
	}
	for i, line := range ui.SplitLines(translations) {
		locale, translation, hasColon := strings.Cut(line, ":")
		locale = strings.TrimSpace(locale)
		wasShown := strings.Contains("\n"+c.translations.Value, "\n"+locale+":") // PingAM accepts any name
		if _, isRepeated := entries[locale]; !hasColon || isRepeated || !wasShown && !localePattern.MatchString(locale) {
			return nil, false, ui.Invalid(c.translations.Name, fmt.Sprintf(`Line %d must start with a language code that has no other text, such as "de:" or "pt-BR:".`, i+1))
		}
		entries[locale] = strings.TrimSpace(translation)
	}
	value, err := amjson.Marshal(entries)
	return value, true, err
}
