package amimport

import (
	"cmp"
	"fmt"
	"path"
	"regexp"
	"strings"

	"sojourn/http/manage/migration"
	"sojourn/internal/amexport"
	"sojourn/internal/realm"
)

// advice is what the report says about the objects of kinds that are not imported.
type advice struct {
	// types is matched against the type and the ID of an object, in the form "type:id", and then against its file.
	types *regexp.Regexp
	migration.Item
}

func newAdvice(types string, status migration.Status, kind, reason, next string) advice {
	return advice{types: regexp.MustCompile("(?i)" + types), Item: migration.Item{Kind: kind, Status: status, Reason: reason, Next: next}}
}

const (
	nextUnsupported = "Keep PingAM for what uses it. If nothing does, remove it from the export."
	keepsCookie     = "an import never changes the cookie"
)

// cookieName matches the server property with the name of the session cookie.
var cookieName = regexp.MustCompile(`"com\.iplanet\.am\.cookie\.name"\s*:\s*("[^"]*")`)

// allAdvice is in order of precedence. An empty Kind stands for the object's type.
var allAdvice = []advice{ //nolint:gochecknoglobals // read-only
	newAdvice(`^(service defaults|(application|condition|subject|script)Types?|decisionCombiners|subjectAttributes|server(Information|Version)|authenticationTreesConfiguration):`,
		migration.Unused, "", reasonStock, ""),
	newAdvice(`^(id-?repositor(y|ies)|sunIdentityRepositoryService|(iPlanetAM)?policyconfig\w*|(am)?DataStoreService|sunEntitlementService|iPlanetAMUserService|user|dashboard\w*|`+
		`device\w*Service|deviceId|authenticator\w*|SocialIdentityProviders\w*|idm-?integration\w*|ScriptingService|Scripting|transaction\w*|AgentService):`,
		migration.Unused, "service", "Sojourn needs none of its settings", ""),
	newAdvice(`^[^:]*(secrets?store|KeyStoreMappings|secret-mappings|^secrets)[^:]*:`, migration.Manual, "secret store",
		"Sojourn creates its own keys", "Applications that have a copy of PingAM's public keys need the new ones from jwks_uri."),
	newAdvice(`^(secret|variables?):|^esvs/|/esvs/`, migration.Manual, "variable or secret",
		"the import uses the readable values for placeholders, but scripts read them from the server", "Put those that scripts use in scripts.values."),
	newAdvice(`^(email|MailServer|\w*EmailService|\w*Transports?):|external\.email`, migration.Manual, "email service",
		"all realms share one SMTP server", "Configure it in the console, or under mail in the configuration file."),
	newAdvice(`^(baseurl\w*|amRealmBaseURL):`, migration.Manual, "base URL", "all realms share one public URL", "Set http.publicURL in the configuration file."),
	newAdvice(`^[^:]*cors[^:]*:|/?cors/`, migration.Manual, "CORS service", "Sojourn has CORS settings of its own", "Set http.origins in the configuration file."),
	newAdvice(`^audit(Logging|Service)?:`, migration.Manual, "audit logging", "all realms share one audit log", "Set it up under audit in the configuration file."),
	newAdvice(`cookie-domains/`, migration.Manual, "cookie", keepsCookie, "Set cookie.domains in the configuration file."),
	newAdvice(`^pushNotification\w*:`, migration.Manual, "push service", "Sojourn sends push messages through a gateway", "Set one up if a journey has push nodes."),
	newAdvice(`^selfServiceTrees:`, migration.Manual, "service", "the login page has its own links to self-service journeys", "Set them in the realm's settings."),
	newAdvice(`^themes?:|/themes/`, migration.Manual, "theme", "Sojourn has its own login pages", "Set the realm's branding in the console."),
	newAdvice(`^file-based global settings:`, migration.Manual, "global settings", "the file-based configuration has them in a layout of its own",
		`Compare them with "sojourn realms settings @global".`),
	newAdvice(`^sunEntitlementIndexes:`, migration.Blocked, "policy", "the file-based configuration stores policies in an internal format",
		"Export the policies with Amster or frodo, and import that too."),
	newAdvice(`^(saml|saml2Entity|circlesOfTrust|cot|wsEntity|sunFM(SAML2Metadata|COTConfig|WSFederationMetadata)\w*):|/saml/`, migration.Blocked, "SAML entity",
		"SAML is not supported in this build", "Move the application to OpenID Connect, or keep PingAM for it."),
	newAdvice(`^\w*(agent|client)Groups?:`, migration.Blocked, "agent group", "groups of agents and clients are not supported",
		"Check that its members have the values that they inherit, and remove it from the export."),
	newAdvice(`^(RemoteConsent|SoftwarePublisher|TrustedJwtIssuer|OAuth2TrustedJwtIssuer|2\.2_Agent|PolicyAgents|SharedAgent|SoapSts|OAuth2Thing|uma|RestSecurityToken|SoapSecurityToken)`,
		migration.Blocked, "", "it is not supported", nextUnsupported),
	newAdvice(`^(idm|mapping|sync|internalRole|managedApplication|application|workflow|request\w+|glossarySchema|certificationTemplate|event):|`+
		`(^|/)(managed-objects|endpoints|connectors|sync|schedules|internal-roles|org-privileges|access-config|idm-authentication-config|iga|kba|locales|password-policy|ui|audit|csp|openidm|idm)/`,
		migration.Manual, "PingIDM configuration", "Sojourn does not replace PingIDM", "Set password rules and security questions in the realm's settings."),
	newAdvice(`^file:(.*/)?(package|package-lock|tsconfig|boot|frodo-config-manager)\.json$|config-metadata/`, migration.Unused, "file", "it belongs to a tool", ""),
}

