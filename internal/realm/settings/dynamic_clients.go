package settings

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"sojourn/internal/realm"
)

// maxDynamicClients is the highest limit that a realm can set for its registered clients. It is bounded
// because each new registration reads all existing ones.
const maxDynamicClients = 10_000

// dynamicRegistrationAttributes defines AM's settings for dynamic client registration. Their decoded
// values are stored in p.
func dynamicRegistrationAttributes(p *realm.DynamicClientPolicy) []attribute {
	const group = "clientDynamicRegistrationConfig"
	return []attribute{
		boolAttr(group, "allowDynamicRegistration", &p.OpenRegistration).
			withDescription("Lets anybody register an OAuth client (RFC 7591). If `false`, registration requires an access token with the `dynamicClientRegistrationScope`."),
		stringAttr(group, "dynamicClientRegistrationScope", &p.RegistrationScope, "scope", func(string) error { return nil }).
			withDescription("The scope that lets a service client register other clients."),
		boolAttr(group, "dynamicClientRegistrationSoftwareStatementRequired", &p.RequireSoftwareStatement).
			withDescription("Software statements are not supported. With `true`, Sojourn refuses all registrations."),
		ignoredAttr(group, "generateRegistrationAccessTokens", true, "Clients cannot read or change their registration (RFC 7592)."),
		ignoredAttr(group, "requiredSoftwareStatementAttestedAttributes", []string{"redirect_uris"}, "Software statements are not supported."),
	}
}

// dynamicClientAttributes defines Sojourn's own settings for dynamic clients. Their decoded values
// are stored in p.
func dynamicClientAttributes(p *realm.DynamicClientPolicy) []attribute {
	type format = choice[realm.AccessTokenFormat]
	groups := stringListAttr(groupSojourn, "dynamicClientGroups", (*[]string)(&p.AllowedGroups), checkAllowedGroup).
		withDescription("The groups whose members may use dynamic clients. If the list is empty, every user of the realm may use them.")
	decode := groups.decode
	groups.decode = func(raw json.RawMessage) error {
		err := decode(raw)
		if err != nil {
			p.AllowedGroups = realm.AllowedGroups{""} // matches no group, whereas the default would allow every user
		}
		return err
	}
	journey := journeyNameAttr(groupSojourn, "dynamicClientJourney", &p.Journey).
		withDescription("The journey for logins to dynamic clients. If unset, the realm's default journey is used.")
	journey.encode = func() any { return cmp.Or(p.Journey, realm.Unset) } // an empty name could not be read back
	return []attribute{
		boolAttr(groupSojourn, "clientMetadataDocuments", &p.MetadataDocuments).
			withDescription("Accepts the https URL of a client ID metadata document as a client ID."),
		stringListAttr(groupSojourn, "clientMetadataHosts", &p.MetadataHosts, checkHostName).
			withDescription("The host names on which client ID metadata documents may be. If the list is empty, every public host is allowed."),
		nameListAttr(groupSojourn, "dynamicClientScopes", &p.Scopes).
			withDescription("The scopes that dynamic clients may request. Such clients register themselves or have a metadata document."),
		stringListAttr(groupSojourn, "dynamicClientAudiences", &p.Audiences, nil).
			withDescription("The audiences that dynamic clients may request with the `resource` parameter, such as the URLs of MCP servers."),
		groups,
		journey,
		boolAttr(groupSojourn, "dynamicClientRequireMfa", &p.RequireMFA).
			withDescription("Requires MFA for users of dynamic clients. Users who have no second factor are asked to enroll one."),
		enumAttr(groupSojourn, "dynamicClientTokenFormat", &p.AccessTokenFormat, format{"jwt", realm.AccessTokenJWT}, format{"opaque", realm.AccessTokenOpaque}).
			withDescription("The format of dynamic clients' access tokens. A JWT is valid for at most 5 minutes if its client can refresh it."),
		intRangeAttr(groupSojourn, "dynamicClientLimit", &p.MaxClients, 1, maxDynamicClients).
			withDescription("The maximum number of self-registered clients. At the limit, a new client replaces an unused one."),
		durationAttr(groupSojourn, "dynamicClientIdleLifetime", &p.IdleLifetime, time.Second, 1).
			withDescription("How long a self-registered client is retained after it last got tokens. It is retained at least until those tokens expire."),
	}
}

const topicDynamicClients = "Dynamic client registration and metadata documents"

// isDynamicClientSetting reports whether path is that of one of dynamicClientAttributes.
func isDynamicClientSetting(path string) bool {
	return slices.ContainsFunc(dynamicClientAttributes(new(realm.DynamicClientPolicy)), func(a attribute) bool { return a.path() == path })
}

func checkHostName(name string) error {
	if name == "" || strings.ContainsAny(name, "/*@: ") {
		return fmt.Errorf("%.80q is not a host name such as app.example.com: omit the scheme, port, path and wildcards", name)
	}
	return nil
}
