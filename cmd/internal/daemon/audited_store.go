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

// audited are resources whose changes are told. suffix ends the universal ids of users.
type audited struct {
	resources

	trail  *audit.Trail
	suffix string
}

// before is what a document holds now, nil when nobody wants to know, or there is none.
func (a audited) before(ctx context.Context, kind realm.DocumentKind, in realm.Name, id string) []byte {
	if !a.trail.Wanted() {
		return nil
	}
	d, err := a.Document(ctx, kind, in, id)
	if err != nil {
		return nil
	}
	return d.Body
}

func (a audited) tell(ctx context.Context, d realm.Document, before, after []byte) {
	a.trail.Changed(audit.Change{
		By: api.CallerIDFromContext(ctx), Transaction: server.TransactionID(ctx), Kind: d.Kind, Realm: d.Realm, ID: d.ID, Before: before, After: after,
	})
}

func (a audited) PutDocument(ctx context.Context, d realm.Document, p realm.Precondition) (realm.Document, bool, error) {
	before := a.before(ctx, d.Kind, d.Realm, d.ID)
	stored, created, err := a.resources.PutDocument(ctx, d, p)
	if err == nil {
		a.tell(ctx, d, before, stored.Body)
	}
	return stored, created, err
}

func (a audited) DeleteDocument(ctx context.Context, kind realm.DocumentKind, in realm.Name, id string, p realm.Precondition) (realm.Document, error) {
	d, err := a.resources.DeleteDocument(ctx, kind, in, id, p)
	if err == nil {
		a.tell(ctx, realm.Document{Kind: kind, Realm: in, ID: id}, d.Body, nil)
	}
	return d, err
}

func (a audited) WriteDocuments(ctx context.Context, writes []realm.DocumentWrite) ([]bool, error) {
	before := make([][]byte, len(writes))
	for i, w := range writes {
		before[i] = a.before(ctx, w.Kind, w.Realm, w.ID)
	}
	existed, err := a.resources.WriteDocuments(ctx, writes)
	if err != nil {
		return existed, err
	}
	for i, w := range writes {
		if w.Delete {
			w.Body = nil
		}
		if w.Body != nil || before[i] != nil {
			a.tell(ctx, w.Document, before[i], w.Body)
		}
	}
	return existed, nil
}

// known is a user as stored now, and whether there is one and anybody wants to know.
func (a audited) known(ctx context.Context, in realm.Name, name string) (identity.Identity, bool) {
	if !a.trail.Wanted() {
		return identity.Identity{}, false
	}
	who, err := a.Identity(ctx, in, name)
	return who, err == nil
}

func (a audited) tellUser(ctx context.Context, operation string, before, after identity.Identity) {
	if !a.trail.Wanted() {
		return
	}
	who, fields := after, changedFields(before, after)
	if who.Name == "" { // nothing is left of it
		who, fields = before, nil
	}
	a.trail.ChangedUser(audit.UserChange{
		By: api.CallerIDFromContext(ctx), Transaction: server.TransactionID(ctx), Operation: operation,
		User: who.Realm.UniversalID(who.Name, a.suffix), Realm: who.Realm, Fields: fields,
	})
}

// auditAccountChange writes the audit line for a change of an account. A REST request gets one even if no
// field differs, because unlocking clears counters that are not fields.
func auditAccountChange(trail *audit.Trail, suffix string, e account.Event) {
	if !trail.Wanted() {
		return
	}
	line := audit.UserChange{
		By: e.Actor.Cause.By, Transaction: e.Actor.Transaction, Operation: "MODIFY", Fields: changedFields(e.Before, e.After),
		User: e.After.Realm.UniversalID(e.After.Name, suffix), Realm: e.After.Realm,
	}
	if e.Actor.Tracking != "" {
		line.Tracking = []string{e.Actor.Tracking}
	}
	if e.Changes.Password && !slices.Contains(line.Fields, fieldPassword) { // an LDAP directory shows no hash
		line.Fields = append(line.Fields, fieldPassword)
	}
	switch {
	case e.Before.Name == "":
		line.Operation = "CREATE"
	case len(line.Fields) == 0 && (e.Actor.Tracking != "" || e.Before.Revocation() != e.After.Revocation()):
		return // a journey has changed nothing, or only sessions were ended, which have their own lines
	}
	trail.ChangedUser(line)
}

const fieldPassword = "userpassword"

// changedFields names what differs between two users, as directories and AM call it.
func changedFields(before, after identity.Identity) []string {
	var names []string
	was, is := before.Profile(), after.Profile()
	for name := range was {
		if !slices.Equal(was[name], is[name]) {
			names = append(names, name)
		}
	}
	for name := range is {
		if _, both := was[name]; !both {
			names = append(names, name)
		}
	}
	if !before.Failures.Until.Equal(after.Failures.Until) { // locked out for a time
		names = append(names, "sunAMAuthInvalidAttemptsData")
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

func (a audited) PutIdentity(ctx context.Context, who identity.Identity, createOnly bool) (bool, error) {
	before, _ := a.known(ctx, who.Realm, who.Name)
	created, err := a.resources.PutIdentity(ctx, who, createOnly)
	switch {
	case err != nil || !created && createOnly: // there is somebody already
	case created:
		a.tellUser(ctx, "CREATE", identity.Identity{}, who)
	default:
		a.tellUser(ctx, "MODIFY", before, who)
	}
	return created, err
}

func (a audited) DeleteIdentity(ctx context.Context, in realm.Name, name string) error {
	before, there := a.known(ctx, in, name)
	err := a.resources.DeleteIdentity(ctx, in, name)
	if err == nil && there {
		a.tellUser(ctx, "DELETE", before, identity.Identity{})
	}
	return err
}
