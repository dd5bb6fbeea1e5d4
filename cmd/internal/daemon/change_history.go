package daemon

import (
	"context"
	"encoding/json"
	"slices"
	"strings"

	"sojourn/actors/account"
	"sojourn/actors/catalog"
	"sojourn/actors/node"
	"sojourn/cmd/internal/daemon/audit"
	"sojourn/http/api"
	"sojourn/http/changelog"
	"sojourn/http/journeyhistory"
	"sojourn/http/server"
	"sojourn/http/service/config"
	"sojourn/http/service/groups"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// changeHistory connects the history of configuration changes to the components that make them.
type changeHistory struct {
	*config.History

	environment config.Environment
	realms      realmsWithFallback
	trail       *audit.Trail
}

func (d *Daemon) newChangeHistory(catalog *catalog.Catalog) changeHistory {
	history := config.NewHistory(d.store, d.clock.Now, d.config.componentLog("changes"))
	environment := config.NewEnvironment(deploymentSettings(d.config.Config))
	environment.LookupPlaceholder = catalog.LookupPlaceholder
	environment.CheckWebhook = func(w realm.Webhook, hosts []string) error { return d.webhooks.CheckURL(w, hosts) } // the webhooks start later
	environment.Supports = d.store.Supports
	environment.PrepareJobs = d.prepareUserStoreChanges
	return changeHistory{History: history, environment: environment, realms: realmsWithFallback{catalog}, trail: d.audit}
}

// versionNumberLookup returns the function that finds the number of a journey's current version.
func (d *Daemon) versionNumberLookup(types *node.Registry) func(context.Context, realm.Name, string) (int, error) {
	index := journeyhistory.NewIndex() // stays empty, because only writes need it
	return func(ctx context.Context, r realm.Name, name string) (number int, err error) {
		err = index.Read(ctx, d.store, r, types, func(h *journeyhistory.History) (err error) {
			number, err = h.CurrentVersion(name)
			return err
		})
		return number, err
	}
}

// newService returns a configuration service that also writes each change to the audit log. realmsDir is empty
// unless the service must leave that directory's documents alone.
func (h changeHistory) newService(origin func(context.Context) changelog.Origin, realmsDir string) *config.Service {
	return &config.Service{History: h.History, Environment: h.environment, RealmsDir: realmsDir, Origin: origin, OnWrite: func(ctx context.Context, w config.Write) {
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
	author, home := realm.ParseAuthor(callerID)
	origin.Author = author
	origin.AuthorRealm = string(home)
	return origin
}

// groupEntries returns the history entries for a change of groups, and for the roles that it gives or takes.
func (h changeHistory) groupEntries(ctx context.Context, c groups.Change) []realm.DocumentWrite {
	operations := map[string]changelog.Operation{"CREATE": changelog.Created, "MODIFY": changelog.Modified, "DELETE": changelog.Deleted}
	var objects []changelog.Object
	for _, e := range c.Events {
		objects = append(objects, describeValue(string(realm.KindGroup), e.Group, operations[e.Operation], e.Field, e.Before, e.After))
	}
	entries := h.NewEntries(actorOrigin(ctx, c.Actor), c.Realm, objects)
	var roles []changelog.Object
	for _, w := range c.Members {
		roles = append(roles, h.describeRole(ctx, w.Before, w.After)...)
	}
	return append(entries, h.NewEntries(actorOrigin(ctx, c.Actor), c.Realm, roles)...)
}

// accountEntries returns the history entries for how a change of an account affects its role and, if an
// administrator edits that one account, its groups.
func (h changeHistory) accountEntries(ctx context.Context, e account.Event) []realm.DocumentWrite {
	objects := h.describeRole(ctx, e.Before, e.After)
	isDirectEdit := api.CallerIDFromContext(ctx) != "" && !e.Actor.Bulk && e.Before.Name != "" && e.After.Name != ""
	if isDirectEdit {
		for _, group := range slices.DeleteFunc(e.Before.Groups(), e.After.InGroup) {
			objects = append(objects, describeValue(string(realm.KindGroup), group, changelog.Modified, "member", e.Before.Name, ""))
		}
		for _, group := range slices.DeleteFunc(e.After.Groups(), e.Before.InGroup) {
			objects = append(objects, describeValue(string(realm.KindGroup), group, changelog.Modified, "member", "", e.After.Name))
		}
	}
	if len(objects) == 0 {
		return nil
	}
	return h.NewEntries(actorOrigin(ctx, e.Actor), existingVersion(e.Before, e.After).Realm, objects)
}

// describeRole returns the change of a user's role, whether assigned or granted by a group, or nothing if
// the role is the same.
func (h changeHistory) describeRole(ctx context.Context, before, after identity.Identity) []changelog.Object {
	user := existingVersion(before, after)
	if user.Name == "" || identity.IsPseudoRealm(user.Realm) {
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
