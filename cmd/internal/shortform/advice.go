package shortform

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"sojourn/actors/nodes"
	"sojourn/actors/tree"
	"sojourn/cmd/internal/textfile"
)

// successors says what takes the place of types that need what no script can do, by how their names begin.
func successors() [][2]string {
	const (
		byDevice   = "risk services are not built in; check the device with DeviceMatchNode or DeviceGeoFencingNode, or call a service over HTTP from a ScriptedDecisionNode"
		byProvider = "delegate this method to an identity provider, and connect to it with SocialProviderHandlerNodeV2"
	)
	return [][2]string{
		{"Saml2", "SAML is not available; connect to the identity provider over OpenID Connect with SocialProviderHandlerNodeV2"},
		{"WriteFederationInformation", "SAML is not available; use PatchObjectNode to link an account to an OpenID Connect identity provider"},
		{"CombinedMultiFactorRegistration", "use PushRegistrationNode, then OathRegistrationNode"},
		{"SocialOpenIdConnect", "use SocialProviderHandlerNodeV2 with one of the realm's identity providers"},
		{"SocialOAuthIgnoreProfile", "use ProvisionDynamicAccountNode, or a realm that does not require user profiles"},
		{"ProvisionIdmAccount", "use CreateObjectNode after a SocialProviderHandlerNodeV2"},
		{"Oidc", "use SocialProviderHandlerNodeV2 with the clientType NATIVE, which accepts an ID token"},
		{"Backchannel", "there is no direct replacement; PushAuthenticationSenderNode can request approval on the user's phone"},
		{"PushReg", "use PushRegistrationNode"},
		{"PingOneProtect", byDevice},
		{"AutonomousAccess", byDevice},
		{"Passthrough", "connectors are not available; use LdapDecisionNode for an LDAP directory, or a ScriptedDecisionNode for an HTTP service"},
		{"Kerberos", byProvider},
		{"Certificate", byProvider},
		{"Radius", byProvider},
	}
}

// Instead is what a type could be that is not known here, or what can take its place.
func Instead(typeName string) string {
	types := nodes.Builtin()
	if typeName == "" {
		return ": there is no replacement"
	}
	for _, other := range successors() {
		if strings.HasPrefix(strings.ToLower(strings.TrimPrefix(typeName, "product-")), strings.ToLower(other[0])) {
			return ": " + other[1]
		}
	}
	known := map[string]string{}
	for _, t := range types.Types() {
		known[briefly(t.Name)] = t.Name
	}
	if meant := known[textfile.Closest(briefly(typeName), known)]; meant != "" {
		return fmt.Sprintf(": did you mean %s?", meant)
	}
	if d, known := types.Describe(tree.Config{Type: "ScriptedDecisionNode"}); known { // a script can do what most nodes do
		return fmt.Sprintf(": use %q instead", d.Title)
	}
	return ": remove the node"
}

// typeWords are those of a type's name, which begin with capitals.
var typeWords = regexp.MustCompile(`[A-Z]+[^A-Z]*|[^A-Z]+`)

// briefly is the name of a type without the words that many have, also where one of these is
// misspelt.
func briefly(typeName string) string {
	many := map[string]bool{"node": true, "decision": true, "collector": true}
	rare := slices.DeleteFunc(typeWords.FindAllString(typeName, -1), func(word string) bool { return textfile.Closest(word, many) != "" })
	return strings.NewReplacer("node", "", "decision", "", "collector", "").Replace(strings.ToLower(strings.Join(rare, "")))
}
