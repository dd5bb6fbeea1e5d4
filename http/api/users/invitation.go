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
	"sojourn/cts/token"
	"sojourn/http/api"
	"sojourn/http/service/users"
	"sojourn/http/wire"
	"sojourn/internal/mail"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// Invitations holds what the invite action needs.
type Invitations struct {
	// LoginPage returns the URL of the server's login page, for realms without a custom login page.
	LoginPage func() string
	// CanEmail reports whether the server can send email. Nil means that it cannot.
	CanEmail func() bool
	// PrepareEmail returns the job that emails an invitation's link.
	PrepareEmail func(user identity.Identity, invitation account.Invitation, link mail.Secret, lifetime time.Duration, locale string) (token.Put, error)
	// Delivery returns the state of an invitation's email, which is empty if it is unknown, and the reason
	// of its last failure. It may be nil.
	Delivery func(context.Context, account.Invitation) (state wire.EmailState, reason string, err error)
}

func (i Invitations) canEmail() bool { return i.CanEmail != nil && i.CanEmail() }

// maxLocaleBytes limits the language tag of an invitation.
const maxLocaleBytes = 64

var errNoInvitation = api.Error{Status: http.StatusNotFound, Message: "The user has no pending invitation"}

// invite issues an invitation, which replaces the user's previous one, and emails or returns its link.
func (c Config) invite(r *api.Request) error {
	user, role, err := c.readInvitee(r)
	if err != nil {
		return err
	}
	body, err := r.Body()
	if err != nil {
		return err
	}
	request, err := readInvitationRequest(r, body)
	if err != nil {
		return err
	}
	isConditional, err := preconditionOf(r)(user)
	if err != nil {
		return err
	}
	if _, isPending := account.PendingInvitation(user, r.Settings, r.Now); isPending && request.KeepPending {
		return api.Error{Status: http.StatusPreconditionFailed, Message: "The user has a pending invitation"}
	}
	return c.issueInvitation(r, user, role, request, func(edit account.Edit) (identity.Identity, error) {
		if isConditional || request.KeepPending {
			edit.Change = edit.Change.IfUnchanged(user, r.Now)
		}
		return c.applyEdit(r, user.Name, edit)
	})
}

// inviteNewUser creates a user together with an invitation.
func (c Config) inviteNewUser(r *api.Request) error {
	body, err := r.Body()
	if err != nil {
		return err
	}
	var request struct{ User, Invitation json.RawMessage }
	if json.Unmarshal(body, &request) != nil || request.User == nil {
		return api.BadRequest(`The body must be a JSON object with the field "user", and optionally "invitation"`)
	}
	u, err := users.Decode(request.User)
	if err != nil {
		return err
	}
	user, err := c.request(r).NewUser(r.Context(), u)
	if err == nil {
		user, err = user.WithNewID(c.Rand, r.Now)
	}
	if err != nil {
		return err
	}
	options, err := readInvitationRequest(r, request.Invitation)
	if err != nil {
		return err
	}
	return c.issueInvitation(r, user, realm.Administrator, options, func(edit account.Edit) (identity.Identity, error) {
		w, err := account.InvitedCreation(user, edit, r.PlainActor())
		if err == nil {
			err = c.commitCreation(r, w, u.Name)
		}
		return w.After, err
	})
}

