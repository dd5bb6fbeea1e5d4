package users

import (
	"cmp"
	"errors"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"sojourn/http/console/ui"
	manage "sojourn/http/manage/users"
	"sojourn/http/wire"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// newUserFields returns the fields that the forms for adding and inviting a user share.
func newUserFields(r *ui.Request, emailHelp string) (profile, groups []ui.Field, err error) {
	groups, err = groupFields(r, nil)
	return []ui.Field{
		{Name: "name", Label: "User name", Required: true, Help: "The name that the user signs in with. It can be an email address."},
		{Name: "mail", Label: "Email address", Type: ui.Email, Help: emailHelp},
		{Name: "givenName", Label: "First name"},
		{Name: "sn", Label: "Last name"},
	}, groups, err
}

// readNewUser returns the user that the fields of newUserFields describe, and the equivalent flags of
// the command "sojourn users add".
func readNewUser(r *ui.Request) (user wire.User, flags []string, err error) {
	user = wire.User{Name: r.Field("name"), Status: string(identity.Active), Attributes: map[string][]string{}}
	if err := identity.CheckName(identity.StripInvisible(user.Name)); err != nil {
		return user, nil, ui.Invalid("name", err.Error())
	}
	if address := r.Field("mail"); address != "" {
		if address, err = manage.ParseEmail(address); err != nil {
			return user, nil, ui.Invalid("mail", err.Error())
		}
		user.Attributes[identity.AttributeEmail], flags = []string{address}, append(flags, "--email", address)
	}
	fullName := strings.TrimSpace(r.Field("givenName") + " " + r.Field("sn"))
	for _, attribute := range [][2]string{{"givenName", r.Field("givenName")}, {"sn", r.Field("sn")}, {"cn", fullName}} {
		if name, value := attribute[0], attribute[1]; value != "" {
			user.Attributes[name], flags = []string{value}, append(flags, "--attribute", name+"="+value)
		}
	}
	for _, group := range chosenGroups(r) {
		flags = append(flags, "--group", group)
	}
	return user, flags, nil
}

// blameField attaches an API error about a user to the form field that caused it.
func blameField(r *ui.Request, err error) error {
	if err == nil {
		return nil
	}
	problem := r.Explain(err)
	switch problem.Cause.Field {
	case identity.AttributeEmail:
		problem.Field = "mail"
	case wire.FieldPassword:
		problem.Field = "password"
	case wire.FieldGroupName:
		problem.Field = "otherGroups"
	case wire.FieldUsername:
		problem.Field = "name"
		if problem.Cause.Code == wire.CodeTaken {
			problem.Message = "A user with this name already exists. Choose another name."
		}
	}
	return problem
}

// addUser shows and handles the form that adds a user with a password.
func (s screen) addUser(r *ui.Request) error {
	profile, groups, err := newUserFields(r, "Optional. It counts as verified.")
	if err != nil {
		return err
	}
	dialog := ui.Dialog{
		Title: "Add a user", Intro: "To let the user choose the first password, send an invitation instead.",
		Commands: []string{r.Command("users", "add", "NAME", "--password-stdin")},
		Form: ui.Form{Submit: "Add user", Cancel: r.URL("/users"), Fields: slices.Concat(profile, []ui.Field{
			{Name: "password", Label: "Password", Type: ui.Password, Help: "Leave it empty to get a temporary password, which is shown once."},
			{Name: "mustChange", Label: "The user must change the password at the first login", Type: ui.Checkbox, Checked: true},
			{Name: "role", Label: "Role", Type: ui.Select, Options: roleOptions()},
		}, groups)},
	}
	if r.IsPost() {
		if err = s.submitNewUser(r); err == nil {
			return nil
		}
	}
	return r.RenderDialog(dialog, blameField(r, err))
}

// submitNewUser creates the user that the submitted "add user" form describes. If it fails, it writes
// no response.
func (s screen) submitNewUser(r *ui.Request) error {
	user, flags, err := readNewUser(r)
	if err != nil {
		return err
	}
	if role, err := readRole(r); err != nil {
		return err
	} else if role != realm.User {
		manage.AssignRole(&user, role)
		flags = append(flags, "--role", role.String())
	}
	user.Password = wire.Password(r.RawField("password"))
	isGenerated := user.Password == ""
	if isGenerated {
		if user.Password, err = s.newPassword(r); err != nil {
			return err
		}
	}
	if isGenerated || r.Checked("mustChange") {
		user.Attributes[identity.AttributeReset], flags = []string{"TRUE"}, append(flags, "--attribute", identity.AttributeReset+"=TRUE")
	}
	newGroups, err := manage.Add(r.Context(), r.Client, r.RealmPath(), user, chosenGroups(r))
	if err != nil {
		return err
	}
	notice := ui.Notice{Text: "The user was added.", Warnings: describeNewGroups(newGroups), Command: r.CommandOn("users add", []string{user.Name}, append(flags, "--password-stdin")...)}
	if !isGenerated {
		return r.Redirect(userURL(r, user.Name), notice)
	}
	return showSecret(r, user.Name, secret{
		Title: "Temporary password for " + user.Name, Intro: notice.Text, Text: string(user.Password), Warnings: notice.Warnings,
		Explanation: "This password is shown only once. The user must change it at the first login.",
	}, notice.Command)
}

// inviteNewUser shows and handles the form that adds a user and sends an invitation.
func inviteNewUser(r *ui.Request) error {
	profile, groups, err := newUserFields(r, "The invitation goes to this address. Without an address or an SMTP server, you get a link to pass on.")
	if err != nil {
		return err
	}
	lifetimes := []ui.Option{{Value: "1", Label: "1 day"}, {Value: "7", Label: "7 days"}, {Value: "30", Label: "30 days"}, {Value: "90", Label: "90 days"}}
	dialog := ui.Dialog{
		Title: "Invite a user", Intro: "The user gets a link to choose a password or a passkey. The link works once.",
		Commands: []string{r.Command("users", "invite", "NAME", "--email", "ADDRESS")},
		Form: ui.Form{Submit: "Invite user", Cancel: r.URL("/users"), Fields: slices.Concat(profile, groups, []ui.Field{
			{Name: "days", Label: "The link is valid for", Type: ui.Select, Value: "7", Options: lifetimes},
			{Name: "showLink", Label: "Show me the link instead of emailing it", Type: ui.Checkbox},
		})},
	}
	if r.IsPost() {
		if err = submitInvitee(r); err == nil {
			return nil
		}
	}
	return r.RenderDialog(dialog, blameField(r, err))
}

// submitInvitee creates and invites the user that the submitted invitation form describes. If it fails,
// it writes no response. If the form is sent again, the user gets a new invitation.
func submitInvitee(r *ui.Request) error {
	user, flags, err := readNewUser(r)
	if err != nil {
		return err
	}
	days, err := strconv.ParseUint(cmp.Or(r.Field("days"), "7"), 10, 8)
	if err != nil {
		return ui.Invalid("days", "Choose how long the link is valid.")
	}
	options := wire.InvitationRequest{ValidForSeconds: int64(days) * secondsPerDay, ReturnLink: r.Checked("showLink")}
	invitation, newGroups, err := manage.Invite(r.Context(), r.Client, r.RealmPath(), user, chosenGroups(r), options)
	if errors.Is(err, manage.ErrOtherEmail) || errors.Is(err, manage.ErrNotInvitable) {
		return &ui.Error{Status: http.StatusConflict, Field: "name", Message: "A user with this name already exists. Choose another name, or open that user's page."}
	}
	if err != nil {
		return err
	}
	added := ui.Notice{Text: "The user was added.", Warnings: describeNewGroups(newGroups), Command: r.CommandOn("users add", []string{user.Name}, append(flags, "--no-password")...)}
	return reportInvitation(r, user.Name, options, invitation, added)
}

const secondsPerDay = 24 * 60 * 60

// sendInvitation invites an existing user, which replaces the user's previous invitation.
func sendInvitation(r *ui.Request, username string, options wire.InvitationRequest) error {
	invitation, err := r.Client.InviteUser(r.Context(), r.RealmPath(), username, options)
	if err != nil {
		return err
	}
	return reportInvitation(r, username, options, invitation, ui.Notice{})
}

// reportInvitation reports where an invitation was sent, or shows its link if it was not emailed. The
// argument added describes the creation of the user, if that was part of the action.
func reportInvitation(r *ui.Request, username string, options wire.InvitationRequest, invitation wire.Invitation, added ui.Notice) error {
	var flags []string
	if options.ValidForSeconds > 0 {
		flags = append(flags, "--valid-for", strconv.FormatInt(options.ValidForSeconds/secondsPerDay, 10)+"d")
	}
	if options.ReturnLink {
		flags = append(flags, "--print-link")
	}
	commands := slices.DeleteFunc([]string{added.Command, r.CommandOn("users invite", []string{username}, flags...)}, func(command string) bool { return command == "" })
	if invitation.Link == "" {
		added.Text, added.Command = "The invitation was sent to "+invitation.EmailedTo+".", strings.Join(commands, " && ")
		return r.Redirect(userURL(r, username), added)
	}
	page := secret{
		Title: "Invitation link for " + username, Intro: "No email was sent.", Text: invitation.Link, IsLink: true, Warnings: added.Warnings,
		Explanation: "This link is shown only once. Give it only to the user, because whoever opens it can set up the account. It is valid until " +
			invitation.Expires.UTC().Format("2 Jan 2006 15:04") + " UTC.",
	}
	if !options.ReturnLink {
		page.Intro = "No email was sent, because the server has no SMTP server or the user has no valid email address."
	}
	return showSecret(r, username, page, commands...)
}
