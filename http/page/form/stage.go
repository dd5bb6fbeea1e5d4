package form

import (
	"encoding/json"
	"strings"

	"sojourn/actors/callback"
	"sojourn/actors/node"
)

// stage holds the display settings that a journey editor stores as JSON in a step's "stage" field.
// A stage that is only a name selects a page in a custom application, and has no settings.
type stage struct {
	submitLabel, footer string
	display             map[callback.Type][]displayOptions
}

// displayOptions specifies how one callback is displayed. In a stage, the n-th entry for a callback
// type applies to the n-th callback of that type.
type displayOptions struct {
	ShowButtonsAsLinks     bool   `json:"showButtonsAsLinks"`
	ShowOnlyPositiveAnswer bool   `json:"showOnlyPositiveAnswer"`
	DisplayType            string `json:"displayType"`
	ConfirmPassword        bool   `json:"confirmPassword"`
}

// displayFor returns the display options for the n-th callback of type typ, or the zero value if
// there are none.
func (s stage) displayFor(typ callback.Type, n int) displayOptions {
	if options := s.display[typ]; n < len(options) {
		return options[n]
	}
	return displayOptions{}
}

// parseStage parses the display settings in a step's "stage" field and picks the labels for lang.
// It returns the zero value if raw is not a JSON object.
func parseStage(raw, lang string) stage {
	if !strings.HasPrefix(strings.TrimSpace(raw), "{") {
		return stage{}
	}
	var members map[string]json.RawMessage
	if json.Unmarshal([]byte(raw), &members) != nil {
		return stage{}
	}
	s := stage{submitLabel: localizedString(members["submitButtonText"], lang), footer: localizedString(members["pageFooter"], lang), display: map[callback.Type][]displayOptions{}}
	for name, value := range members {
		var options []displayOptions
		if strings.HasSuffix(name, "Callback") && json.Unmarshal(value, &options) == nil {
			s.display[callback.Type(name)] = options
		}
	}
	return s
}

// localizedString picks a translation from a JSON object keyed by locale, by the same rule as for a
// node's prompts. A plain JSON string is returned as is.
func localizedString(raw json.RawMessage, lang string) string {
	var translations map[string]string
	if json.Unmarshal(raw, &translations) != nil {
		var s string
		if json.Unmarshal(raw, &s) == nil {
			return s
		}
		return ""
	}
	return node.Localize(translations, []string{lang}, "")
}
