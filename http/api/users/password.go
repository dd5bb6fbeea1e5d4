package users

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"

	"sojourn/actors/account"
	"sojourn/actors/node"
	"sojourn/cts/session"
	"sojourn/http/api"
	"sojourn/http/service/users"
	"sojourn/http/wire"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// Errors of the changePassword action.
var (
	errWrongPassword = api.Error{Status: http.StatusForbidden, Message: "The current password is wrong"}
	errAccountLocked = api.Error{Status: http.StatusForbidden, Message: "The account is locked or inactive: contact an administrator"}
)

// passwordAttemptTTL is how long the check of a current password may be retried as the same lockout
// attempt.
const passwordAttemptTTL = time.Minute

// changePassword implements PingAM's changePassword action, which requires the current password.
// Users can change their own password, and administrators can change any user's.
func (c Config) changePassword(r *api.Request) error {
	name, role, err := authorizeTargetUser(r, realm.Administrator)
	if err != nil {
		return err
	}
	body, err := r.Body()
	if err != nil {
		return err
	}
	oldPassword, err := wire.Member(body, "currentpassword")
	if err != nil {
		return err
	}
	newPassword, err := wire.Member(body, "userpassword")
	switch {
	case err != nil:
		return err
	case oldPassword == "" || newPassword == "":
		return api.BadRequest("currentpassword and userpassword are required")
	}
	if name, err = api.FindAccountName(r.Context(), c.Service, r.Realm, name); err != nil { // the name decides whether the account is the caller's own
		return redactConflict(err, role)
	}
	if err := identity.CheckNewPassword(identity.Secret(newPassword), name, r.Settings.Passwords); err != nil {
		return err
	}
	callerSess, err := callerSession(r)
	if err != nil {
		return err
	}
	if err := c.replacePassword(r, name, identity.Secret(oldPassword), identity.Secret(newPassword)); err != nil {
		return err
	}
	if r.KeepsSessions() {
		return writeSessionToken(r, "")
	}
	token, err := c.renewSession(r, callerSess, name)
	if err != nil {
		return err
	}
	return writeSessionToken(r, token)
}

// writeSessionToken responds with the caller's replacement session token, or with an empty JSON
// object if token is empty.
func writeSessionToken(r *api.Request, token session.TokenID) error {
	if token == "" {
		return r.WriteOK(append(r.Buf[:0], `{}`...))
	}
	return r.WriteOK(append(wire.AppendString(append(r.Buf[:0], `{"tokenId":`...), string(token)), '}'))
}

// replacePassword verifies oldPassword and stores newPassword. A wrong password counts toward
// account lockout, like a failed login.
func (c Config) replacePassword(r *api.Request, name string, oldPassword, newPassword identity.Secret) error {
	guess := identity.Guess{Policy: r.Settings.Lockout, Roles: r.Settings.Roles, Until: r.Now.Add(passwordAttemptTTL), ClientAddress: identity.RateLimitKey(r.ClientIP())}
	for _, mark := range []*identity.Digest{&guess.Journey, &guess.Key} {
		if _, err := io.ReadFull(c.Rand, mark[:]); err != nil {
			return fmt.Errorf("generate an ID for the password attempt: %w", err)
		}
	}
	_, err := c.applyEdit(r, name, account.Edit{Password: newPassword, Current: &account.CurrentPassword{Password: oldPassword, Guess: guess}})
	passwordErr, isPasswordErr := errors.AsType[*account.PasswordError](err)
	violation, isViolation := errors.AsType[*identity.PasswordPolicyError](err)
	switch {
	case errors.Is(err, identity.ErrNotFound):
		return errWrongPassword
	case isViolation:
		r.Writer.Header()[wire.ReasonHeader] = []string{string(node.PasswordRejected)}
		return api.BadRequest(violation.Prompt())
	case errors.Is(err, identity.ErrReadOnly):
		r.Writer.Header()[wire.ReasonHeader] = []string{string(node.PasswordManaged)}
		return err
	case !isPasswordErr:
		return err
	case passwordErr.Verdict == identity.Locked, passwordErr.Verdict == identity.MatchButLocked:
		r.Writer.Header()[wire.ReasonHeader] = []string{string(node.AccountLocked)}
		return errAccountLocked
	}
	return errWrongPassword
}

// logoutOthers revokes all of a user's sessions, persistent cookies and grants, but keeps the
// caller logged in.
func (c Config) logoutOthers(r *api.Request) error {
	name, _, err := authorizeTargetUser(r, realm.Administrator)
	if err != nil {
		return err
	}
	if name, err = users.ResolveName(r.Context(), c.Service.Identity, r.Realm, name); err != nil {
		return err
	}
	callerSess, err := callerSession(r)
	if err != nil {
		return err
	}
	if err := c.revokeSessions(r, name); err != nil {
		return err
	}
	token, err := c.renewSession(r, callerSess, name)
	if err != nil {
		return err
	}
	return writeSessionToken(r, token)
}

// callerSession returns the request's session, or the zero Session if the caller is the
// operator or a service client.
func callerSession(r *api.Request) (session.Session, error) {
	if r.IsAutomated() {
		return session.Session{}, nil
	}
	return r.CallerSession()
}

// renewSession keeps the caller logged in after all sessions of the named user were revoked, by
// issuing a new token for the caller's client-side session. It returns an empty token if the
// caller's session is server-side or belongs to another user.
func (c Config) renewSession(r *api.Request, callerSess session.Session, name string) (token session.TokenID, err error) {
	if !callerSess.ClientSide || !api.IsSessionOf(callerSess, session.Principal{Realm: r.Realm, Username: name}) {
		return "", nil
	}
	if token, err = c.Sessions.ReissueToken(r.Context(), callerSess); err != nil {
		return "", err
	}
	if _, source := r.Token(); source == api.InCookie {
		r.SetCookies(token)
	}
	return token, nil
}
