package ui

import (
	"net/http"

	"sojourn/http/client"
)

// confirmField is the checkbox with which the viewer accepts the risk of a lockout.
const confirmField = "confirm"

// SettingsPatch is a JSON merge patch of one settings document.
type SettingsPatch struct {
	// Realm is a realm's path, or client.Global.
	Realm, Document string
	// Revision, unless it is empty, must be the document's current one.
	Revision string
	Body     []byte
}

// SaveSettings applies a patch in one transaction. If that could lock administrators out, it adds a checkbox to the
// form and returns an error for Reject, until the viewer accepts the risk.
func (f *Form) SaveSettings(r *Request, patch SettingsPatch) error {
	change := r.Client.ChangeSettingsKeepingAccess
	if r.Checked(confirmField) {
		change = r.Client.ChangeSettingsIfMatch
	}
	err := change(r.Context(), patch.Realm, patch.Document, patch.Revision, patch.Body)
	if !client.IsStatus(err, http.StatusUnprocessableEntity) {
		return err
	}
	f.Destructive = true
	f.Fields = append(f.Fields, Field{Type: Checkbox, Name: confirmField, Label: "I accept the risk"})
	return &Error{Status: http.StatusUnprocessableEntity, Field: confirmField, Message: r.Explain(err).Message + " Nothing was saved."}
}
