package amimport

import (
	"slices"

	"sojourn/internal/realm"
	"sojourn/internal/realm/settings"
)

// regroupClient moves the attributes of an OAuth client into their groups, which PingAM 5.0 and OpenAM do not have.
func regroupClient(body object) {
	for _, name := range sortedKeys(body) {
		group, isKnown := settings.GroupOfClientAttribute(name)
		value := valueAt(body, name)
		if _, isGroup := value.(object); isGroup && !isKnown {
			continue
		}
		delete(body, name)
		if value != nil {
			setIfAbsent(body, group, name, value)
		}
	}
}

func setIfAbsent(body object, group, name string, value any) {
	if body[group] == nil {
		body[group] = object{}
	}
	if fields, isObject := body[group].(object); isObject && valueAt(fields, name) == nil {
		fields[name] = value
	}
}

// deriveGrantTypes completes the OAuth clients of releases before PingAM 6.5, which let every client use every grant.
// A stored client keeps its grant types, so that a repeated import does not remove those added since.
func (p *plan) deriveGrantTypes() {
	const group, name = "advancedOAuth2ClientConfig", "grantTypes"
	for _, u := range p.ofKind(realm.KindClient) {
		if valueAt(u.body, group, name) != nil {
			continue
		}
		grants := []any{"authorization_code", "refresh_token"} // the provider's settings still decide on refresh tokens
		if slices.ContainsFunc(listAt(u.body, group, "responseTypes"), func(t any) bool {
			return slices.Contains([]string{"token", "id_token", "token id_token", "id_token token"}, textAt(t))
		}) {
			grants = append(grants, "implicit")
		}
		if p.isStored(u.key) {
			grants = listAt(decodeObject(p.stored[u.key].Body), group, name)
		}
		if grants != nil {
			setIfAbsent(u.body, group, name, grants)
		}
		u.warn("the export has no grantTypes, because PingAM allowed every grant before 6.5. The import does not enable the client credentials, device or password grant. " +
			"If the application needs one, run this, or use --device or --password-grant instead: " + p.command("clients", "set", "NAME", "--client-credentials"))
	}
}
