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
// parameter "application". A client with exactly that ID comes first. If the parameter is a URL, the response is also
// about that page of the forward auth applications on its host, or of the policy set in the parameter "policySet".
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
	insert := func(position int, verdict wire.Access, needsMFA bool) {
		if verdict.Allowed && (result.LacksMethod || needsMFA && lacksFactor) {
			verdict.Allowed = false
			verdict.Reason = "the realm has disabled the sign-in methods that the user needs"
		}
		result.Applications = slices.Insert(result.Applications, position, verdict)
	}
	if p := parsePage(wanted, r.Query.Get("method")); p.origin != "" {
		for _, app := range p.findApplications(r) {
			verdict, needsMFA, err := c.checkPage(r, user, app, p)
			if err != nil {
				return err
			}
			insert(len(result.Applications), verdict, needsMFA)
		}
	}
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
			rule := access.ClientRule(client)
			d, needsMFA := access.Predict(&user, r.Settings, rule, r.Now)
			verdict := wire.Access{ID: client.ID, Name: name, Allowed: d.Outcome == access.Allowed, Reason: explainAccess(rule, d, needsMFA)}
			if app, _ := r.Settings.ForwardAuthApps.Find(client.ID); client.ForwardAuth && verdict.Allowed && app.DependsOnPath() {
				verdict.Reason = strings.TrimPrefix(verdict.Reason+"; access also depends on the page: check its URL", "; ")
				verdict.DependsOnPage = true
			}
			insert(position, verdict, needsMFA)
		}
	}
	result.More = len(result.Applications) > wire.MaxAccessChecks
	result.Applications = result.Applications[:min(len(result.Applications), wire.MaxAccessChecks)]
	return api.WriteJSON(r, result)
}

// explainAccess returns the reason for a refusal, or what an admitted user must do.
func explainAccess(rule access.Rule, d access.Decision, needsMFA bool) string {
	if d.Outcome == access.NotInGroup {
		return d.Refusal(rule)
	}
	if d.Outcome != access.Allowed {
		return "the account is disabled, locked or expired"
	}
	var needs []string
	if rule.Journey != "" {
		needs = append(needs, "the journey "+rule.Journey)
	}
	if needsMFA {
		needs = append(needs, "a second factor")
	}
	if len(needs) == 0 {
		return ""
	}
	return "requires " + strings.Join(needs, " and ")
}
