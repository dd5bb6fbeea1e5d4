package effect

import (
	"context"
	"errors"
	"fmt"

	"sojourn/actors/account"
	"sojourn/actors/node"
	"sojourn/cts/session"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// actor describes the journey to the account.Editor.
func (e *Runner) actor(once Once, r realm.Name) account.Actor {
	by := account.Actor{
		Cause: session.Cause{Reason: session.Destroyed}, Login: once.Journey.Mark(), Step: once.mark("edit"), Tracking: once.Journey.AuditID(),
		Session: once.Session, KeepSessions: once.Passwords.KeepSessions, Lockout: once.Lockout, Authorize: once.Authorize,
		SelfService: true, VerifiedEmail: once.VerifiedEmail,
	}
	if once.User != "" {
		by.Cause.By = r.UniversalID(once.User, e.config.Suffix)
	}
	if once.Request != nil {
		by.Transaction = once.Request.TransactionID()
	}
	return by
}

// edit changes an account on behalf of a journey. A new password must meet the realm's policy.
func (e *Runner) edit(ctx context.Context, once Once, r realm.Name, name string, edit account.Edit) (identity.Identity, error) {
	if edit.Password != "" || edit.Current != nil {
		if err := identity.CheckNewPassword(edit.Password, name, once.Passwords); err != nil {
			return identity.Identity{}, err
		}
	}
	return e.config.Editor.Apply(withClient(ctx, once), r, name, edit, e.actor(once, r))
}

func withClient(ctx context.Context, once Once) context.Context {
	if once.Request == nil {
		return ctx
	}
	return session.WithClient(ctx, once.Request.ClientIP, once.Request.TransactionID())
}

// update makes the change of a node.Update. Counters go straight to the store, once for each effect.
func (e *Runner) update(ctx context.Context, once Once, r realm.Name, name string, c identity.Change) (identity.Identity, error) {
	switch change := c.(type) {
	case identity.CountLogin, identity.CountRetry, identity.SetRetries, identity.ClearFailures:
		return e.config.Users.Update(ctx, r, name, once.change(r, name, c))
	case identity.CountFailure:
		before, missing := e.config.Users.Lookup(ctx, r, name)
		after, err := e.config.Users.Update(ctx, r, name, once.change(r, name, c))
		if err == nil && missing == nil && !before.Locked(change.At) {
			e.reportLock(ctx, once, r, after)
		}
		return after, err
	case identity.SetStatus: // the Account Lockout node
		return e.edit(ctx, once, r, name, account.Edit{Change: identity.CompareAndSet{Status: change.Status}, Lock: true})
	case identity.SetAttributes:
		return e.edit(ctx, once, r, name, account.Edit{Change: identity.CompareAndSet{Attributes: change.Attributes}})
	case identity.CompareAndSet:
		return e.edit(ctx, once, r, name, account.Edit{Change: change})
	}
	panic(fmt.Sprintf("a node requested an unknown change of type %T", c))
}

// report passes on an event that did not go through the Editor.
func (e *Runner) report(ctx context.Context, event account.Event) {
	if changed := e.config.Editor.OnChange; changed != nil {
		changed(ctx, event)
	}
}

// reportLock reports the lock that a counted failure has caused, if any. No user has asked for it.
func (e *Runner) reportLock(ctx context.Context, once Once, r realm.Name, after identity.Identity) {
	if after.InDirectory || !after.Locked(e.config.Editor.Now()) {
		return
	}
	before, by := after, e.actor(once, r)
	before.Failures, by.Cause.By = identity.Failures{}, ""
	if after.Status == identity.Inactive {
		before.Status = identity.Active
	}
	e.report(ctx, account.Event{Before: before, After: after, Actor: by})
}

func (e *Runner) changePassword(ctx context.Context, once Once, r realm.Name, p node.ChangePassword) (node.PasswordChanged, error) {
	current := &account.CurrentPassword{Password: p.Old, Guess: once.guess(r, p.User, p.Lockout)}
	who, err := e.edit(ctx, once, r, p.User, account.Edit{Password: p.New, Current: current})
	if wrong, is := errors.AsType[*account.PasswordError](err); is {
		return node.PasswordChanged{Verdict: wrong.Verdict}, nil
	}
	switch {
	case errors.Is(err, identity.ErrReadOnly), errors.Is(err, identity.ErrPassword):
		return node.PasswordChanged{Verdict: identity.Expired, Refused: true}, nil
	case errors.Is(err, identity.ErrNotFound), errors.Is(err, identity.ErrAmbiguous):
		return node.PasswordChanged{Verdict: identity.Unknown}, nil
	case err != nil:
		return node.PasswordChanged{}, err
	}
	return node.PasswordChanged{Verdict: identity.Match, Identity: who, UniversalID: r.UniversalID(who.Name, e.config.Suffix)}, nil
}

// create stores a new account, whose password must meet the realm's policy.
func (e *Runner) create(ctx context.Context, once Once, who identity.Identity, password identity.Secret) (identity.Identity, error) {
	if password != "" {
		if err := identity.CheckNewPassword(password, who.Name, once.Passwords); err != nil {
			return identity.Identity{}, err
		}
	}
	who.Attributes = e.actor(once, who.Realm).TrackUnverifiedEmail(identity.Identity{}, who.Attributes)
	_, missing := e.config.Users.Lookup(ctx, who.Realm, who.Name)
	made, err := e.config.Users.Create(ctx, who, password)
	if err == nil && errors.Is(missing, identity.ErrNotFound) {
		e.report(ctx, account.Event{After: made, Changes: account.Changes{Password: password != ""}, Actor: e.actor(once, who.Realm)})
	}
	return made, err
}
