package journeys

import (
	"net/http"

	"sojourn/actors/tree"
	"sojourn/http/client"
	"sojourn/http/console/ui"
	"sojourn/http/manage/journeys"
	"sojourn/internal/amjson"
	"sojourn/internal/realm"
)

// The paths of the forms that change a published journey without a draft.
const (
	enablePath      = "/journeys/enable"
	disablePath     = "/journeys/disable"
	makeDefaultPath = "/journeys/default"
)

func enableJourney(r *ui.Request) error  { return switchJourney(r, true) }
func disableJourney(r *ui.Request) error { return switchJourney(r, false) }

// switchJourney asks to confirm enabling or disabling a journey, which may have errors, and does so when the form is sent.
func switchJourney(r *ui.Request, enabled bool) error {
	v, err := loadSummary(r)
	if err != nil {
		return err
	}
	published, revision, err := fetchPublished(r, v.Name)
	if err != nil {
		return err
	}
	if published.Tree == nil {
		return errNoJourney()
	}
	dialog, done := v.newSwitchDialog(enabled, revision)
	if published.Tree.Enabled == enabled { // the form was sent twice
		return r.Redirect(dialog.Form.Cancel, done)
	}
	change := tree.Journey{Tree: published.Tree} // its nodes and scripts stay as they are
	change.Tree.Enabled = enabled
	preview, err := journeys.Preview(r.Context(), r.Client, r.RealmPath(), change, client.JourneyOptions{Force: true})
	if err != nil {
		return err
	}
	guard := v.guardLockout(preview.Lockout, r.CommandOn("journeys import", []string{"FILE"}))
	if err := guard.addTo(&dialog); err != nil {
		return err
	}
	if !r.IsPost() {
		return r.RenderDialog(dialog, nil)
	}
	if err = guard.checkConsent(r); err == nil {
		options := client.JourneyOptions{Force: true, KeepAccess: true, IfMatch: r.Field("rev"), Note: dialog.Form.Submit}
		_, err = journeys.Store(r.Context(), r.Client, r.RealmPath(), change, options)
	}
	if client.IsStatus(err, http.StatusPreconditionFailed) {
		return &ui.Error{Status: http.StatusPreconditionFailed, Title: "The journey has changed", Message: "Nothing was saved, because the journey has changed since you opened the page. Check it, and try again."}
	}
	if err != nil {
		return r.RenderDialog(dialog, err)
	}
	return r.Redirect(dialog.Form.Cancel, done)
}

// newSwitchDialog returns the confirmation of switchJourney, and the notice of its success.
func (v *view) newSwitchDialog(enabled bool, revision string) (ui.Dialog, ui.Notice) {
	form := ui.Form{Cancel: v.request.URL(listPath), Fields: []ui.Field{{Type: ui.Hidden, Name: "rev", Value: revision}}}
	if !enabled {
		form.Submit = "Disable journey"
		form.Destructive = true
		dialog := ui.Dialog{Title: "Disable the journey " + v.Name, Intro: "No login can start with it until you enable it again.", Effects: v.describeUses(), Form: form}
		return dialog, ui.Notice{Text: "The journey " + v.Name + " is disabled."}
	}
	form.Submit = "Enable journey"
	dialog := ui.Dialog{Title: "Enable the journey " + v.Name, Intro: "Logins can use it at once.", Form: form}
	if v.Errors > 0 {
		dialog.Effects = []string{"It has " + ui.Count(v.Errors, "error") + ", so its logins may fail."}
	}
	return dialog, ui.Notice{Text: "The journey " + v.Name + " is enabled."}
}

// makeDefault asks to confirm that a journey becomes the realm's default, and changes the setting when the form is sent.
func makeDefault(r *ui.Request) error {
	v, err := loadSummary(r)
	if err != nil {
		return err
	}
	if !v.Enabled || v.InnerOnly || v.Errors > 0 {
		return &ui.Error{Status: http.StatusConflict, Title: "The journey cannot be the default", Message: "It is disabled, has errors, or runs only inside another journey."}
	}
	dialog := ui.Dialog{
		Title:   "Make " + v.Name + " the default journey",
		Effects: []string{"The login page, the console and every application that requests no other journey use it at once."},
		Form: ui.Form{Submit: "Make default", Cancel: v.PublishedURL(), Fields: []ui.Field{
			ui.Acknowledgment("Administrators of this realm also sign in with the default journey. Test a login in another browser before you sign out."),
		}},
		Commands: []string{ui.GlobalCommand("realms", "set", r.RealmPath(), realm.DocumentAuthentication, "core.orgConfig="+v.Name)},
	}
	if !r.IsPost() {
		return r.RenderDialog(dialog, nil)
	}
	patch, err := amjson.Marshal(map[string]any{"core": map[string]string{"orgConfig": v.Name}})
	if err == nil {
		err = r.CheckAcknowledgment()
	}
	if err == nil {
		err = r.Client.ChangeSettingsKeepingAccess(r.Context(), r.RealmPath(), realm.DocumentAuthentication, "", patch)
	}
	if err != nil {
		return r.RenderDialog(dialog, err)
	}
	return r.Redirect(dialog.Form.Cancel, ui.Notice{Text: v.Name + " is the default journey.", Command: dialog.Commands[0]})
}
