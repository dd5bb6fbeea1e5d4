package effect

import (
	"cmp"
	"context"
	"errors"

	"sojourn/actors/account"
	"sojourn/actors/node"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// LDAPDirectories provides access to the LDAP directories that are configured in journey nodes.
type LDAPDirectories interface {
	// WithRepository calls f with the users of the given LDAP directory. It returns an
	// *identity.DirectoryError if the directory cannot be used.
	WithRepository(to identity.Directory, f func(users identity.DirectoryRepository) error) error
}

// bindLDAP verifies or changes a password in the LDAP directory that a node specifies. A
// password change has the usual consequences in the realm, such as revoking sessions that were
// created with the old password.
func (e *Runner) bindLDAP(ctx context.Context, inv Invocation, r realm.Name, b node.LDAPBind) (node.LDAPBindResult, error) {
	if e.config.Directories == nil {
		return node.LDAPBindResult{ErrorMessage: "LDAP connections are not available"}, nil
	}
	var verdict identity.Verdict
	var user identity.Identity
	err := e.config.Directories.WithRepository(b.Directory, func(directory identity.DirectoryRepository) (err error) {
		if b.NewPassword == "" {
			verdict, user, err = e.checkLDAPPassword(ctx, inv, r, directory, b)
			return err
		}
		verdict, user, err = e.changeLDAPPassword(ctx, inv, r, directory, b)
		return err
	})
	directoryErr, isDirectoryErr := errors.AsType[*identity.DirectoryError](err)
	switch {
	case isDirectoryErr:
		return node.LDAPBindResult{ErrorMessage: directoryErr.Message}, nil
	case b.NewPassword != "" && errors.Is(err, identity.ErrReadOnly):
		return node.LDAPBindResult{Verdict: identity.Expired, PasswordReadOnly: true}, nil
	case b.NewPassword != "" && errors.Is(err, identity.ErrPassword):
		return node.LDAPBindResult{Verdict: identity.Expired, NewPasswordRejected: true, Violation: identity.PolicyViolation(err)}, nil
	case err != nil:
		return node.LDAPBindResult{}, err
	case verdict != identity.Match:
		return node.LDAPBindResult{Verdict: verdict, Name: user.Name, PasswordReadOnly: verdict == identity.Expired && user.Directory.PasswordReadOnly}, nil
	}
	return node.LDAPBindResult{Verdict: verdict, Name: user.Name, UniversalID: r.UniversalID(user.Name, e.config.Suffix)}, nil
}

// checkLDAPPassword verifies a password in a node's LDAP directory, under the lockout of the realm's account.
func (e *Runner) checkLDAPPassword(ctx context.Context, inv Invocation, r realm.Name, directory identity.DirectoryRepository, b node.LDAPBind) (identity.Verdict, identity.Identity, error) {
	if !inv.Lockout.Enabled || e.hasDirectory(r) {
		return directory.Authenticate(ctx, r, b.User, b.Password, identity.Guess{})
	}
	user, err := directory.Lookup(ctx, r, b.User) // the user may have entered another attribute than the name
	if errors.Is(err, identity.ErrNotFound) || errors.Is(err, identity.ErrAmbiguous) {
		user, err = e.findByEmail(ctx, r, b.User) // the failure will count for that account
	} else if err == nil {
		// Without an account there is only the counter that unknown names share, with which strangers could lock the user out.
		if _, err = e.config.Users.Lookup(ctx, r, user.Name); errors.Is(err, identity.ErrNotFound) {
			return directory.Authenticate(ctx, r, b.User, b.Password, identity.Guess{})
		}
	}
	if err != nil {
		return identity.Mismatch, user, err
	}
	name := cmp.Or(user.Name, b.User)
	attempt := inv.authenticatorAttempt(r, name, identity.LDAPAuthenticator, inv.Lockout)
	attempt.Provisional = true
	verdict := identity.Mismatch
	limited, _, err := e.config.Users.AuthenticateFactor(ctx, r, name, attempt, func(ctx context.Context, account identity.Identity) (ok bool, err error) {
		if account.Name != "" {
			verdict, user, err = directory.Authenticate(ctx, r, b.User, b.Password, identity.Guess{})
		}
		return verdict == identity.Match || verdict == identity.Expired, err
	})
	if limited == identity.Locked {
		verdict = identity.Locked
	}
	user.Name = cmp.Or(user.Name, name)
	return verdict, user, err
}

// changeLDAPPassword changes a password in the LDAP directory that a node specifies, and revokes
// the user's sessions unless the realm keeps them. If the realm has an account with the same name,
// the login must also be authorized to change that account's password.
func (e *Runner) changeLDAPPassword(ctx context.Context, inv Invocation, r realm.Name, directory identity.DirectoryPasswords, b node.LDAPBind) (identity.Verdict, identity.Identity, error) {
	if err := identity.CheckNewPassword(b.NewPassword, b.User, inv.Passwords); err != nil {
		return identity.Match, identity.Identity{}, err
	}
	profile, err := e.lookupUser(ctx, r, node.Lookup{User: b.User})
	if err == nil && profile.OK && inv.Authorize != nil {
		err = inv.Authorize(profile.Identity, account.Changes{Password: true})
	}
	if err != nil {
		return identity.Mismatch, identity.Identity{}, err
	}
	verdict, user, err := directory.ChangePassword(ctx, r, b.User, b.Password, b.NewPassword, identity.Guess{})
	if err != nil || verdict != identity.Match {
		return verdict, user, err
	}
	actor := e.accountActor(inv, r)
	changed := user
	if profile.OK {
		changed = profile.Identity
	}
	e.reportEvent(ctx, account.Event{Before: changed, After: changed, Changes: account.Changes{Password: true}, Actor: actor})
	if actor.KeepSessions {
		return verdict, user, nil
	}
	actor.Authorize = nil
	return verdict, user, e.config.Editor.RevokeAll(withClientInfo(ctx, inv), r, user.Name, actor)
}
