package daemon

import (
	"slices"

	"sojourn/actors/account"
	"sojourn/cmd/internal/daemon/audit"
	"sojourn/internal/users/identity"
)

// auditRecordWrite writes the audit events for the write of a whole user. before is zero for a creation,
// and after for a deletion. A replacement by another account is a deletion and a creation.
func auditRecordWrite(trail *audit.Trail, userSuffix string, before, after identity.Identity, trace requestTrace) {
	if !trail.Enabled() {
		return
	}
	user, operation, fields := after, "MODIFY", changedFields(before, after)
	switch {
	case before.Name == "":
		operation = "CREATE"
	case after.Name == "":
		user, operation, fields = before, "DELETE", nil
	case before.AccountID() != after.AccountID():
		auditRecordWrite(trail, userSuffix, before, identity.Identity{}, trace)
		auditRecordWrite(trail, userSuffix, identity.Identity{}, after, trace)
		return
	}
	if identity.IsPseudoRealm(user.Realm) { // restoring or deleting a directory record changes an LDAP user
		user.Realm, user.Name = user.RecordOwner()
		operation = "MODIFY"
	}
	trail.LogUserChange(audit.UserChange{
		RunAs: trace.By, Transaction: trace.Transaction, Operation: operation,
		User: user.Realm.UniversalID(user.Name, userSuffix), Realm: user.Realm, ChangedFields: fields,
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
