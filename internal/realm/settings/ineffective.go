package settings

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"sojourn/internal/amjson"
	"sojourn/internal/realm"
)

// Ineffective is a stored setting that has no effect in Sojourn, and whose value differs from AM's
// default. Commands and the log name such settings, because the operator expects an effect.
type Ineffective struct {
	// Path is the setting's dotted path in its document, and Reason explains why it has no effect.
	Path, Reason string
	// Blocking marks a security requirement. Sojourn refuses the requests of the OAuth clients to
	// which it applies, instead of serving them with less protection.
	Blocking bool
}

// String returns a message for the operator. It omits the value, which could be a secret.
func (i Ineffective) String() string {
	if i.Blocking {
		return i.Path + " cannot be enforced, so the OAuth requests that it applies to are refused until you reset it. " + i.Reason
	}
	return i.Path + " has no effect. " + i.Reason
}

// IneffectiveInDocument returns the settings without effect in the settings document id. global
// marks a global document.
func IneffectiveInDocument(id string, global bool, body json.RawMessage) []Ineffective {
	for _, spec := range documentSpecs(global) {
		if spec.id == id {
			return spec.bind(newBuilder(realm.DefaultDeployment()), map[string]json.RawMessage{id: body}).ineffective()
		}
	}
	return nil
}

// IneffectiveInClient returns the settings without effect in an OAuth client, which is a stored
// document or a response of the configuration API.
func IneffectiveInClient(body json.RawMessage) []Ineffective {
	groups, err := parseClientGroups(body)
	if err != nil {
		return nil // decoding the client reports this error
	}
	return ineffectiveInGroups(groups)
}

// ineffectiveInGroups is IneffectiveInClient for the result of parseClientGroups.
func ineffectiveInGroups(groups map[string]map[string]json.RawMessage) []Ineffective {
	found := documentFromGroups(groups, defaultClientAttributes).ineffective()
	grantTypes, _ := amjson.Strings(groups[groupClientAdvanced]["grantTypes"]) // an invalid list counts as absent
	for _, grantType := range grantTypes {
		if !slices.Contains([]string{"", "authorization_code", "refresh_token", "client_credentials", realm.GrantTypeDeviceCode, realm.GrantTypePassword}, grantType) {
			found = append(found, Ineffective{Path: groupClientAdvanced + ".grantTypes", Reason: fmt.Sprintf("The grant type %.80q is not supported. The supported grant types in the list still apply.", grantType)})
		}
	}
	switch isListed, isOn := slices.Contains(grantTypes, realm.GrantTypePassword), canonicalValue(groups[groupSojourn][attributePasswordGrant]) == "true"; {
	case isListed && !isOn:
		found = append(found, Ineffective{
			Path:   groupClientAdvanced + ".grantTypes",
			Reason: `The grant type "password" is off. If the application needs it, run "sojourn clients set ID --password-grant", or set ` + attributePasswordGrant + ". The other grant types in the list still apply.",
		})
	case isOn && !isListed:
		found = append(found, Ineffective{Path: groupSojourn + "." + attributePasswordGrant, Reason: `Add "password" to the client's grantTypes.`})
	}
	if !slices.Contains([]string{"", "rs256", "ps256", "es256"}, canonicalValue(groups[groupClientSigning]["idTokenSignedResponseAlg"])) {
		found = append(found, Ineffective{Path: groupClientSigning + ".idTokenSignedResponseAlg", Reason: "The algorithm is not supported, so ID tokens are signed with RS256."})
	}
	return append(found, ineffectiveAuthMethod(groups)...)
}