// describeOther returns the item of an object that is not imported.
func (p *plan) describeOther(o amexport.Object) migration.Item {
	item := p.findAdvice(o)
	item.Kind = cmp.Or(item.Kind, o.Type, string(o.Kind))
	item.Name = cmp.Or(textAt(decodeObject(o.Body), "entityId"), o.ID)
	item.File = o.File
	if item.Kind == "service" && o.Type != o.ID {
		item.Name = path.Join(o.Type, o.ID)
	}
	return item
}

func (p *plan) findAdvice(o amexport.Object) migration.Item {
	switch {
	case o.Err != nil:
		return migration.Item{Status: migration.Blocked, Reason: "it cannot be read: " + o.Err.Error(), Next: "Repair it or export it again, and import again."}
	case cookieName.Match(o.Body):
		next := fmt.Sprintf("Set cookie.name in the configuration file. The export has %.100s.", cookieName.FindSubmatch(o.Body)[1])
		return migration.Item{Kind: "cookie", Status: migration.Manual, Reason: keepsCookie, Next: next}
	case o.Kind == amexport.KindIdentityStore:
		return p.describeIdentityStore(decodeObject(o.Body))
	case o.Kind == amexport.KindNodeType:
		return migration.Item{Kind: string(o.Kind), Status: migration.Unused, Reason: "it is stored with the nodes that have it"}
	case o.Kind == amexport.KindVariable:
		o.Type = string(o.Kind)
	case o.Kind == realm.KindNode && nodeTypeName.MatchString(o.Type+path.Dir(o.File)):
		return migration.Item{Kind: string(o.Kind), Status: migration.Unused, Reason: "no readable journey has it"}
	}
	for _, subject := range []string{o.Type + ":" + o.ID, o.File} {
		for _, a := range allAdvice {
			if a.types.MatchString(subject) && (a.Status != migration.Blocked || !o.IsGlobal) {
				return a.Item
			}
		}
	}
	switch {
	case o.IsGlobal:
		return migration.Item{Kind: "global configuration", Status: migration.Unused, Reason: "it concerns PingAM's servers, or has their defaults"}
	case isOfRealm(o) && o.Realm == "":
		return migration.Item{Kind: noun(o.Kind), Status: migration.Blocked, Reason: "the export does not name its realm", Next: "Import its file separately."}
	case o.Type == amexport.TypeFile:
		return migration.Item{Status: migration.Blocked, Reason: "it is in no known format", Next: "If it is not PingAM's, remove it from the export."}
	}
	return migration.Item{Status: migration.Blocked, Reason: "Sojourn has no equivalent", Next: nextUnsupported}
}

// describeIdentityStore names the values with which the realm can use the same LDAP directory.
func (p *plan) describeIdentityStore(store object) migration.Item {
	const prefix = "sun-idrepo-ldapv3-config-"
	p.Values.newCleaner(amexport.KindIdentityStore).clean(store)
	item := migration.Item{Kind: string(amexport.KindIdentityStore), Status: migration.Manual, Reason: "the export has neither its users nor its password"}
	if p.isStored(key{kind: realm.KindLDAPDirectory, id: realm.DocumentDefault}) {
		item.Status = migration.Unused
		item.Reason = "the realm has an LDAP directory"
		return item
	}
	scheme := "ldap://"
	if strings.EqualFold(textAt(store, "ldapsettings", prefix+"connection-mode"), "LDAPS") {
		scheme = "ldaps://"
	}
	var servers []string
	for _, server := range listAt(store, "ldapsettings", prefix+"ldap-server") {
		host, _, _ := strings.Cut(textAt(server), "|") // the rest selects one of PingAM's servers
		servers = append(servers, scheme+host)
	}
	if placeholder := textAt(store, "ldapsettings", prefix+"ldap-server", "$list"); placeholder != "" {
		servers = []string{placeholder}
	}
	item.Next = fmt.Sprintf(`Import the users with "sojourn users import". Or connect the LDAP directory with servers %q, bindDN %q, baseDN %q, userAttribute %q and filter %q, and check it with "sojourn ldap test".`,
		servers, textAt(store, "ldapsettings", prefix+"authid"), textAt(store, "ldapsettings", prefix+"organization_name"),
		textAt(store, "userconfig", prefix+"users-search-attribute"), textAt(store, "userconfig", prefix+"users-search-filter"))
	return item
}
