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

// accountActor returns the account.Actor that identifies the login as the author of an account
// change.
func (e *Runner) accountActor(inv Invocation, r realm.Name) account.Actor {
	actor := account.Actor{
		Cause: session.Cause{Reason: session.Destroyed}, Login: inv.Journey.Mark(), Step: inv.idempotencyKey("edit"), Tracking: inv.Journey.AuditID(),
		Session: inv.Session, KeepSessions: inv.Passwords.KeepSessions, Lockout: inv.Lockout, Authorize: inv.Authorize,
		SelfService: true, VerifiedEmail: inv.VerifiedEmail,
	}
	if inv.User != "" {
		actor.Cause.By = r.UniversalID(inv.User, e.config.Suffix)
	}
	if inv.Request != nil {
		actor.Transaction = inv.Request.TransactionID()
	}
	return actor
}

// editAccount changes an account on behalf of a login. A new password must meet the realm's
// password policy.
func (e *Runner) editAccount(ctx context.Context, inv Invocation, r realm.Name, name string, edit account.Edit) (identity.Identity, error) {
	if edit.Password != "" || edit.Current != nil {
		if err := identity.CheckNewPassword(edit.Password, name, inv.Passwords); err != nil {
			return identity.Identity{}, err
		}
	}
	return e.config.Editor.Apply(withClientInfo(ctx, inv), r, name, edit, e.accountActor(inv, r))
}

// withClientInfo adds the client IP address and transaction ID of the login's request, if there is
// one, to ctx.
func withClientInfo(ctx context.Context, inv Invocation) context.Context {
	if inv.Request == nil {
		return ctx
	}
	return session.WithClient(ctx, inv.Request.ClientIP, inv.Request.TransactionID())
}

// applyChange applies a node's change to the named account and returns the stored account. Counter
// updates go directly to the user store, with an idempotency key. Changes of status or attributes
// go through account.Editor, which authorizes them and revokes sessions if necessary.
func (e *Runner) applyChange(ctx context.Context, inv Invocation, r realm.Name, name string, c identity.Change) (identity.Identity, error) {
	switch change := c.(type) {
	case identity.CountLogin, identity.CountRetry, identity.SetRetries, identity.ClearFailures:
		return e.config.Users.Update(ctx, r, name, inv.makeIdempotent(r, name, c))
	case identity.SettlePermit:
		change.Journey = inv.Journey.Mark()
		return e.config.Users.Update(ctx, r, name, change)
	case identity.CountFailure:
		before, lookupErr := e.config.Users.Lookup(ctx, r, name)
		after, err := e.config.Users.Update(ctx, r, name, inv.makeIdempotent(r, name, c))
		if err == nil && lookupErr == nil && !before.Locked(change.At) {
			e.reportLockout(ctx, inv, r, after)
		}
		return after, err
	case identity.SetStatus: // requested by the Account Lockout node
		return e.editAccount(ctx, inv, r, name, account.Edit{Change: identity.CompareAndSet{Status: change.Status}, Lock: true})
	case identity.SetAttributes:
		return e.editAccount(ctx, inv, r, name, account.Edit{Change: identity.CompareAndSet{Attributes: change.Attributes}})
	case identity.CompareAndSet:
		return e.editAccount(ctx, inv, r, name, account.Edit{Change: change})
	}
	panic(fmt.Sprintf("a node requested an unknown change of type %T", c))
}

// reportEvent records an account event that bypassed the account.Editor, such as a new account or a
// lockout. The change is in effect, so a failure does not stop the login.
func (e *Runner) reportEvent(ctx context.Context, event account.Event) {
	if err := e.config.Editor.Report(ctx, event); err != nil {
		e.config.Logger.Error("cannot record the change of an account: the change history may lack it", "realm", event.After.Realm, "err", err)
	}
}

// reportLockout emits an account event if a failed login has just locked the account. The event
// names no acting user, because the server caused the lockout.
func (e *Runner) reportLockout(ctx context.Context, inv Invocation, r realm.Name, after identity.Identity) {
	if after.InDirectory || !after.Locked(e.config.Editor.Now()) {
		return
	}
	before, actor := after, e.accountActor(inv, r)
	before.Failures, actor.Cause.By = identity.Failures{}, ""
	if after.Status == identity.Inactive {
		before.Status = identity.Active
	}
	e.reportEvent(ctx, account.Event{Before: before, After: after, Actor: actor})
}

// changePassword verifies a user's current password and replaces it. A wrong or rejected password
// is reported in the result, not as an error.
func (e *Runner) changePassword(ctx context.Context, inv Invocation, r realm.Name, p node.ChangePassword) (node.PasswordChanged, error) {
	current := &account.CurrentPassword{Password: p.Old, Guess: inv.passwordAttempt(r, p.User, p.Lockout)}
	user, err := e.editAccount(ctx, inv, r, p.User, account.Edit{Password: p.New, Current: current})
	if passwordErr, ok := errors.AsType[*account.PasswordError](err); ok {
		return node.PasswordChanged{Verdict: passwordErr.Verdict}, nil
	}
	switch {
	case errors.Is(err, identity.ErrReadOnly): // no other password would be stored either
		return node.PasswordChanged{Verdict: identity.Expired}, nil
	case errors.Is(err, identity.ErrPassword):
		return node.PasswordChanged{Verdict: identity.Expired, NewPasswordRejected: true, Violation: identity.PolicyViolation(err)}, nil
	case errors.Is(err, identity.ErrNotFound), errors.Is(err, identity.ErrAmbiguous):
		return node.PasswordChanged{Verdict: identity.Unknown}, nil
	case err != nil:
		return node.PasswordChanged{}, err
	}
	return node.PasswordChanged{Verdict: identity.Match, Identity: user, UniversalID: r.UniversalID(user.Name, e.config.Suffix)}, nil
}

// createAccount stores a new account and reports its creation. The password, if any, must meet the
// realm's password policy.
func (e *Runner) createAccount(ctx context.Context, inv Invocation, user identity.Identity, password identity.Secret) (identity.Identity, error) {
	if password != "" {
		if err := identity.CheckNewPassword(password, user.Name, inv.Passwords); err != nil {
			return identity.Identity{}, err
		}
	}
	user.Attributes = e.accountActor(inv, user.Realm).TrackUnverifiedEmail(identity.Identity{}, user.Attributes)
	_, lookupErr := e.config.Users.Lookup(ctx, user.Realm, user.Name)
	created, err := e.config.Users.Create(ctx, user, password)
	if err == nil && errors.Is(lookupErr, identity.ErrNotFound) {
		e.reportEvent(ctx, account.Event{After: created, Changes: account.Changes{Password: password != ""}, Actor: e.accountActor(inv, user.Realm)})
	}
	return created, err
}
