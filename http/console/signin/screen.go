// Package signin is the console's screen for a realm's sign-in methods and its MFA policy.
package signin

import (
	"encoding/json"

	"sojourn/http/console/groups"
	"sojourn/http/console/ui"
	"sojourn/internal/realm"
)

const path = "/sign-in"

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
		Title: "Sign-in methods", Intro: "These switches apply to the login page, the account page and the built-in journeys. Your own journeys and authentication chains stay as you built them.",
		Form: newForm(r, current, obstacles), Commands: []string{r.Command("sign-in-methods"), r.Command("mfa", "show")},
	}
	if r.FromFiles() {
		dialog.Intro = "This configuration is managed from files and is read-only here."
	}
	if err := dialog.Form.Merge(r); err != nil || !r.IsPost() {
		return r.RenderDialog(dialog, err)
	}
	if err := save(r, &dialog.Form, current); err != nil {
		return r.RenderDialog(dialog, err)
	}
	return r.Redirect(r.URL(path), ui.Notice{Text: "The sign-in methods were saved.", Warnings: groups.WarnOfMissing(r, r.Lines(groupsField))})
}

// save changes, in one request, only the settings that differ from the current ones. That leaves an untouched switch
// to the journeys or the global settings.
func save(r *ui.Request, form *ui.Form, current values) error {
	changes := readValues(r).changesSince(current)
	if len(changes) == 0 {
		return nil
	}
	patch, err := json.Marshal(changes)
	if err != nil {
		return err
	}
	return form.SaveSettings(r, ui.SettingsPatch{Realm: r.RealmPath(), Document: realm.DocumentSojourn, Body: patch})
}
