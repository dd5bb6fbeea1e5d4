package users

import (
	"cmp"
	"context"
	"errors"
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

// Import creates users from JSON lines. With Overwrite, it also updates those who exist.
type Import struct {
	*Request

	Overwrite, AllowDifferentID, AllowAdministrators bool
}

// maxWriteAttempts limits the attempts to import a user who is being changed concurrently.
const maxWriteAttempts = 5

// StoreLine parses one import line and creates the user, or updates an existing user if overwriting
// is enabled. It retries after concurrent changes. If it returns an error and created is true, the
// user did not exist and may have been stored.
func (r *Import) StoreLine(ctx context.Context, line []byte) (created bool, err error) {
	u, err := Decode(line)
	if err != nil {
		return false, err
	}
	if err := identity.CheckName(identity.StripInvisible(u.Name)); err != nil {
		return false, err
	}
	id, err := extractID(&u)
	if err != nil {
		return false, err
	}
	for range maxWriteAttempts {
		stored, err := r.Identity(ctx, r.Realm, u.Name)
		switch {
		case errors.Is(err, identity.ErrNotFound):
			user, err := r.NewUser(ctx, withID(u, cmp.Or(id, u.StableID)))
			if err != nil {
				return false, err
			}
			actor := r.Caller.PlainActor()
			actor.Bulk = true
			if err := r.Create(ctx, account.Creation(user, actor)); !errors.Is(err, identity.ErrNameTaken) {
				return true, err
			}
		case err != nil || !r.Overwrite:
			return false, err
		default:
			if err := r.updateExisting(ctx, stored, u, id); !errors.Is(err, realm.ErrConflict) {
				return false, err
			}
		}
	}
	return false, realm.ErrConflict
}

// withID returns u with its ID attribute set to id, or u unchanged if id is empty.
func withID(u wire.User, id string) wire.User {
	if id != "" {
		attributes := map[string][]string{identity.AttributeID: {id}}
		maps.Copy(attributes, u.Attributes)
		u.Attributes = attributes
	}
	return u
}

// updateExisting applies an import line to the stored user of the same name. id is the line's entryUUID,
// or empty. The fields in the line are updated and the others are kept, but a different entryUUID
// replaces the account.
func (r *Import) updateExisting(ctx context.Context, stored identity.Identity, u wire.User, id string) error {
	mismatch := identity.CheckOverwriteID(stored.Name, stored.StableID(), cmp.Or(id, u.StableID))
	switch {
	case mismatch != nil && !r.AllowDifferentID:
		return mismatch
	case mismatch != nil && id != "" && !stored.InDirectory:
		return r.replaceUser(ctx, stored, withID(u, id))
	}
	return r.overwriteUser(ctx, stored, u)
}

// actorFor returns the caller as the author of a change of stored. In addition to the rules of PUT, it
// protects the credentials of users who have a role, and has those users notified.
func (r *Import) actorFor(stored identity.Identity) (account.Actor, error) {
	actor, err := r.Caller.Actor(stored.Name)
	role := stored.Role(r.Settings.Roles)
	authorizeCaller := actor.Authorize
	actor.KeepSessions = false
	actor.Bulk = role == realm.User
	actor.Authorize = func(before identity.Identity, changes account.Changes) error {
		if (changes.NeedRecentLogin() || changes.EmailVerified) && !r.AllowAdministrators {
			if err := identity.CheckOverwriteCredentials(before.Name, role); err != nil {
				return err
			}
		}
		return authorizeCaller(before, changes)
	}
	return actor, err
}

// replaceUser stores a new account in place of the old one, from which it inherits nothing.
func (r *Import) replaceUser(ctx context.Context, old identity.Identity, u wire.User) error {
	next, err := r.NewUser(ctx, u)
	if err != nil {
		return err
	}
	if err := r.checkNew(ctx, next); err != nil {
		return err
	}
	actor, err := r.actorFor(old)
	if err != nil {
		return err
	}
	if err := actor.Authorize(old, account.Changes{Password: true}); err != nil { // the old account loses every credential
		return err
	}
	return r.commit(ctx, account.Replacement(old, next, actor, r.Now))
}

// overwriteUser updates an existing user from an import line, keeping the user's ID. Unchanged
// values are not written, so that importing the same file again does not end sessions or clear a
// temporary lockout.
func (r *Import) overwriteUser(ctx context.Context, stored identity.Identity, u wire.User) error {
	u.Attributes = attributesToOverwrite(stored, u.Attributes)
	edit, err := r.buildChange(ctx, stored, u)
	if err != nil {
		return err
	}
	if edit.Hash == stored.Hash || edit.Hash != "" && r.Fingerprints.Fingerprint(edit.Hash) == stored.ImportedHash { // keeps a later password change
		edit.Hash = ""
	}
	if edit.Status == cmp.Or(stored.Status, identity.Active) && !stored.LockedOut(r.Settings.Lockout) {
		edit.Status = ""
	}
	maps.DeleteFunc(edit.Attributes, func(name string, values []string) bool { return slices.Equal(values, stored.Attributes[name]) })
	if len(edit.Changes()) == 0 && edit.Admin == nil {
		return nil
	}
	actor, err := r.actorFor(stored)
	if err != nil {
		return err
	}
	isDemotion := edit.Admin != nil && !*edit.Admin // sessions record administrator status
	if isDemotion {
		actor.Session = session.ID{}
	}
	_, err = r.Apply(ctx, stored.Realm, stored.Name, account.Edit{Change: edit.IfUnchanged(stored, r.Now), Revoke: isDemotion}, actor)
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
