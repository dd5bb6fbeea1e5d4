package users

import (
	"net/http"

	"sojourn/http/client"
	"sojourn/http/console/ui"
)

// withUser returns a route handler that loads the user in the request parameter "user", and passes it
// to handle.
func withUser(handle func(*ui.Request, Summary) error) func(*ui.Request) error {
	return func(r *ui.Request) error {
		name := r.Query("user")
		if name == "" {
			return ui.NotFound("No user is selected", "Choose a user from the list.")
		}
		user, err := r.Client.UserWithAccount(r.Context(), r.RealmPath(), name)
		if client.IsStatus(err, http.StatusNotFound) {
			return ui.NotFound("No user named “"+name+"”", "The user may have been deleted or renamed.")
		}
		if err != nil {
			return err
		}
		return handle(r, Summary{user})
	}
}

// userForm is a form that changes one user.
type userForm struct {
	ui.Dialog

	// merges is true if the form accepts a user that someone else has changed, as ui.Form.Merge describes.
	merges bool
	// selfRisk is the warning for administrators who use the form on their own account. If it is set,
	// they must acknowledge it.
	selfRisk string
	// submit makes the change, provided that the user still has the revision rev. It returns the URL of
	// the next page.
	submit func(rev string) (next string, notice ui.Notice, err error)
}

// serve shows the form for user, or handles its submission.
func (f userForm) serve(r *ui.Request, user Summary) error {
	isRisky := f.selfRisk != "" && isViewer(r, user.Name)
	f.Form.Cancel = userURL(r, user.Name)
	f.Form.Fields = append(f.Form.Fields, ui.Field{Type: ui.Hidden, Name: "rev", Value: user.Rev})
	if isRisky {
		f.Form.Fields = append(f.Form.Fields, ui.Acknowledgment("This is your own account. "+f.selfRisk))
	}
	if f.merges {
		if err := f.Form.Merge(r); err != nil {
			return r.RenderDialog(f.Dialog, err)
		}
	}
	switch {
	case !r.IsPost():
		return r.RenderDialog(f.Dialog, nil)
	case r.Field("rev") == "":
		return ui.Invalid("", "The form is incomplete. Reload the page and try again.")
	}
	if err := r.CheckAcknowledgment(); isRisky && err != nil {
		return r.RenderDialog(f.Dialog, err)
	}
	next, notice, err := f.submit(r.Field("rev"))
	if err != nil {
		return r.RenderDialog(f.Dialog, blameField(r, err))
	}
	return r.Redirect(next, notice)
}
