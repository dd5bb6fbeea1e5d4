package applications

import (
	"errors"

	"sojourn/http/console/ui"
	"sojourn/http/manage/clients"
)

// deleteApplication asks for a confirmation, and then deletes the application.
func deleteApplication(r *ui.Request) error {
	if r.FromFiles() {
		return errFromFiles
	}
	view, err := loadApplication(r, deletePath)
	if errors.Is(err, errNotFound) && r.IsPost() { // the form may have been sent twice
		return r.Redirect(r.URL(listPath), alreadyDeleted())
	}
	if err != nil {
		return err
	}
	app, command := view.Row, clientCommand(r, "remove", view.Client.ID)
	first := "The service can no longer get or check tokens."
	switch {
	case len(app.Groups) > 0:
		first = "The members of " + ui.List(app.Groups) + " can no longer sign in to it."
	case app.HasUsers():
		first = "No user of the realm " + r.RealmPath() + " can sign in to it anymore."
	}
	dialog := ui.Dialog{
		Title: "Delete " + app.Name + "?", Commands: []string{command},
		Effects: []string{
			first + " " + describeUse(view),
			"All tokens of the client " + app.ID + " are revoked. Sessions that the application keeps itself continue.",
			"This cannot be undone. To pause the application instead, edit it and turn off “Enabled”.",
		},
		Form: ui.Form{Fields: []ui.Field{revisionField(view.Client)}, Submit: "Delete application", Destructive: true, Cancel: app.Link},
	}
	if !r.IsPost() {
		return r.RenderDialog(dialog, nil)
	}
	if err := clients.Remove(r.Context(), r.Client, r.RealmPath(), app.ID, submittedRevision(r)); err != nil {
		return r.RenderDialog(dialog, explain(err))
	}
	return r.Redirect(r.URL(listPath), ui.Notice{Text: app.Name + " was deleted.", Command: command})
}

func alreadyDeleted() ui.Notice { return ui.Notice{Text: "The application has already been deleted."} }

// describeUse returns a sentence about how much an application is used.
func describeUse(view applicationView) string {
	if view.Row.LastSuccess.IsZero() {
		return "No successful request is on record for it."
	}
	return "It is in use: " + ui.Count(view.Row.TotalLogins(), "sign-in") + " in the last 14 days, and the last request on " + view.Row.LastSuccess.UTC().Format("2 Jan at 15:04 UTC") + "."
}
