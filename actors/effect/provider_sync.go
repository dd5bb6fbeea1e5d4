package effect

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"sojourn/actors/account"
	"sojourn/actors/journey"
	"sojourn/actors/node"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// maxSyncAttempts limits how often syncGroups retries after concurrent changes of the account.
const maxSyncAttempts = 20

// syncGroups replaces the groups that a user has from an identity provider. It writes nothing if
// they are unchanged. An LDAP user's groups come only from the LDAP directory.
func (e *Runner) syncGroups(ctx context.Context, inv Invocation, r realm.Name, s node.SyncGroups) (node.UserResult, error) {
	for range maxSyncAttempts {
		user, err := e.config.Users.Lookup(ctx, r, s.User)
		if err != nil || user.InDirectory {
			return e.toFound(r, user, err)
		}
		changed := user.SyncProviderGroups(s.Provider, s.Groups)
		if changed == nil {
			return e.toFound(r, user, nil)
		}
		now := e.config.Editor.Now()
		change := identity.CompareAndSet{Attributes: changed, Fingerprint: user.Fingerprint(now), At: now}
		if user, err = e.editAccount(ctx, inv, r, user.Name, account.Edit{Change: change}); !errors.Is(err, realm.ErrConflict) {
			return e.toFound(r, user, err)
		}
	}
	return node.UserResult{}, identity.ErrOverloaded
}

// syncProfile copies attributes from an identity provider to a user's profile, except those that receive codes.
// An LDAP user's profile comes only from the LDAP directory.
func (e *Runner) syncProfile(ctx context.Context, inv Invocation, r realm.Name, s node.SyncProfile) (node.UserResult, error) {
	user, err := e.config.Users.Lookup(ctx, r, s.User)
	if err != nil || user.InDirectory {
		return e.toFound(r, user, err)
	}
	change := diffAccount(user, node.Object{Attributes: s.Attributes})
	delete(change.Attributes, identity.AttributeEmail)
	if findRecipients := e.config.Editor.Recipients; findRecipients != nil && len(change.Attributes) > 0 {
		recipients, err := findRecipients(ctx, r)
		if err != nil {
			return node.UserResult{}, err
		}
		maps.DeleteFunc(change.Attributes, func(name string, _ []string) bool { return recipients.Channel(name) != 0 })
	}
	if len(change.Attributes) > 0 {
		if user, err = e.editAccount(ctx, inv, r, user.Name, account.Edit{Change: identity.CompareAndSet{Attributes: change.Attributes}}); err != nil {
			return e.toFound(r, user, err)
		}
	}
	for _, address := range s.Attributes[identity.AttributeEmail] {
		user, err = e.syncEmail(ctx, inv, r, user, s.Provider, address)
	}
	return e.toFound(r, user, err)
}

// syncEmail replaces the user's first email address with one that an identity provider has
// verified. This is a security change like any other. If the login is too weak for it, or another
// account has the address, syncEmail logs why and returns the unchanged account.
func (e *Runner) syncEmail(ctx context.Context, inv Invocation, r realm.Name, user identity.Identity, provider, address string) (identity.Identity, error) {
	current := user.Values(identity.AttributeEmail)
	if slices.ContainsFunc(current, func(other string) bool { return strings.EqualFold(other, address) }) {
		return user, nil
	}
	skip := func(why string) (identity.Identity, error) {
		e.config.Logger.Warn("did not copy a user's new email address from an identity provider", "realm", r, "provider", provider, "user", user.Name, "why", why)
		return user, nil
	}
	const taken = "another account has the address"
	switch other, err := e.config.Users.Search(ctx, r, identity.AttributeEmail, address); {
	case err == nil && other.EmailVerified(address), errors.Is(err, identity.ErrAmbiguous):
		return skip(taken)
	case err != nil && !errors.Is(err, identity.ErrNotFound):
		return user, err
	}
	inv.VerifiedEmail = address
	addresses := append([]string{address}, current[min(1, len(current)):]...)
	stored, err := e.editAccount(ctx, inv, r, user.Name, account.Edit{Change: identity.CompareAndSet{Attributes: map[string][]string{identity.AttributeEmail: addresses}}})
	if weak, isWeak := errors.AsType[*journey.WeakLoginError](err); isWeak {
		return skip(weak.Error())
	}
	if errors.Is(err, identity.ErrEmailTaken) {
		return skip(taken)
	}
	return stored, err
}

// maxLoggedGroups limits how many refused groups one login logs.
const maxLoggedGroups = 10

// logRefusedGroups logs the groups that an identity provider named but cannot grant, with the
// reason for each.
func (e *Runner) logRefusedGroups(r realm.Name, report node.ReportRefusedGroups) {
	reasons := map[string]bool{}
	for _, group := range report.Groups[:min(len(report.Groups), maxLoggedGroups)] {
		reasons[fmt.Sprintf("%.80q: %.120v", group.Name, group.Reason)] = true
	}
	e.config.Logger.Warn("ignored groups from an identity provider: to grant one, map it with \"sojourn providers set --map-group\"",
		"realm", r, "provider", report.Provider, "link", report.Link, "count", len(report.Groups), "groups", slices.Sorted(maps.Keys(reasons)))
}