// ineffectiveAuthMethod reports a client's tokenEndpointAuthMethod if Sojourn does not support it,
// or if the client's type overrides it.
func ineffectiveAuthMethod(groups map[string]map[string]json.RawMessage) []Ineffective {
	const path = groupClientAdvanced + ".tokenEndpointAuthMethod"
	switch canonicalValue(groups[groupClientAdvanced]["tokenEndpointAuthMethod"]) {
	case "", "client_secret_basic", "client_secret_post", "private_key_jwt":
		return nil
	case "none":
		if canonicalValue(groups[groupClientCore]["clientType"]) == "public" {
			return nil
		}
		return []Ineffective{{Path: path, Reason: "A confidential client must authenticate: set clientType to Public."}}
	}
	return []Ineffective{{Path: path, Reason: "The supported methods are client_secret_basic, client_secret_post, private_key_jwt and none.", Blocking: true}}
}

// blockingPaths returns the paths of the security requirements among settings without effect.
func blockingPaths(found []Ineffective) (paths []string) {
	for _, setting := range found {
		if setting.Blocking {
			paths = append(paths, setting.Path)
		}
	}
	return paths
}

// ineffective returns the document's ignored attributes whose values differ from their defaults,
// and its unknown attributes. The attributes of d must still hold their default values.
func (d document) ineffective() (found []Ineffective) {
	c, err := d.parse()
	if err != nil {
		return nil // decode reports this error
	}
	for _, a := range d.attributes {
		if !a.ignored && !a.hasPath(realm.SettingRequirePAR) || a.secret || c.value(a) == nil {
			continue
		}
		value := canonicalValue(c.value(a))
		if defaultValue, err := amjson.Marshal(a.encode()); err == nil && value != "" && value != canonicalValue(defaultValue) {
			found = append(found, Ineffective{Path: a.path(), Reason: a.description, Blocking: isSecurityRequirement(a.path(), value)})
		}
	}
	if d.id != clientDocument && d.id != realm.DocumentProvider {
		return found // AM's server properties have hundreds of attributes that concern only AM
	}
	for _, name := range d.unknownAttributes() {
		path := strings.TrimPrefix(name, d.id+": ")
		raw := c.top[path]
		if group, inner, nested := strings.Cut(path, "."); nested && raw == nil {
			raw = c.groups[group][inner]
		}
		if value := canonicalValue(raw); value != "" && value != "false" {
			found = append(found, Ineffective{Path: path, Reason: "Sojourn does not know this setting."})
		}
	}
	return found
}

// isSecurityRequirement reports whether an ignored setting with the given canonical value demands a
// protection, so that ignoring the setting would weaken an OAuth client.
func isSecurityRequirement(path, value string) bool {
	switch path {
	case realm.SettingRequirePAR, groupClientAdvanced + ".require_pushed_authorization_requests",
		groupClientSigning + ".mTLSCertificateBoundAccessTokens", groupClientSigning + ".idTokenEncryptionEnabled":
		return value == "true"
	case groupClientSigning + ".requestParameterSignedAlg", groupClientSigning + ".requestParameterEncryptedAlg":
		return value != "none"
	case groupClientSigning + ".userinfoResponseFormat", groupClientSigning + ".tokenIntrospectionResponseFormat":
		return strings.Contains(value, "encrypted")
	}
	return false
}

// canonicalValue returns a form of a JSON value for comparison, which disregards the differences
// between AM's exports: letter case, quotes around numbers and booleans, and the order of lists.
// All spellings of an unset value become "".
func canonicalValue(raw json.RawMessage) string {
	var value any
	if json.Unmarshal(raw, &value) != nil {
		return ""
	}
	return canonicalText(value)
}

func canonicalText(value any) string {
	var parts []string
	switch value := value.(type) {
	case nil:
	case []any:
		for _, item := range value {
			parts = append(parts, canonicalText(item))
		}
	case map[string]any:
		for name, item := range value {
			parts = append(parts, name+"="+canonicalText(item))
		}
	case float64:
		return fmt.Sprintf("%.0f", value)
	default:
		if text := strings.TrimSpace(fmt.Sprint(value)); !strings.EqualFold(text, realm.Unset) {
			return strings.ToLower(text)
		}
	}
	slices.Sort(parts)
	return strings.TrimSpace(strings.Join(parts, "\n"))
}
