package daemon

import (
	"context"
	"slices"

	"sojourn/actors/account"
	"sojourn/cmd/internal/daemon/audit"
	"sojourn/http/api"
	"sojourn/http/server"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// auditedStore wraps apiStore and writes changes of configuration documents and users to the audit
// log. userSuffix is the suffix of users' universal IDs.
type auditedStore struct {
	apiStore

	trail      *audit.Trail
	userSuffix string
}

// documentForAudit returns the current body of a configuration document, to be logged as the state
// before a change. It returns nil if the audit log is disabled or the document cannot be read.
func (a auditedStore) documentForAudit(ctx context.Context, kind realm.DocumentKind, realmName realm.Name, id string) []byte {
	if !a.trail.Enabled() {
		return nil
	}
	d, err := a.Document(ctx, kind, realmName, id)
	if err != nil {
		return nil
	}
	return d.Body
}

func (a auditedStore) logConfigChange(ctx context.Context, d realm.Document, before, after []byte) {
	a.trail.LogConfigChange(audit.ConfigChange{
		RunAs: api.CallerIDFromContext(ctx), Transaction: server.TransactionID(ctx), Kind: d.Kind, Realm: d.Realm, ID: d.ID, Before: before, After: after,
	})
}

// PutDocument stores a configuration document, logs the change to the audit log, and reports
// whether the document is new.
func (a auditedStore) PutDocument(ctx context.Context, d realm.Document, p realm.Precondition) (realm.Document, bool, error) {
	before := a.documentForAudit(ctx, d.Kind, d.Realm, d.ID)
	stored, created, err := a.apiStore.PutDocument(ctx, d, p)
	if err == nil {
		a.logConfigChange(ctx, d, before, stored.Body)
	}
	return stored, created, err
}

func (a auditedStore) DeleteDocument(ctx context.Context, kind realm.DocumentKind, realmName realm.Name, id string, p realm.Precondition) (realm.Document, error) {
	d, err := a.apiStore.DeleteDocument(ctx, kind, realmName, id, p)
	if err == nil {
		a.logConfigChange(ctx, realm.Document{Kind: kind, Realm: realmName, ID: id}, d.Body, nil)
	}
	return d, err
}

// WriteDocuments applies a batch of document writes and logs an audit event for each. It reports,
// for each write, whether the document existed before.
func (a auditedStore) WriteDocuments(ctx context.Context, writes []realm.DocumentWrite) ([]bool, error) {
	before := make([][]byte, len(writes))
	for i, w := range writes {
		before[i] = a.documentForAudit(ctx, w.Kind, w.Realm, w.ID)
	}
	existed, err := a.apiStore.WriteDocuments(ctx, writes)
	if err != nil {
		return existed, err
	}
	for i, w := range writes {
		if w.Delete {
			w.Body = nil
		}
		if w.Body != nil || before[i] != nil {
			a.logConfigChange(ctx, w.Document, before[i], w.Body)
		}
	}
	return existed, nil
}

// userForAudit returns the stored user, to be logged as the state before a change. It returns false
// if the audit log is disabled or the user cannot be read.
func (a auditedStore) userForAudit(ctx context.Context, realmName realm.Name, name string) (identity.Identity, bool) {
	if !a.trail.Enabled() {
		return identity.Identity{}, false
	}
	user, err := a.Identity(ctx, realmName, name)
	return user, err == nil
}

// logUserChange writes an audit event for the operation CREATE, MODIFY or DELETE on a user, given
// the user's old and new state. The old state is zero for a creation, and the new state is zero for
// a deletion.
func (a auditedStore) logUserChange(ctx context.Context, operation string, before, after identity.Identity) {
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
	before, _ := a.userForAudit(ctx, user.Realm, user.Name)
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
