package daemon

import (
	"context"
	"encoding/json"
	"slices"
	"strings"

	"sojourn/actors/account"
	"sojourn/actors/catalog"
	"sojourn/actors/groups"
	"sojourn/actors/node"
	"sojourn/actors/nodes"
	"sojourn/cmd/internal/daemon/audit"
	"sojourn/cmd/internal/daemon/changes"
	"sojourn/http/api"
	"sojourn/http/changelog"
	"sojourn/http/journeyhistory"
	"sojourn/http/server"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// changeHistory connects the history of configuration changes to the components that make them.
type changeHistory struct {
	*changes.History

	realms realmsWithFallback
	trail  *audit.Trail
}

func (d *Daemon) newChangeHistory(catalog *catalog.Catalog) changeHistory {
	history := changes.NewHistory(d.store.Configuration, d.clock.Now, d.config.componentLog("changes"))
	return changeHistory{history, realmsWithFallback{catalog}, d.audit}
}

// versionNumberLookup returns the function that finds the number of a journey's current version.
func (d *Daemon) versionNumberLookup(types *node.Registry) func(context.Context, realm.Name, string) (int, error) {
	return func(ctx context.Context, r realm.Name, name string) (int, error) {
		return journeyhistory.LookupCurrentVersion(ctx, d.store.Configuration, r, name, types)
	}
}

// recorder returns a store for configuration documents that records each write in the history and in
// the audit log.
func (h changeHistory) recorder(origin func(context.Context) changelog.Origin) changes.Recorder {
	return changes.Recorder{History: h.History, NodeTypes: nodes.Builtin(), Origin: origin, OnWrite: func(ctx context.Context, w changes.Write) {
		h.trail.LogConfigChange(audit.ConfigChange{
			RunAs: api.CallerIDFromContext(ctx), Transaction: server.TransactionID(ctx), Kind: w.Kind, Realm: w.Realm, ID: w.ID, Before: w.Before, After: w.After,
		})
	}}
}

// filesOrigin is the origin of the changes that come from the realms directory.
func filesOrigin(context.Context) changelog.Origin { return changelog.Origin{Via: changelog.ViaFiles} }

// commandLineAgent is the start of the command line's User-Agent header.
const commandLineAgent = "sojourn/commands"

// requestOrigin returns the origin of the changes that the request of ctx makes.
func requestOrigin(ctx context.Context) changelog.Origin {
	caller := api.CallerFromContext(ctx)
	origin := withAuthor(changelog.Origin{Via: changelog.ViaREST, Transaction: server.TransactionID(ctx)}, caller.ID)
	switch {
	case caller.InProcess:
		origin.Via = changelog.ViaConsole
	case strings.HasPrefix(caller.UserAgent, commandLineAgent):
		origin.Via = changelog.ViaCommandLine
	}
	return origin
}

// actorOrigin returns the origin of a change to an account or group, which can also come from a login or
// a background task.
func actorOrigin(ctx context.Context, actor account.Actor) changelog.Origin {
	switch {
	case actor.Tracking != "":
		return changelog.Origin{Via: changelog.ViaLogin, Transaction: actor.Transaction}
	case api.CallerIDFromContext(ctx) == "":
		return withAuthor(changelog.Origin{Via: changelog.ViaServer}, actor.Cause.By)
	}
	return requestOrigin(ctx)
}

// withAuthor returns origin with the author that callerID, a universal ID or api.OperatorID, identifies.
func withAuthor(origin changelog.Origin, callerID string) changelog.Origin {
	origin.Author = callerID
	if username, realmDN, isUser := realm.ParseUniversalID(callerID); isUser {
		home, _ := realm.ParseDN(realmDN) // the realm stays empty if its DN is invalid
		origin.Author, origin.AuthorRealm = username, string(home)
	}
	return origin
}

// recordGroup records a change that the group service has made.
func (h changeHistory) recordGroup(ctx context.Context, e groups.Event) {
	operations := map[string]changelog.Operation{"CREATE": changelog.Created, "MODIFY": changelog.Modified, "DELETE": changelog.Deleted}
	h.Record(ctx, actorOrigin(ctx, e.Actor), e.Realm, describeValue(string(realm.KindGroup), e.Group, operations[e.Operation], e.Field, e.Before, e.After))
}

// groupServiceKey marks the context of a user's edit by the group service, which reports its own changes.
type groupServiceKey struct{}

// recordAccount records how an edit of an account has changed its role and, if an administrator has edited
// that one account, its groups.
func (h changeHistory) recordAccount(ctx context.Context, e account.Event) {
	objects := h.describeRole(ctx, e.Before, e.After)
	isDirectEdit := api.CallerIDFromContext(ctx) != "" && ctx.Value(groupServiceKey{}) == nil && !e.Actor.Bulk && e.Before.Name != ""
	if isDirectEdit {
		for _, group := range slices.DeleteFunc(e.Before.Groups(), e.After.InGroup) {
			objects = append(objects, describeValue(string(realm.KindGroup), group, changelog.Modified, "member", e.Before.Name, ""))
		}
		for _, group := range slices.DeleteFunc(e.After.Groups(), e.Before.InGroup) {
			objects = append(objects, describeValue(string(realm.KindGroup), group, changelog.Modified, "member", "", e.After.Name))
		}
	}
	if len(objects) > 0 {
		h.Record(ctx, actorOrigin(ctx, e.Actor), e.After.Realm, objects...)
	}
}

// recordRole records a change of role when a request has created, replaced or deleted a user. before or
// after is zero if the user did not exist.
func (h changeHistory) recordRole(ctx context.Context, before, after identity.Identity) {
	if objects := h.describeRole(ctx, before, after); len(objects) > 0 {
		h.Record(ctx, requestOrigin(ctx), existingVersion(before, after).Realm, objects...)
	}
}

// describeRole returns the change of a user's role, whether assigned or granted by a group, or nothing if
// the role is the same.
func (h changeHistory) describeRole(ctx context.Context, before, after identity.Identity) []changelog.Object {
	user := existingVersion(before, after)
	if identity.IsPseudoRealm(user.Realm) {
		return nil
	}
	var roleGroups realm.RoleGroups
	if settings, err := h.realms.SettingsIncludingInactive(ctx, user.Realm); err == nil { // assigned roles are still recorded during an outage
		roleGroups = settings.Roles
	}
	oldRole, newRole := before.Role(roleGroups), after.Role(roleGroups)
	if oldRole == newRole {
		return nil
	}
	return []changelog.Object{describeValue(changelog.KindRole, user.Name, changelog.Modified, "role", oldRole.String(), newRole.String())}
}

// existingVersion returns after, or before if the user was deleted.
func existingVersion(before, after identity.Identity) identity.Identity {
	if after.Name == "" {
		return before
	}
	return after
}

// describeValue returns the change of an object in which one text has changed. An empty text is not set.
func describeValue(kind, id string, operation changelog.Operation, field, before, after string) changelog.Object {
	encode := func(value string) json.RawMessage {
		encoded, _ := json.Marshal(map[string]string{field: value}) // strings can always be encoded
		return encoded
	}
	return changelog.Object{Kind: kind, ID: id, Operation: operation, Fields: changelog.Compare(encode(before), encode(after), nil)}
}
