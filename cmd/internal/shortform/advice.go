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
		byDevice   = "no service for risks is asked here; DeviceMatchNode and DeviceGeoFencingNode judge the device, and a ScriptedDecisionNode can ask a service over HTTP"
		byProvider = "this is not checked here; let an identity provider do it, and ask that with SocialProviderHandlerNodeV2"
	)
	return [][2]string{
		{"Saml2", "SAML is not spoken here; ask the provider by OpenID Connect, with SocialProviderHandlerNodeV2"},
		{"WriteFederationInformation", "SAML is not spoken here; PatchObjectNode links an account to a provider of OpenID Connect"},
		{"CombinedMultiFactorRegistration", "use PushRegistrationNode, then OathRegistrationNode"},
		{"SocialOpenIdConnect", "use SocialProviderHandlerNodeV2, with a provider of the realm"},
		{"SocialOAuthIgnoreProfile", "use ProvisionDynamicAccountNode, or a realm that needs no profiles"},
		{"ProvisionIdmAccount", "use CreateObjectNode after a SocialProviderHandlerNodeV2"},
		{"Oidc", "use SocialProviderHandlerNodeV2 with the clientType NATIVE, which takes an ID token"},
		{"Backchannel", "nothing takes its place here; PushAuthenticationSenderNode asks a user's phone"},
		{"PushReg", "use PushRegistrationNode"},
		{"PingOneProtect", byDevice},
		{"AutonomousAccess", byDevice},
		{"Passthrough", "there are no connectors here; LdapDecisionNode asks a directory, and a ScriptedDecisionNode any service over HTTP"},
		{"Kerberos", byProvider},
		{"Certificate", byProvider},
		{"Radius", byProvider},
	}
}

// Instead is what a type could be that is not known here, or what can take its place.
func Instead(typeName string) string {
	types := nodes.Builtin()
	if typeName == "" {
		return ": nothing takes its place here"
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
		return fmt.Sprintf(": use %q in its place", d.Title)
	}
	return ": take it out"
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
