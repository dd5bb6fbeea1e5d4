package shortform

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"sojourn/actors/nodes"
	"sojourn/actors/tree"
	"sojourn/internal/textfile"
)

// replacementAdvice lists the unsupported PingAM node types that a script cannot replace. Each
// entry has a prefix of the type name and advice on what to use instead.
func replacementAdvice() [][2]string {
	const (
		useDeviceNodes      = "risk services are not built in; check the device with DeviceMatchNode or DeviceGeoFencingNode, or call a service over HTTP from a ScriptedDecisionNode"
		useIdentityProvider = "delegate this method to an identity provider, and connect to it with SocialProviderHandlerNodeV2"
	)
	return [][2]string{
		{"Saml2", "SAML is not available; connect to the identity provider over OpenID Connect with SocialProviderHandlerNodeV2"},
		{"WriteFederationInformation", "SAML is not available; use PatchObjectNode to link an account to an OpenID Connect identity provider"},
		{"SocialOpenIdConnect", "use SocialProviderHandlerNodeV2 with one of the realm's identity providers"},
		{"SocialOAuthIgnoreProfile", "use ProvisionDynamicAccountNode, or a realm that does not require user profiles"},
		{"ProvisionIdmAccount", "use CreateObjectNode after a SocialProviderHandlerNodeV2"},
		{"Oidc", "use SocialProviderHandlerNodeV2 with the clientType NATIVE, which accepts an ID token"},
		{"PushReg", "use PushRegistrationNode"},
		{"PingOneProtect", useDeviceNodes},
		{"AutonomousAccess", useDeviceNodes},
		{"Passthrough", "connectors are not available; use LdapDecisionNode for an LDAP directory, or a ScriptedDecisionNode for an HTTP service"},
		{"Kerberos", useIdentityProvider},
		{"Certificate", useIdentityProvider},
		{"Radius", useIdentityProvider},
	}
}

// SuggestReplacement returns a hint, starting with ": ", to append to the error for an unsupported
// node type. The hint names a replacement or the type that was probably meant.
func SuggestReplacement(typeName string) string {
	types := nodes.Builtin()
	if typeName == "" {
		return ": there is no replacement"
	}
	for _, advice := range replacementAdvice() {
		if strings.HasPrefix(strings.ToLower(strings.TrimPrefix(typeName, "product-")), strings.ToLower(advice[0])) {
			return ": " + advice[1]
		}
	}
	known := map[string]string{}
	for _, t := range types.Types() {
		known[normalizeTypeName(t.Name)] = t.Name
	}
	if closest := known[textfile.Closest(normalizeTypeName(typeName), known)]; closest != "" {
		return fmt.Sprintf(": did you mean %s?", closest)
	}
	if d, known := types.Describe(tree.Config{Type: "ScriptedDecisionNode"}); known { // a script can replace most node types
		return fmt.Sprintf(": use %q instead", d.Title)
	}
	return ": remove the node"
}

// camelCaseWord matches one word of a CamelCase node type name.
var camelCaseWord = regexp.MustCompile(`[A-Z]+[^A-Z]*|[^A-Z]+`)

// normalizeTypeName prepares a node type name for fuzzy matching. It lowercases the name and
// removes the common words "node", "decision" and "collector", even if they are misspelled.
func normalizeTypeName(typeName string) string {
	commonWords := map[string]bool{"node": true, "decision": true, "collector": true}
	distinctiveWords := slices.DeleteFunc(camelCaseWord.FindAllString(typeName, -1), func(word string) bool { return textfile.Closest(word, commonWords) != "" })
	return strings.NewReplacer("node", "", "decision", "", "collector", "").Replace(strings.ToLower(strings.Join(distinctiveWords, "")))
}
