package users

import (
	"io"
	"slices"

	"sojourn/http/console/ui"
	"sojourn/http/wire"
)

// helpDesk handles the buttons on a user's page.
type helpDesk struct {
	random io.Reader
}

// temporaryPassword is a newly generated password, which is displayed only once.
type temporaryPassword struct {
	Text string
	URL  string // link back to the user's page
}

// runAction performs the help desk action in the submitted form: unlock the account, revoke
// sessions, remove a device or reset the password.
func (h helpDesk) runAction(r *ui.Request) error {
	user, err := r.Client.User(r.Context(), r.RealmPath(), r.Query("user"))
	if err != nil {
		return err
	}
	if isViewer(r, user.Name) {
		return ui.Forbidden("Use your account page to change your own account.")
	}
	var confirmation string
	switch r.Field("do") {
	case "unlock":
		confirmation = "The account was unlocked."
		_, err = r.Client.UpdateUser(r.Context(), r.RealmPath(), wire.User{Name: user.Name, Status: "Active"})
	case "sessions":
		confirmation, err = "All sessions were revoked.", r.Client.LogoutByUser(r.Context(), r.RealmPath(), user.Name)
	case "device":
		confirmation, err = removeDevice(r, user.Name)
	case "password":
		return h.resetPassword(r, user.Name)
	default:
		return ui.Invalid("", "Unknown action. Reload the page and try again.")
	}
	if err != nil {
		return err
	}
	return r.Redirect(r.URL("", "user", user.Name), ui.Notice{Text: confirmation})
}

// removeDevice removes the device that the form names. It also revokes the user's sessions unless
// the form says otherwise, because a lost device may still be signed in.
func removeDevice(r *ui.Request, username string) (confirmation string, err error) {
	kind := wire.DeviceKind(r.Field("kind"))
	if !slices.Contains(wire.DeviceKinds(), kind) {
		return "", ui.Invalid("", "The device was not found. Reload the page.")
	}
	if err := r.Client.RemoveDevice(r.Context(), r.RealmPath(), username, kind, r.Field("id")); err != nil {
		return "", err
	}
	if r.Checked("keepSessions") {
		return "The device was removed. The user is still signed in.", nil
	}
	if err := r.Client.LogoutByUser(r.Context(), r.RealmPath(), username); err != nil {
		problem := r.Explain(err)
		problem.Title = "The device was removed, but the sessions could not be revoked"
		return "", problem
	}
	return "The device was removed, and all sessions were revoked.", nil
}

// resetPassword sets a random password that the user must change at the next login, revokes the
// user's sessions, and shows the password.
func (h helpDesk) resetPassword(r *ui.Request, username string) error {
	settings, err := r.Raw.RealmSettings(r.Realm)
	if err != nil {
		return err
	}
	password, err := generatePronounceablePassword(h.random, settings.Passwords.MinLength)
	if err != nil {
		return err
	}
	if err := r.Client.SetTemporaryPassword(r.Context(), r.RealmPath(), username, wire.Password(password), false); err != nil {
		return err
	}
	// Revoke the sessions even if the realm keeps them after a password change.
	if err := r.Client.LogoutByUser(r.Context(), r.RealmPath(), username); err != nil {
		return err
	}
	return r.Render(ui.Page{
		Title: "Temporary password for " + username, Template: "password", Width: ui.Narrow,
		Data: temporaryPassword{password, r.URL("", "user", username)},
	})
}
