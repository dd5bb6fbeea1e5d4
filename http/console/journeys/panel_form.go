package journeys

import (
	"slices"

	"sojourn/http/console/ui"
)

// panelForm is the form of the editor's side panel. Its fields are in the sections that the panel shows.
type panelForm struct {
	// Error is the reason for a refusal that concerns no single field.
	Error                                   string
	General, Next, Shown, Collapsed, Hidden []ui.Field
	// IsRejected is true if the form shows values that were not accepted.
	IsRejected bool

	action string
}

// Action returns the edit that the form submits.
func (f *panelForm) Action() string { return f.action }

// prepare completes the form, and returns the page's HTTP status. If failure is not nil, it is the reason why this
// form was refused. The fields that the viewer has not changed then show the current draft.
func (f *panelForm) prepare(r *ui.Request, failure error) (status int) {
	sections := [][]ui.Field{f.General, f.Next, f.Shown, f.Collapsed}
	form := ui.Form{Fields: slices.Concat(sections...)}
	_ = form.Merge(r) // the draft's revision has already refused the edit, so it is enough that conflicts are marked
	if failure != nil {
		status = form.Reject(r, failure)
		f.Error = form.Error
		f.IsRejected = true
	}
	f.Hidden = form.Fields
	for _, section := range sections {
		f.Hidden = f.Hidden[copy(section, f.Hidden):]
	}
	return status
}
