// Package signin is the console's screen for a realm's sign-in methods and its MFA policy.
package signin

import (
	"encoding/json"
	"net/http"

	"sojourn/http/client"
	"sojourn/http/console/ui"
	"sojourn/http/manage/clients"
	"sojourn/internal/realm"
)

const path = "/sign-in"

// confirmField is the checkbox with which the viewer accepts the risk of a lockout.
const confirmField = "confirm"

// Screen returns the screen.
func Screen() ui.Screen {
	return ui.Screen{Tab: "Sign-in", Routes: []ui.Route{{Path: path, Role: realm.Administrator, Get: edit, Post: edit}}}
}

// edit shows the form, and saves what the viewer has changed in it.
func edit(r *ui.Request) error {
	current, obstacles, err := load(r)
	if err != nil {
		return err
	}
	dialog := ui.Dialog{
		Title: "Sign-in methods", Intro: "These switches apply to the login page, the account page and the built-in journeys. Your own journeys stay as you built them.",
		Form: newForm(r, current, obstacles), Commands: []string{r.Command("sign-in-methods"), r.Command("mfa", "show")},
	}
	if r.FromFiles() {
		dialog.Intro = "This configuration is managed from files and is read-only here."
	}
	if err := dialog.Form.Merge(r); err != nil || !r.IsPost() {
		return r.RenderDialog(dialog, err)
	}
	if err = save(r, current); err == nil {
		return r.Redirect(r.URL(path), ui.Notice{Text: "The sign-in methods were saved.", Warnings: warnOfMissingGroups(r)})
	}
	if client.IsStatus(err, http.StatusUnprocessableEntity) {
		dialog.Form.Destructive = true
		dialog.Form.Fields = append(dialog.Form.Fields, ui.Field{Type: ui.Checkbox, Name: confirmField, Label: "I accept the risk"})
		err = &ui.Error{Status: http.StatusUnprocessableEntity, Field: confirmField, Message: r.Explain(err).Message + " Nothing was saved."}
	}
	return r.RenderDialog(dialog, err)
}

// warnOfMissingGroups names the groups of the submitted MFA policy that are probably mistyped.
func warnOfMissingGroups(r *ui.Request) (warnings []string) {
	for _, note := range (clients.Options{Groups: r.Lines(groupsField)}).WarnOfMissingReferences(r.Context(), r.Client, r.RealmPath()) {
		warnings = append(warnings, note.Text)
	}
	return warnings
}

// save changes, in one request, only the settings that differ from the current ones. That leaves an untouched switch
// to the journeys or the global settings.
func save(r *ui.Request, current values) error {
	changes := readValues(r).changesSince(current)
	if len(changes) == 0 {
		return nil
	}
	patch, err := json.Marshal(changes)
	if err != nil {
		return err
	}
	change := r.Client.ChangeSettingsKeepingAccess
	if r.Checked(confirmField) {
		change = r.Client.ChangeSettingsIfMatch
	}
	return change(r.Context(), r.RealmPath(), realm.DocumentSojourn, "", patch)
}
