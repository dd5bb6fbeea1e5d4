package daemon

import (
	"context"
	"io"
	"slices"

	"sojourn/actors/account"
	"sojourn/cmd/internal/daemon/audit"
	"sojourn/http/api"
	"sojourn/http/server"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// auditedStore wraps apiStore, and writes changes of users to the audit log and changes of their roles to
// the change history. userSuffix is the suffix of users' universal IDs.
type auditedStore struct {
	apiStore

	changes    changeHistory
	trail      *audit.Trail
	userSuffix string
}

// Restore replaces the whole store with a backup, and retains the change history.
func (a auditedStore) Restore(ctx context.Context, backup io.Reader) error {
	return a.changes.RecordRestore(ctx, requestOrigin(ctx), func() error { return a.apiStore.Restore(ctx, backup) })
}

// userForAudit returns the stored user, to be logged as the state before a change. It returns false
// if the user cannot be read.
func (a auditedStore) userForAudit(ctx context.Context, realmName realm.Name, name string) (identity.Identity, bool) {
	user, err := a.Identity(ctx, realmName, name)
	return user, err == nil
}

// logUserChange writes an audit event for the operation CREATE, MODIFY or DELETE on a user, given
// the user's old and new state. The old state is zero for a creation, and the new state is zero for
// a deletion.
func (a auditedStore) logUserChange(ctx context.Context, operation string, before, after identity.Identity) {
	a.changes.recordRole(ctx, before, after)
	if !a.trail.Enabled() {
		return
	}
	user, fields := after, changedFields(before, after)
	if user.Name == "" { // the user was deleted
		user, fields = before, nil
	}
	if identity.IsPseudoRealm(user.Realm) { // restoring or deleting a directory record changes an LDAP user
		user.Realm, user.Name = user.RecordOwner()
		operation = "MODIFY"
	}
	a.trail.LogUserChange(audit.UserChange{
		RunAs: api.CallerIDFromContext(ctx), Transaction: server.TransactionID(ctx), Operation: operation,
		User: user.Realm.UniversalID(user.Name, a.userSuffix), Realm: user.Realm, ChangedFields: fields,
	})
}

// auditAccountChange writes the audit event for a change to a user account. An edit through the
// REST API is logged even if no attribute has changed, because unlocking an account only resets
// failure counters, which are not attributes.
func auditAccountChange(trail *audit.Trail, userSuffix string, e account.Event) {
	if !trail.Enabled() {
		return
	}
	change := audit.UserChange{
		RunAs: e.Actor.Cause.By, Transaction: e.Actor.Transaction, Operation: "MODIFY", ChangedFields: changedFields(e.Before, e.After),
		User: e.After.Realm.UniversalID(e.After.Name, userSuffix), Realm: e.After.Realm,
	}
	if e.Actor.Tracking != "" {
		change.TrackingIDs = []string{e.Actor.Tracking}
	}
	if e.Changes.Password && !slices.Contains(change.ChangedFields, fieldPassword) { // LDAP users have no visible hash, so changedFields misses a password change
		change.ChangedFields = append(change.ChangedFields, fieldPassword)
	}
	switch {
	case e.Before.Name == "":
		change.Operation = "CREATE"
	case len(change.ChangedFields) == 0 && e.Before.Name == e.After.Name && (e.Actor.Tracking != "" || e.Before.Revocation() != e.After.Revocation()):
		return // a login changed nothing, or only sessions were revoked, which is audited separately
	}
	if e.Before.Name != "" && e.Before.Name != e.After.Name { // log a rename under both names
		change.ChangedFields = append(change.ChangedFields, "username")
		former := change
		former.User = e.Before.Realm.UniversalID(e.Before.Name, userSuffix)
		trail.LogUserChange(former)
	}
	trail.LogUserChange(change)
}

const fieldPassword = "userpassword"

// changedFields returns the sorted names of the attributes that differ between two versions of a
// user. It uses the attribute names of LDAP and PingAM.
func changedFields(before, after identity.Identity) []string {
	var names []string
	oldProfile, newProfile := before.Profile(), after.Profile()
	for name := range oldProfile {
		if !slices.Equal(oldProfile[name], newProfile[name]) {
			names = append(names, name)
		}
	}
	for name := range newProfile {
		if _, ok := oldProfile[name]; !ok {
			names = append(names, name)
		}
	}
	if !before.Failures.Until.Equal(after.Failures.Until) { // a temporary lockout was set or cleared
		names = append(names, "sunAMAuthInvalidAttemptsData")
	}
	switch invitation := after.Attributes[identity.AttributeInvitation]; {
	case slices.Equal(before.Attributes[identity.AttributeInvitation], invitation):
	case len(invitation) > 0:
		names = append(names, "_invitationIssued")
	default:
		names = append(names, "_invitationRemoved")
	}
	if before.Status != after.Status {
		names = append(names, "inetuserstatus")
	}
	if before.Hash != after.Hash {
		names = append(names, fieldPassword)
	}
	if before.IsAdmin() != after.IsAdmin() {
		names = append(names, "_admin")
	}
	slices.Sort(names)
	return names
}

// PutIdentity creates or replaces a user, logs the change to the audit log, and reports whether the
// user was created.
func (a auditedStore) PutIdentity(ctx context.Context, user identity.Identity, createOnly bool) (bool, error) {
	var before identity.Identity
	if !createOnly {
		before, _ = a.userForAudit(ctx, user.Realm, user.Name)
	}
	created, err := a.apiStore.PutIdentity(ctx, user, createOnly)
	switch {
	case err != nil || !created && createOnly: // nothing to audit: the write failed or the user already exists
	case created:
		a.logUserChange(ctx, "CREATE", identity.Identity{}, user)
	default:
		a.logUserChange(ctx, "MODIFY", before, user)
	}
	return created, err
}

func (a auditedStore) DeleteIdentity(ctx context.Context, realmName realm.Name, name string) error {
	before, existed := a.userForAudit(ctx, realmName, name)
	err := a.apiStore.DeleteIdentity(ctx, realmName, name)
	if err == nil && existed {
		a.logUserChange(ctx, "DELETE", before, identity.Identity{})
	}
	return err
}
