package effect

import (
	"context"
	"errors"

	"sojourn/actors/account"
	"sojourn/actors/node"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// Directories are those that trees name.
type Directories interface {
	// Ask calls f with a directory's users. A *identity.DirectoryError says why that is not asked.
	WithRepository(to identity.Directory, f func(users identity.DirectoryRepository) error) error
}

// bind checks or replaces a password in a directory that counts failures itself. What follows a new
// password follows it here too: whoever knew the old one may have sessions of the realm.
func (e *Runner) bind(ctx context.Context, once Once, r realm.Name, b node.Bind) (node.BindResult, error) {
	if e.config.Directories == nil {
		return node.BindResult{Fault: "LDAP connections are not available"}, nil
	}
	var verdict identity.Verdict
	var who identity.Identity
	err := e.config.Directories.WithRepository(b.To, func(there identity.DirectoryRepository) (err error) {
		if b.New == "" {
			verdict, who, err = there.Authenticate(ctx, r, b.User, b.Password, identity.Guess{})
			return err
		}
		verdict, who, err = e.changeBoundPassword(ctx, once, r, there, b)
		return err
	})
	fault, refused := errors.AsType[*identity.DirectoryError](err)
	switch {
	case refused:
		return node.BindResult{Fault: fault.Message}, nil
	case b.New != "" && (errors.Is(err, identity.ErrReadOnly) || errors.Is(err, identity.ErrPassword)):
		return node.BindResult{Verdict: identity.Expired, Refused: true}, nil
	case err != nil:
		return node.BindResult{}, err
	case verdict != identity.Match:
		return node.BindResult{Verdict: verdict}, nil
	}
	return node.BindResult{Verdict: verdict, Name: who.Name, UniversalID: r.UniversalID(who.Name, e.config.Suffix)}, nil
}

// changeBoundPassword replaces a password in a directory that a tree names. The user's profile, if there
// is one, is the realm's account of the same name, and the rules for a password change apply to it.
func (e *Runner) changeBoundPassword(ctx context.Context, once Once, r realm.Name, there identity.DirectoryPasswords, b node.Bind) (identity.Verdict, identity.Identity, error) {
	if err := identity.CheckNewPassword(b.New, b.User, once.Passwords); err != nil {
		return identity.Match, identity.Identity{}, err
	}
	profile, err := e.lookup(ctx, r, node.Lookup{User: b.User})
	if err == nil && profile.OK && once.Authorize != nil {
		err = once.Authorize(profile.Identity, account.Changes{Password: true})
	}
	if err != nil {
		return identity.Mismatch, identity.Identity{}, err
	}
	verdict, who, err := there.ChangePassword(ctx, r, b.User, b.Password, b.New, identity.Guess{})
	if err != nil || verdict != identity.Match {
		return verdict, who, err
	}
	by := e.actor(once, r)
	changed := who
	if profile.OK {
		changed = profile.Identity
	}
	e.report(ctx, account.Event{Before: changed, After: changed, Changes: account.Changes{Password: true}, Actor: by})
	if by.KeepSessions {
		return verdict, who, nil
	}
	by.Authorize = nil
	return verdict, who, e.config.Editor.RevokeAll(withClient(ctx, once), r, who.Name, by)
}