// issueInvitation passes the invitation that request describes to store, and responds with it.
func (c Config) issueInvitation(r *api.Request, user identity.Identity, role realm.Role, request wire.InvitationRequest, store func(account.Edit) (identity.Identity, error)) error {
	lifetime := time.Duration(request.ValidForSeconds) * time.Second
	suspendedID, secret, err := account.NewInvitationToken(c.Rand, user.Name)
	if err != nil {
		return err
	}
	link, err := journey.Link{Realm: r.Realm, ID: journey.SuspendedID(suspendedID), Goto: request.Goto}.URL(cmp.Or(r.Settings.LoginPage, c.Invitations.LoginPage()))
	if err != nil {
		return api.Error{Status: http.StatusConflict, Message: err.Error()}
	}
	_, addressErr := mail.NormalizeAddress(user.FirstValue(identity.AttributeEmail))
	switch {
	case request.RequireEmail && !c.Invitations.canEmail():
		return api.Error{Status: http.StatusConflict, Message: "No invitation can be emailed, because there is no SMTP server"}
	case request.RequireEmail && addressErr != nil:
		return api.Error{Status: http.StatusConflict, Message: "The user has no valid email address", Cause: wire.Cause{Field: identity.AttributeEmail}}
	}
	invitation := account.Invitation{
		Secret: secret, Expires: r.Now.Add(lifetime).UTC().Truncate(time.Second), BySupport: role == realm.Support,
		Emailed: c.Invitations.canEmail() && addressErr == nil && !request.ReturnLink,
	}
	edit := account.Edit{Invitation: &invitation}
	if invitation.Emailed {
		edit.PrepareJob = func(invitee identity.Identity) (token.Put, error) {
			return c.Invitations.PrepareEmail(invitee, invitation, mail.Secret(link), lifetime, request.Locale)
		}
	} else if err := r.RequireRecentLogin(); err != nil { // the link lets the caller choose the password
		return err
	}
	user, err = store(edit)
	if refusal, ok := errors.AsType[*account.NotInvitableError](err); ok {
		return api.Error{Status: http.StatusConflict, Message: "The user cannot be invited: " + refusal.Reason}
	}
	if err != nil {
		return err
	}
	response := describeInvitation(user, invitation)
	if invitation.Emailed {
		response.EmailState = wire.EmailQueued
	} else {
		response.Link = link
	}
	return api.WriteJSON(r, response)
}

// readInvitationRequest decodes and validates the body of the invite action, which may be empty. It fills in the
// default lifetime.
func readInvitationRequest(r *api.Request, body []byte) (request wire.InvitationRequest, err error) {
	decoder := json.NewDecoder(bytes.NewReader(body))
	decoder.DisallowUnknownFields()
	if len(bytes.TrimSpace(body)) > 0 && decoder.Decode(&request) != nil {
		return request, api.BadRequest("The body must be a JSON object with only validForSeconds, goto, locale, returnLink, requireEmail and keepPending")
	}
	seconds := cmp.Or(request.ValidForSeconds, int64(account.DefaultInvitationLifetime/time.Second))
	switch {
	case seconds < int64(account.MinInvitationLifetime/time.Second) || seconds > int64(account.MaxInvitationLifetime/time.Second):
		return request, api.BadRequest("An invitation must be valid for at least 1 minute and at most 90 days")
	case len(request.Locale) > maxLocaleBytes:
		return request, api.BadRequest("The locale is too long: use a language tag such as de")
	case request.Goto != "" && !r.Settings.AllowsGoto(request.Goto):
		return request, api.BadRequest("The realm does not allow redirects to the goto URL: add it to validGotoDestinations in the realm's validation settings")
	}
	request.ValidForSeconds = seconds
	return request, nil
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
	response := describeInvitation(user, invitation)
	if invitation.Emailed && c.Invitations.Delivery != nil {
		if response.EmailState, response.EmailError, err = c.Invitations.Delivery(r.Context(), invitation); err != nil {
			return err
		}
	}
	return api.WriteJSON(r, response)
}

// revokeInvitation removes the user's invitation. That also stops a login that is accepting it. An
// invitation that is not pending is removed too, because it could become valid again, for example when
// the user loses a role.
func (c Config) revokeInvitation(r *api.Request) error {
	for range maxUpdateAttempts {
		user, _, err := c.readInvitee(r)
		if err != nil {
			return err
		}
		if len(user.Attributes[identity.AttributeInvitation]) == 0 {
			return errNoInvitation
		}
		ifNotAccepted := identity.CompareAndSet{}.IfUnchangedIn(identity.LoginPart, user, r.Now)
		if _, err := c.applyEdit(r, user.Name, account.Edit{Change: ifNotAccepted, Invitation: &account.Invitation{}}); err == nil {
			return r.WriteOK(append(r.Buf[:0], `{}`...))
		} else if !errors.Is(err, realm.ErrConflict) {
			return err
		}
	}
	return realm.ErrConflict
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
	user, err := c.Service.Identity(r.Context(), r.Realm, name)
	return user, role, err
}

func describeInvitation(user identity.Identity, invitation account.Invitation) wire.Invitation {
	described := wire.Invitation{Expires: invitation.Expires}
	if invitation.Emailed {
		described.EmailedTo = user.FirstValue(identity.AttributeEmail)
	}
	return described
}
