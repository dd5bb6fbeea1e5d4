package journeys

import (
	"net/url"
	"slices"

	"sojourn/http/console/ui"
)

// originalField is the hidden field that holds panelForm.Original.
const originalField = "original"

// panelForm is the form of the editor's side panel. Its fields are in the sections that the panel shows.
type panelForm struct {
	// Error is the reason for a refusal that concerns no single field.
	Error                           string
	General, Next, Shown, Collapsed []ui.Field
	// IsRejected is true if the form shows values that were not accepted.
	IsRejected bool

	action string
	// draftValues is the result of Original from before reject filled in the viewer's input.
	draftValues string
}

// Action returns the edit that the form submits.
func (f *panelForm) Action() string { return f.action }

func (f *panelForm) listFields() []ui.Field {
	return slices.Concat(f.General, f.Next, f.Shown, f.Collapsed)
}

// Original returns the draft's value for each field, encoded as a URL query. The form sends it back, so that reject
// can determine which fields the viewer has changed.
func (f *panelForm) Original() string {
	if f.IsRejected {
		return f.draftValues
	}
	values := url.Values{}
	for _, field := range f.listFields() {
		values.Set(identifyField(field), formatSubmittedValue(field))
	}
	return values.Encode()
}

// identifyField returns a key for a field that is the same in every revision of the draft. The name is not enough,
// because the fields of outcomes are named by their position.
func identifyField(field ui.Field) string { return field.Name + " " + field.Label }

// formatSubmittedValue returns the value that a browser sends for a field.
func formatSubmittedValue(field ui.Field) string {
	if field.Type == ui.Checkbox && field.Checked {
		return "true"
	}
	return field.Value
}

// reject fills in what the viewer has changed and why it was refused, and returns the page's HTTP status. The other
// fields show the current draft, so that sending the form again does not revert another administrator's changes.
func (f *panelForm) reject(r *ui.Request, failure error) int {
	f.draftValues = f.Original()
	original, _ := url.ParseQuery(r.Field(originalField)) // a field without an original value counts as unchanged
	submitted := ui.Form{Fields: f.listFields()}
	status := submitted.Reject(r, failure)
	f.Error, f.IsRejected = submitted.Error, true
	for _, section := range [][]ui.Field{f.General, f.Next, f.Shown, f.Collapsed} {
		for i, field := range submitted.Fields[:len(section)] {
			key := identifyField(field)
			if field.Error != "" || original.Has(key) && original.Get(key) != r.RawField(field.Name) {
				section[i] = field
			}
		}
		submitted.Fields = submitted.Fields[len(section):]
	}
	return status
}
