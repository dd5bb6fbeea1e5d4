package settings

import (
	"bytes"
	"encoding/json"
	"strconv"
	"strings"

	"sojourn/http/console/ui"
	"sojourn/internal/amjson"
)

const valueField = "value"

// valueType is the JSON type of a setting's values.
type valueType int

const (
	textType valueType = iota
	boolType
	integerType
	listType
	objectType
)

// valueType returns the type of the setting's default. Only an integer can be unset by default.
func (s setting) valueType() valueType {
	switch s.Default[0] {
	case '"':
		return textType
	case 't', 'f':
		return boolType
	case '[':
		return listType
	case '{':
		return objectType
	}
	return integerType
}

// Limits that determine which kind of form control edits a setting.
const (
	maxRadioButtons = 4
	maxSingleLine   = 200 // bytes of text
)

// control returns the form field that edits the setting, filled in with its effective value.
func (s setting) control() ui.Field {
	lines := toLines(s.current.Value)
	field := ui.Field{Name: valueField, Label: "Value", Value: strings.Join(lines, "\n")}
	switch kind := s.valueType(); {
	case kind == boolType:
		field.Type, field.Options = ui.Radio, []ui.Option{{Value: "true", Label: "On (true)"}, {Value: "false", Label: "Off (false)"}}
	case s.Choices != nil:
		if field.Type, field.Options = ui.Radio, toOptions(s.Choices); len(s.Choices) > maxRadioButtons {
			field.Type = ui.Select
		}
	case kind == integerType:
		if field.Type, field.Required = ui.Integer, true; s.Unit != 0 {
			field.Label = "Value in " + s.unitName() + "s"
		}
	case kind == listType:
		field.Type, field.Code, field.Rows, field.Help = ui.TextArea, true, min(len(lines)+3, 16), "One entry per line."
	case kind == objectType:
		var indented bytes.Buffer
		_ = json.Indent(&indented, s.current.Value, "", "  ") // the API returns valid JSON
		field.Type, field.Code, field.Rows, field.Help, field.Value = ui.TextArea, true, 12, "A JSON object.", indented.String()
	case strings.HasPrefix(s.AllowedValues, "CSS") || strings.Contains(field.Value, "\n") || len(field.Value) > maxSingleLine:
		field.Type, field.Code, field.Rows = ui.TextArea, true, 12
	}
	return field
}

func toOptions(values []string) []ui.Option {
	options := make([]ui.Option, len(values))
	for i, value := range values {
		options[i].Value = value
	}
	return options
}

// readValue converts the submitted field with the given name to the JSON type of the setting. The API validates the value.
func (s setting) readValue(r *ui.Request, name string) (json.RawMessage, error) {
	text := r.Field(name)
	switch s.valueType() {
	case boolType:
		if text != "true" && text != "false" {
			return nil, ui.Invalid(name, "Select on or off")
		}
	case integerType:
		n, err := strconv.ParseInt(text, 10, 64)
		if err != nil {
			return nil, ui.Invalid(name, "Enter a whole number")
		}
		return amjson.Marshal(n)
	case objectType:
		var compact bytes.Buffer
		if !strings.HasPrefix(text, "{") || json.Compact(&compact, []byte(text)) != nil {
			return nil, ui.Invalid(name, `Enter a JSON object, such as {"name": "value"}`)
		}
		return compact.Bytes(), nil
	case listType:
		return amjson.Marshal(ui.SplitLines(r.Fields(name)...))
	case textType:
		return amjson.Marshal(text)
	}
	return json.RawMessage(text), nil
}

// assignment returns the argument KEY=VALUE of the command that sets the setting to value.
func (s setting) assignment(value json.RawMessage) string {
	var text string
	if string(value) == "null" || json.Unmarshal(value, &text) != nil {
		text = string(value)
	}
	return s.Path + "=" + text
}
