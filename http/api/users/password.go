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
	"sojourn/http/wire"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// What somebody is told who changes the own password.
var (
	errWrongPassword = api.Error{Status: http.StatusForbidden, Message: "The current password is wrong"}
	errNoPassword    = api.Error{Status: http.StatusForbidden, Message: "The account is locked or inactive: contact an administrator"}
)

// guessTime is how long a guess at a password may be asked for again.
const guessTime = time.Minute

// changePassword gives somebody who knows the old password another one, as AM does: the
// caller, or anybody for an administrator.
func (c Config) changePassword(r *api.Request) error {
	name, _, err := subject(r, realm.Administrator)
	if err != nil {
		return err
	}
	body, err := r.Body()
	if err != nil {
		return err
	}
	old, err := wire.Member(body, "currentpassword")
	if err != nil {
		return err
	}
	next, err := wire.Member(body, "userpassword")
	switch {
	case err != nil:
		return err
	case old == "" || next == "":
		return api.BadRequest("currentpassword and userpassword are required")
	}
	if err := identity.CheckNewPassword(identity.Secret(next), name, r.Settings.Passwords); err != nil {
		return err
	}
	own, err := callerSession(r)
	if err != nil {
		return err
	}
	if err := c.replace(r, name, identity.Secret(old), identity.Secret(next)); err != nil {
		return err
	}
	if r.KeepsSessions() {
		return answerToken(r, "")
	}
	token, err := c.renewSession(r, own, name)
	if err != nil {
		return err
	}
	return answerToken(r, token)
}

// answerToken tells the holder of a session of the token that takes the place of the old one, if any.
func answerToken(r *api.Request, token session.TokenID) error {
	if token == "" {
		return r.WriteOK(append(r.Buf[:0], `{}`...))
	}
	return r.WriteOK(append(wire.AppendString(append(r.Buf[:0], `{"tokenId":`...), string(token)), '}'))
}

// replace stores the new password of who knows the old one. A wrong one is a guess, and
// counts as a login that failed.
func (c Config) replace(r *api.Request, name string, old, next identity.Secret) error {
	guess := identity.Guess{Policy: r.Settings.Lockout, Until: r.Now.Add(guessTime), ClientAddress: identity.RateLimitKey(r.ClientIP())}
	for _, mark := range []*identity.Digest{&guess.Journey, &guess.Key} {
		if _, err := io.ReadFull(c.Rand, mark[:]); err != nil {
			return fmt.Errorf("generate an ID for the password attempt: %w", err)
		}
	}
	_, err := c.apply(r, name, account.Edit{Password: next, Current: &account.CurrentPassword{Password: old, Guess: guess}})
	wrong, refused := errors.AsType[*account.PasswordError](err)
	switch {
	case errors.Is(err, identity.ErrNotFound):
		return errWrongPassword
	case !refused:
		return err
	case wrong.Verdict == identity.Locked, wrong.Verdict == identity.MatchButLocked:
		r.Writer.Header()[wire.ReasonHeader] = []string{string(node.AccountLocked)}
		return errNoPassword
	}
	return errWrongPassword
}

// logoutOthers ends all that lets a user in without a password, but for the session that asks.
func (c Config) logoutOthers(r *api.Request) error {
	name, _, err := subject(r, realm.Administrator)
	if err != nil {
		return err
	}
	if name, err = api.ResolveUsername(r.Context(), c.Store, r.Realm, name); err != nil {
		return err
	}
	own, err := callerSession(r)
	if err != nil {
		return err
	}
	by, err := r.Actor(name)
	if err != nil {
		return err
	}
	if err := c.Editor.RevokeAll(r.AuditContext(r.Context()), r.Realm, name, by); err != nil {
		return err
	}
	token, err := c.renewSession(r, own, name)
	if err != nil {
		return err
	}
	return answerToken(r, token)
}

// callerSession returns the request's session, or the zero Session for the operator's token.
func callerSession(r *api.Request) (session.Session, error) {
	if r.CallerID == api.OperatorID {
		return session.Session{}, nil
	}
	return r.CallerSession()
}

// renewSession issues a new token for the caller's client-side session, if it has just ended with the
// named user's others. It returns an empty token otherwise.
func (c Config) renewSession(r *api.Request, own session.Session, name string) (token session.TokenID, err error) {
	if !own.ClientSide || !api.IsSessionOf(own, session.Principal{Realm: r.Realm, Username: name}) {
		return "", nil
	}
	if token, err = c.Sessions.ReissueToken(r.Context(), own); err != nil {
		return "", err
	}
	if _, from := r.Token(); from == api.InCookie {
		r.SetCookies(token)
	}
	return token, nil
}
