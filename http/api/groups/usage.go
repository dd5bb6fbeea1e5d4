package groups

import (
	"cmp"
	"maps"
	"slices"

	"sojourn/actors/node"
	"sojourn/http/api"
	"sojourn/http/wire"
	"sojourn/internal/realm"
)

// maxListedApplications limits the applications that a usage report names.
const maxListedApplications = 100

// readGroupUsage responds with what depends on the name of the group in the request path.
func (c Config) readGroupUsage(r *api.Request) error {
	g, err := c.Groups.Get(r.Context(), r.Realm, r.Path[0])
	if err != nil {
		return err
	}
	return c.writeUsage(r, []string{g.Name})
}

// readUserGroupUsage responds with what depends on the groups of the user in the request path.
func (c Config) readUserGroupUsage(r *api.Request) error {
	user, err := c.User(r.Context(), r.Realm, r.Path[0])
	if err != nil {
		return err
	}
	return c.writeUsage(r, user.GroupsAndDNs())
}

// writeUsage responds with the settings, applications and identity providers that name one of
// the groups.
func (c Config) writeUsage(r *api.Request, groups []string) error {
	clients, err := c.Clients(r.Context(), r.Realm)
	if err != nil {
		return err
	}
	namesGroup := func(names realm.AllowedGroups) bool { return len(names) > 0 && names.Allows(groups) }
	usage := wire.GroupUsage{RequiresMFA: namesGroup(r.Settings.MFA.Groups)}
	if role := r.Settings.Roles.HighestRole(groups); role > realm.User {
		usage.Role = role.String()
	}
	for _, client := range append(clients, r.Settings.ForwardAuthApps.AsClients()...) {
		app, _ := r.Settings.ForwardAuthApps.Find(client.ID)
		isInRule := client.ForwardAuth && slices.ContainsFunc(app.Rules, func(rule realm.PathRule) bool { return namesGroup(rule.AllowedGroups) })
		if !namesGroup(client.AllowedGroups) && !isInRule {
			continue
		}
		if usage.ApplicationCount++; len(usage.Applications) < maxListedApplications {
			name := cmp.Or(node.Localize(client.Name, r.Locales(), ""), client.ID)
			usage.Applications = append(usage.Applications, wire.GroupApplication{ID: client.ID, Name: name, ForwardAuth: client.ForwardAuth})
		}
	}
	for _, provider := range r.Settings.IdentityProviders {
		if slices.ContainsFunc(slices.Collect(maps.Values(provider.Sync.GroupMapping)), func(targets []string) bool { return namesGroup(targets) }) {
			usage.IdentityProviders = append(usage.IdentityProviders, provider.Name)
		}
	}
	return api.WriteJSON(r, usage)
}
