package users

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"sojourn/actors/account"
	"sojourn/cts/session"
	"sojourn/http/wire"
	"sojourn/internal/realm"
	"sojourn/internal/users/factor"
	"sojourn/internal/users/identity"
)

// updateExisting applies an import line to the stored user of the same name. id is the line's entryUUID,
// or empty. The fields in the line are updated and the others are kept, but a different entryUUID
// replaces the account.
func (im *importer) updateExisting(ctx context.Context, stored identity.Identity, u wire.User, id string) error {
	mismatch := identity.CheckOverwriteID(stored.Name, stored.StableID(), cmp.Or(id, u.StableID))
	switch {
	case mismatch != nil && !im.allowDifferentID:
		return mismatch
	case mismatch != nil && id != "" && !stored.InDirectory:
		return im.replaceUser(ctx, stored, withID(u, id))
	}
	return im.overwriteUser(ctx, stored, u)
}

// actorFor returns the caller as the author of a change of stored. In addition to the rules of PUT, it
// protects the credentials of users who have a role, and has those users notified.
func (im *importer) actorFor(stored identity.Identity) (account.Actor, error) {
	actor, err := im.r.Actor(stored.Name)
	role := stored.Role(im.r.Settings.Roles)
	authorizeCaller := actor.Authorize
	actor.KeepSessions = false
	actor.Bulk = role == realm.User
	actor.Authorize = func(before identity.Identity, changes account.Changes) error {
		if changes.NeedRecentLogin() && !im.allowAdministrators {
			if err := identity.CheckOverwriteCredentials(before.Name, role); err != nil {
				return err
			}
		}
		return authorizeCaller(before, changes)
	}
	return actor, err
}

// replaceUser stores a new account in place of the old one, from which it inherits nothing.
func (im *importer) replaceUser(ctx context.Context, old identity.Identity, u wire.User) error {
	next, err := im.newIdentity(ctx, im.r, u)
	if err != nil {
		return err
	}
	if err := im.unique.checkNew(ctx, next); err != nil {
		return err
	}
	actor, err := im.actorFor(old) //nolint:contextcheck // it uses the request's context
	if err != nil {
		return err
	}
	if err := actor.Authorize(old, account.Changes{Password: true}); err != nil { // the old account loses every credential
		return err
	}
	_, err = im.Service.Commit(ctx, account.Replacement(old, next, actor, im.r.Now))
	return err
}

// overwriteUser updates an existing user from an import line, keeping the user's ID. Unchanged
// values are not written, so that importing the same file again does not end sessions or clear a
// temporary lockout.
func (im *importer) overwriteUser(ctx context.Context, stored identity.Identity, u wire.User) error {
	u.Attributes = attributesToOverwrite(stored, u.Attributes)
	edit, err := im.buildChange(ctx, im.r, im.unique, stored, u)
	if err != nil {
		return err
	}
	if edit.Hash != "" && im.Service.HasPasswordHash(stored, edit.Hash) {
		edit.Hash = ""
	}
	if edit.Status == cmp.Or(stored.Status, identity.Active) && !stored.LockedOut(im.r.Settings.Lockout) {
		edit.Status = ""
	}
	maps.DeleteFunc(edit.Attributes, func(name string, values []string) bool { return slices.Equal(values, stored.Attributes[name]) })
	if len(edit.Changes()) == 0 && edit.Admin == nil {
		return nil
	}
	actor, err := im.actorFor(stored) //nolint:contextcheck // it uses the request's context
	if err != nil {
		return err
	}
	isDemotion := edit.Admin != nil && !*edit.Admin // sessions record administrator status
	if isDemotion {
		actor.Session = session.ID{}
	}
	_, err = im.Service.Apply(ctx, stored.Realm, stored.Name, account.Edit{Change: edit.IfUnchanged(stored, im.r.Now), Revoke: isDemotion}, actor)
	return err
}

// attributesToOverwrite returns the imported attributes under the names that the stored user has for
// them, which may differ in case. It omits the placeholder for a second factor that could not be
// imported if the user has a second factor already, so that the import does not replace that factor.
func attributesToOverwrite(stored identity.Identity, imported map[string][]string) map[string][]string {
	attributes := maps.Clone(imported)
	if account.HasSecondFactor(stored) && factor.OnlyMissing(factor.Devices(identity.Identity{Attributes: imported}, factor.OATH)) {
		delete(attributes, string(factor.OATH))
	}
	spellings := map[string]string{}
	for name := range stored.Attributes {
		spellings[strings.ToLower(name)] = max(name, spellings[strings.ToLower(name)])
	}
	for _, name := range slices.Sorted(maps.Keys(attributes)) {
		spelling := spellings[strings.ToLower(name)]
		if _, isImported := attributes[spelling]; spelling != "" && !isImported && stored.Attributes[name] == nil {
			attributes[spelling] = attributes[name]
			delete(attributes, name)
		}
	}
	return attributes
}
