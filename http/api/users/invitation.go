package users

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"time"

	"sojourn/actors/account"
	"sojourn/actors/journey"
	"sojourn/http/api"
	"sojourn/http/wire"
	"sojourn/internal/mail"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// Invitations holds what the invite action needs.
type Invitations struct {
	// LoginPage is the URL of the server's login page, for realms without a custom login page.
	LoginPage string
	// Send queues the email with an invitation's link. It is nil if the server cannot send email.
	Send func(ctx context.Context, user identity.Identity, link mail.Secret, lifetime time.Duration, locale string) error
}

// maxLocaleBytes limits the language tag of an invitation.
const maxLocaleBytes = 64

var errNoInvitation = api.Error{Status: http.StatusNotFound, Message: "The user has no pending invitation"}

// invite issues an invitation, which replaces the user's previous one, and emails or returns its link.
func (c Config) invite(r *api.Request) error {
	user, role, err := c.readInvitee(r)
	if err != nil {
		return err
	}
	request, lifetime, err := readInvitationRequest(r)
	if err != nil {
		return err
	}
	token, secret, err := account.NewInvitationToken(c.Rand, user.Name)
	if err != nil {
		return err
	}
	link, err := journey.Link{Realm: r.Realm, ID: journey.SuspendedID(token), Goto: request.Goto}.URL(cmp.Or(r.Settings.LoginPage, c.Invitations.LoginPage))
	if err != nil {
		return api.Error{Status: http.StatusConflict, Message: err.Error()}
	}
	_, addressErr := mail.NormalizeAddress(user.FirstValue(identity.AttributeEmail))
	invitation := account.Invitation{
		Secret: secret, Expires: r.Now.Add(lifetime).UTC().Truncate(time.Second), BySupport: role == realm.Support,
		Emailed: c.Invitations.Send != nil && addressErr == nil && !request.ReturnLink,
	}
	user, err = c.applyEdit(r, user.Name, account.Edit{Invitation: &invitation})
	if refusal, ok := errors.AsType[*account.NotInvitableError](err); ok {
		return api.Error{Status: http.StatusConflict, Message: "The user cannot be invited: " + refusal.Reason}
	}
	if err != nil {
		return err
	}
	response := describeInvitation(user, invitation)
	if !invitation.Emailed {
		response.Link = link
	} else if err := c.Invitations.Send(r.Context(), user, mail.Secret(link), lifetime, request.Locale); err != nil {
		return err
	}
	return api.WriteJSON(r, response)
}

// readInvitationRequest decodes and validates the body of the invite action, which may be empty.
func readInvitationRequest(r *api.Request) (request wire.InvitationRequest, lifetime time.Duration, err error) {
	body, err := r.Body()
	if err != nil {
		return request, 0, err
	}
	decoder := json.NewDecoder(bytes.NewReader(body))
	decoder.DisallowUnknownFields()
	if len(bytes.TrimSpace(body)) > 0 && decoder.Decode(&request) != nil {
		return request, 0, api.BadRequest("The body must be a JSON object with only validForSeconds, goto, locale and returnLink")
	}
	seconds := cmp.Or(request.ValidForSeconds, int64(account.DefaultInvitationLifetime/time.Second))
	switch {
	case seconds < int64(account.MinInvitationLifetime/time.Second) || seconds > int64(account.MaxInvitationLifetime/time.Second):
		return request, 0, api.BadRequest("An invitation must be valid for at least 1 minute and at most 90 days")
	case len(request.Locale) > maxLocaleBytes:
		return request, 0, api.BadRequest("The locale is too long: use a language tag such as de")
	case request.Goto != "" && !r.Settings.AllowsGoto(request.Goto):
		return request, 0, api.BadRequest("The realm does not allow redirects to the goto URL: add it to validGotoDestinations in the realm's validation settings")
	}
	return request, time.Duration(seconds) * time.Second, nil
}

// readInvitation responds with the user's pending invitation, without its link.
func (c Config) readInvitation(r *api.Request) error {
	user, _, err := c.readInvitee(r)
	if err != nil {
		return err
	}
	invitation, pending := account.PendingInvitation(user, r.Settings, r.Now)
	if !pending {
		return errNoInvitation
	}
	return api.WriteJSON(r, describeInvitation(user, invitation))
}

// revokeInvitation removes the user's invitation. That also stops a login that is accepting it. An
// invitation that is not pending is removed too, because it could become valid again, for example when
// the user loses a role.
func (c Config) revokeInvitation(r *api.Request) error {
	user, _, err := c.readInvitee(r)
	if err != nil {
		return err
	}
	if len(user.Attributes[identity.AttributeInvitation]) == 0 {
		return errNoInvitation
	}
	if _, err := c.applyEdit(r, user.Name, account.Edit{Invitation: &account.Invitation{}}); err != nil {
		return err
	}
	return r.WriteOK(append(r.Buf[:0], `{}`...))
}

// readInvitee returns the user in the request path, and the role in which the caller may manage that
// user's invitation. Support staff have a role, so they cannot manage their own invitations.
func (c Config) readInvitee(r *api.Request) (identity.Identity, realm.Role, error) {
	name, role, err := authorizeTargetUser(r, realm.Support)
	switch {
	case err != nil:
		return identity.Identity{}, role, err
	case role == realm.User:
		return identity.Identity{}, role, api.SupportNotAllowed(r.Realm)
	}
	user, err := c.Store.Identity(r.Context(), r.Realm, name)
	return user, role, err
}

func describeInvitation(user identity.Identity, invitation account.Invitation) wire.Invitation {
	described := wire.Invitation{Expires: invitation.Expires}
	if invitation.Emailed {
		described.EmailedTo = user.FirstValue(identity.AttributeEmail)
	}
	return described
}
