package users

import (
	"slices"

	"sojourn/http/console/ui"
	"sojourn/http/wire"
	"sojourn/internal/users/identity"
)

// runAction performs the help desk action that a form on a user's page names in its field "do".
func (s screen) runAction(r *ui.Request) error {
	stored, err := r.Client.UserWithAccount(r.Context(), r.RealmPath(), r.Query("user"))
	if err != nil {
		return err
	}
	user := Summary{stored}
	if isViewer(r, user.Name) {
		return ui.Forbidden("Use your account page to change your own account.")
	}
	var notice ui.Notice
	switch ctx, c, id := r.Context(), r.Client, r.RawField("id"); r.Field("do") {
	case "password":
		return s.resetPassword(r, user.Name)
	case "invite":
		return sendInvitation(r, user.Name, wire.InvitationRequest{ReturnLink: r.Checked("showLink")})
	case "unlock":
		notice, err = unlock(r, user)
	case "device":
		notice, err = removeDevice(r, user.Name)
	case "sessions":
		notice = ui.Notice{Text: "All sessions were revoked.", Command: r.Command("sessions", "end", "--user", user.Name)}
		err = c.LogoutByUser(ctx, r.RealmPath(), user.Name)
	case "session":
		notice = ui.Notice{Text: "The session was revoked.", Command: r.Command("sessions", "end", id)}
		_, err = c.LogoutByHandle(ctx, id)
	case "uninvite":
		notice = ui.Notice{Text: "The invitation was revoked.", Command: r.CommandOn("users invite", []string{user.Name}, "--revoke")}
		err = c.RevokeInvitation(ctx, r.RealmPath(), user.Name)
	case "provider":
		notice = ui.Notice{Text: "The identity provider was unlinked.", Command: r.CommandOn("users unlink", []string{user.Name, id})}
		err = c.UnlinkUserProvider(ctx, r.RealmPath(), user.Name, id)
	case "application":
		notice = ui.Notice{Text: "The application's tokens were revoked.", Command: r.CommandOn("users revoke-client", []string{user.Name, id})}
		err = c.RevokeUserApplication(ctx, r.RealmPath(), user.Name, id)
	default:
		return ui.Invalid("", "Unknown action. Reload the page and try again.")
	}
	if err != nil {
		return err
	}
	return r.Redirect(userURL(r, user.Name), notice)
}

// unlock enables the account and clears its lockouts. The form's revision keeps a click on a stale
// "Unlock" button from enabling an account that was disabled in the meantime.
func unlock(r *ui.Request, user Summary) (ui.Notice, error) {
	notice, rev := ui.Notice{Text: "The account was unlocked.", Command: r.CommandOn("users enable", []string{user.Name})}, user.Rev
	if user.IsDisabled() {
		notice.Text, rev = "The account was enabled.", r.Field("rev")
	}
	_, err := r.Client.UpdateUserIfMatch(r.Context(), r.RealmPath(), rev, wire.User{Name: user.Name, Status: string(identity.Active)})
	return notice, err
}

// removeDevice removes the device that the form names. It also revokes the user's sessions unless
// the form says otherwise, because a lost device may still be signed in.
func removeDevice(r *ui.Request, username string) (ui.Notice, error) {
	kind, id := wire.DeviceKind(r.Field("kind")), r.Field("id")
	if !slices.Contains(wire.DeviceKinds(), kind) {
		return ui.Notice{}, ui.Invalid("", "The device was not found. Reload the page.")
	}
	if r.Checked("keepSessions") {
		notice := ui.Notice{Text: "The device was removed. The user is still signed in.", Command: r.CommandOn("users remove-device", []string{username, id}, "--keep-sessions")}
		return notice, r.Client.RemoveDevice(r.Context(), r.RealmPath(), username, kind, id)
	}
	notice := ui.Notice{Text: "The device was removed, and all sessions were revoked.", Command: r.CommandOn("users remove-device", []string{username, id})}
	return notice, r.Client.RemoveLostDevice(r.Context(), r.RealmPath(), username, kind, id)
}

// resetPassword sets a random password that the user must change at the next login, revokes the
// user's sessions, and shows the password.
func (s screen) resetPassword(r *ui.Request, username string) error {
	password, err := s.newPassword(r)
	if err != nil {
		return err
	}
	if err := r.Client.ResetPassword(r.Context(), r.RealmPath(), username, password); err != nil {
		return err
	}
	return showSecret(r, username, secret{
		Title: "Temporary password for " + username, Text: string(password),
		Explanation: "This password is shown only once. The user must change it at the next login. All sessions were revoked.",
	}, r.CommandOn("users passwd", []string{username}, "--must-change", "--password-stdin"))
}

// newPassword returns a temporary password that meets the realm's minimum length.
func (s screen) newPassword(r *ui.Request) (wire.Password, error) {
	settings, err := r.Raw.RealmSettings(r.Realm)
	if err != nil {
		return "", err
	}
	password, err := generatePronounceablePassword(s.random, settings.Passwords.MinLength)
	return wire.Password(password), err
}

// secret is the view model of a page that shows a password or an invitation link once.
type secret struct {
	Title, Intro, Text, Explanation string
	IsLink                          bool
	Warnings                        []string
	BackURL                         string
}

func showSecret(r *ui.Request, username string, page secret, commands ...string) error {
	page.BackURL = userURL(r, username)
	return r.Render(ui.Page{Title: page.Title, Template: "user-secret", Width: ui.Narrow, Data: page, Commands: commands, ShowsSecret: true})
}
