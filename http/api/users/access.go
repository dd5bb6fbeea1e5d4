package users

import (
	"cmp"
	"slices"
	"strings"

	"sojourn/actors/access"
	"sojourn/actors/account"
	"sojourn/actors/node"
	"sojourn/http/api"
	"sojourn/http/wire"
	"sojourn/internal/realm"
)

// listAccess responds with whether the user in the path can open the applications whose ID or name contains the
// parameter "application". A client with exactly that ID comes first.
func (c Config) listAccess(r *api.Request) error {
	user, err := c.Service.Identity(r.Context(), r.Realm, r.Path[0])
	if err != nil {
		return err
	}
	clients, err := c.Clients(r.Context(), r.Realm)
	if err != nil {
		return err
	}
	wanted := r.Query.Get("application")
	search := strings.ToLower(wanted)
	locales := r.Locales()
	result := wire.AccessList{Applications: []wire.Access{}}
	switches := r.Settings.SignIn
	result.LacksMethod = switches.IsDisabled(realm.MethodPassword) && !account.HasFirstFactor(user, r.Settings, c.Invitations.canEmail(), realm.ByJourneys)
	lacksFactor := switches.IsDisabled(realm.MethodPasskey) && switches.IsDisabled(realm.MethodAuthenticatorApp) && !account.HasSecondFactor(user)
	for _, client := range append(clients, r.Settings.ForwardAuthApps.AsClients()...) {
		name := cmp.Or(node.Localize(client.Name, locales, ""), client.ID)
		hasUsers := client.ForwardAuth || len(client.RedirectURIs) > 0 || client.AllowsDeviceFlow()
		if !hasUsers || !strings.Contains(strings.ToLower(client.ID+"\n"+name), search) {
			continue
		}
		position := len(result.Applications)
		if client.ID == wanted {
			position = 0
		}
		if position <= wire.MaxAccessChecks {
			outcome, needsMFA := access.Predict(&user, r.Settings, access.ClientRule(client), r.Now)
			verdict := wire.Access{ID: client.ID, Name: name, Allowed: outcome == access.Allowed, Reason: explainAccess(client, outcome, needsMFA)}
			if verdict.Allowed && (result.LacksMethod || needsMFA && lacksFactor) {
				verdict.Allowed = false
				verdict.Reason = "the realm has disabled the sign-in methods that the user needs"
			}
			result.Applications = slices.Insert(result.Applications, position, verdict)
		}
	}
	result.More = len(result.Applications) > wire.MaxAccessChecks
	result.Applications = result.Applications[:min(len(result.Applications), wire.MaxAccessChecks)]
	return api.WriteJSON(r, result)
}

// explainAccess returns the reason for a refusal, or what an admitted user must do.
func explainAccess(client *realm.Client, outcome access.Outcome, needsMFA bool) string {
	if outcome == access.NotInGroup {
		return client.AllowedGroups.Refusal()
	}
	if outcome != access.Allowed {
		return "the account is disabled, locked or expired"
	}
	var needs []string
	if client.Journey != "" {
		needs = append(needs, "the journey "+client.Journey)
	}
	if needsMFA {
		needs = append(needs, "a second factor")
	}
	if len(needs) == 0 {
		return ""
	}
	return "requires " + strings.Join(needs, " and ")
}
