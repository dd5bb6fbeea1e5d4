package journeys

import (
	"fmt"
	"strconv"

	"sojourn/http/changelog"
	"sojourn/http/console/ui"
)

// rollBack asks to confirm the rollback to the parameter "version", and performs it when the form is sent.
func (s screen) rollBack(r *ui.Request) error {
	v, err := loadSummary(r)
	if err != nil {
		return err
	}
	request := changelog.RollbackRequest{Version: parseVersion(r, "version")}
	dialog, guard, err := newRollbackDialog(v, request)
	if err != nil {
		return err
	}
	if !r.IsPost() {
		return r.RenderDialog(dialog, nil)
	}
	if err := guard.checkConsent(r); err != nil {
		return r.RenderDialog(dialog, err)
	}
	request.Note, request.KeepAccess = r.Field("note"), true
	result, err := r.Client.RollBackJourney(r.Context(), r.RealmPath(), v.Name, r.Field("rev"), request)
	if err != nil {
		return r.RenderDialog(dialog, err)
	}
	text := fmt.Sprintf("Version %d was restored as version %d.", request.Version, result.Version)
	if result.Version == 0 {
		text = fmt.Sprintf("The journey already has the content of version %d.", request.Version)
	}
	return r.Redirect(dialog.Form.Cancel, ui.Notice{Text: text, Warnings: result.Warnings, Command: dialog.Commands[0]})
}

// newRollbackDialog returns the confirmation of a rollback, with the effects that a dry run reports.
func newRollbackDialog(v *view, request changelog.RollbackRequest) (ui.Dialog, lockoutGuard, error) {
	r := v.request
	_, rev, err := r.Client.ExportJourney(r.Context(), r.RealmPath(), v.Name)
	if err != nil {
		return ui.Dialog{}, lockoutGuard{}, err
	}
	request.DryRun = true
	preview, err := r.Client.RollBackJourney(r.Context(), r.RealmPath(), v.Name, "", request)
	if err != nil {
		return ui.Dialog{}, lockoutGuard{}, err
	}
	dialog := ui.Dialog{
		Title:   fmt.Sprintf("Roll back %s to version %d", v.Name, request.Version),
		Intro:   "The old version is published again as a new version, so you can undo the rollback.",
		Effects: []string{"New logins use the restored nodes and scripts at once. Logins in progress finish on their version."},
		Form: ui.Form{Submit: "Roll back", Destructive: true, Cancel: r.URL(historyPath, "name", v.Name), Fields: []ui.Field{
			{Type: ui.Hidden, Name: "rev", Value: rev},
			{Name: "note", Label: "Note", Help: "Optional. The history shows it with the new version."},
		}},
		Commands: []string{r.Command("journeys", "rollback", v.Name, strconv.Itoa(request.Version))},
	}
	if others := preview.AffectedJourneys; len(others) > 0 {
		dialog.Effects = append(dialog.Effects, "These journeys also change, because they share a restored script or node: "+ui.List(others)+".")
	}
	for _, warning := range preview.Warnings {
		dialog.Effects = append(dialog.Effects, "Warning: "+warning+".")
	}
	guard := v.guardLockout(preview.Lockout, dialog.Commands[0])
	err = guard.addTo(&dialog)
	return dialog, guard, err
}
