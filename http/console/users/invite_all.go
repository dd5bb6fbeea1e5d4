package users

import (
	"net/http"
	"strconv"

	"sojourn/http/client"
	"sojourn/http/console/ui"
	"sojourn/http/wire"
	"sojourn/internal/users/identity"
)

// invitationProgress is the state of inviting all users, which the form carries from one step to the next. A step is
// safe to repeat, because it skips users who have an invitation.
type invitationProgress struct {
	Invited, WithoutAddress int
	Cursor                  string
	IsFinished              bool
}

// inviteAll asks for a confirmation, and then emails an invitation to each user who cannot sign in and has none.
func inviteAll(r *ui.Request) error {
	if !r.IsPost() {
		return r.RenderDialog(ui.Dialog{
			Title: "Invite all users who cannot sign in yet?", Commands: []string{r.Command("users", "invite", "NAME")},
			Effects: []string{
				"Each user of the realm " + r.RealmPath() + " without a password, a passkey or a pending invitation gets an email with a link to set up the account.",
				"Users without an email address are skipped.",
			},
			Form: ui.Form{Submit: "Invite all", Cancel: r.URL("/users", wire.ParameterOnly, string(wire.OnlyNotInvited))},
		}, nil)
	}
	progress := invitationProgress{Cursor: r.Field("cursor")}
	progress.Invited, _ = strconv.Atoi(r.Field("invited")) // the first step has no counts
	progress.WithoutAddress, _ = strconv.Atoi(r.Field("withoutAddress"))
	page := ui.Page{Title: "Invite all users", Template: "invite-all", Data: &progress, Width: ui.Narrow}
	if err := progress.advance(r); err != nil {
		problem := r.Explain(err)
		page.Alert = problem.Message
		page.Status = problem.Status
	}
	return r.Render(page)
}

// advance invites the users of the next page. It makes no invitation that cannot be emailed, because nobody would see its link.
func (p *invitationProgress) advance(r *ui.Request) error {
	users, next, err := r.Client.UsersPage(r.Context(), r.RealmPath(), client.UserQuery{Only: wire.OnlyNotInvited, Cursor: p.Cursor, PageSize: usersPerPage})
	if err != nil {
		return err
	}
	withoutAddress := 0
	for _, user := range users {
		_, err := r.Client.InviteUser(r.Context(), r.RealmPath(), user.Name, wire.InvitationRequest{RequireEmail: true, KeepPending: true})
		switch {
		case err == nil:
			p.Invited++
		case r.Explain(err).Cause.Field == identity.AttributeEmail:
			withoutAddress++
		case !client.IsStatus(err, http.StatusNotFound) && !client.IsStatus(err, http.StatusPreconditionFailed): // such as an invitation by someone else
			return err
		}
	}
	p.WithoutAddress += withoutAddress
	p.Cursor = next
	p.IsFinished = next == ""
	return nil
}
