package amimport

import (
	"fmt"
	"slices"
	"strings"

	"sojourn/actors/tree"
	"sojourn/http/journeyhistory"
	"sojourn/internal/realm"
)

const passwordField = "userpassword"

// keepStoredSecrets removes from body the secrets that the server has for a document, and reports whether it has any.
func (p *plan) keepStoredSecrets(u *unit, k key, body object) bool {
	var names []string
	for _, omitted := range p.stored[k].Omitted { // such as "secret", "header Accept" or "headers.Accept"
		names = append(names, omitted[strings.LastIndexAny(omitted, " .")+1:])
	}
	if len(names) > 0 && k.kind == realm.KindClient {
		names = []string{passwordField}
	}
	if omitSecrets(body, names) {
		u.warn("it keeps its stored secret, because an import never replaces one")
	}
	return len(names) > 0
}

// reviewSecrets retains the stored secrets, and adds a task for each that is neither stored nor in the export.
func (p *plan) reviewSecrets() {
	for _, u := range p.units {
		if u.Status != "" || p.keepStoredSecrets(u, u.key, u.body) {
			continue
		}
		if next := p.howToSetSecret(u); next != "" {
			u.addTask("secret of "+u.Kind, "the export has no readable secret", next)
		}
	}
}

// howToSetSecret returns the step that sets the secret which a unit lacks, or "". NAME stands for its name.
func (p *plan) howToSetSecret(u *unit) string {
	switch u.kind { //nolint:exhaustive // the other kinds need no secret
	case realm.KindClient:
		method := textAt(u.body, "advancedOAuth2ClientConfig", "tokenEndpointAuthMethod")
		core := u.body["coreOAuth2ClientConfig"]
		if textAt(core, passwordField) == "" && !strings.EqualFold(textAt(core, "clientType"), "Public") && (method == "" || strings.HasPrefix(method, "client_secret")) {
			return "Run: " + p.command("clients", "set", "NAME", "--client-secret-file", "FILE")
		}
	case realm.KindIdentityProvider:
		if valueAt(u.body, realm.ProviderSecretAttribute) == nil && u.body["enabled"] != false {
			return "Run: " + p.command("providers", "set", "NAME", "--client-secret-file", "FILE")
		}
	case realm.KindAgent:
		if textAt(u.body, passwordField) == "" && !slices.ContainsFunc(sortedKeys(u.body), func(section string) bool { return textAt(u.body, section, passwordField) != "" }) {
			return "Run: " + p.command("agents", "passwd", "NAME", "--password-stdin")
		}
	case realm.KindAuthModule:
		if textAt(u.body, "userBindDN") != "" && textAt(u.body, "userBindPassword") == "" {
			return `Set userBindPassword in the export to "&{ldap.password}", and import again with a value for that placeholder.`
		}
	}
	return ""
}

// reviewNodeSecrets is like reviewSecrets for one node of a journey. unreadable names its encrypted attributes.
func (p *plan) reviewNodeSecrets(u *unit, id string, j tree.Journey, unreadable []string) {
	body := u.nodes[id]
	if p.keepStoredSecrets(u, key{kind: realm.KindNode, id: id}, body) {
		return
	}
	properties, _ := nodeTypes().Schema(j.Nodes[tree.NodeID(id)].Type) // an unknown type blocks the journey
	for _, property := range properties {
		value, isExported := body[property.Name]
		if property.Secret && value == nil && (isExported || slices.Contains(unreadable, property.Name)) {
			u.addTask("secret of journey", fmt.Sprintf("the export has no readable %s for the node %q", property.Name, journeyhistory.NodeNames(j)[tree.NodeID(id)]),
				"Enter it in the console's journey editor, or put it in the export and import again. If the node needs none, set it to \"\" in the export.")
		}
	}
}
