package callback

import "fmt"

// Option is one selectable option of a ChoiceCallback or ConfirmationCallback.
type Option struct {
	Text  string
	Value int
}

// Options returns the selectable options of a ChoiceCallback or ConfirmationCallback. If a
// ConfirmationCallback lists no options, its optionType selects a predefined set such as Yes and
// No, with the values of Java's ConfirmationCallback.
func (c Callback) Options() []Option {
	switch labels := c.optionsOutput().(type) {
	case []string:
		return toOptions(labels)
	case []any:
		if len(labels) > 0 {
			return toOptions(labels)
		}
	}
	if c.Type != Confirmation {
		return nil
	}
	yes, no, cancel, ok := Option{"Yes", 0}, Option{"No", 1}, Option{"Cancel", 2}, Option{"OK", 3}
	switch fmt.Sprint(c.Out("optionType")) {
	case "0":
		return []Option{yes, no}
	case "1":
		return []Option{yes, no, cancel}
	case "2":
		return []Option{ok, cancel}
	}
	return nil
}

// optionsOutput returns the value of the output that lists the callback's options, or nil if there
// is none.
func (c Callback) optionsOutput() any {
	if c.Type == Choice {
		return c.Out("choices")
	}
	return c.Out("options")
}

// toOptions converts labels to options whose values are their indexes.
func toOptions[T any](labels []T) []Option {
	options := make([]Option, len(labels))
	for i, label := range labels {
		options[i] = Option{fmt.Sprint(label), i}
	}
	return options
}
