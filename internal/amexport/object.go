package amexport

import (
	"cmp"
	"encoding/json"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/google/uuid"

	"sojourn/internal/amjson"
	"sojourn/internal/realm"
	"sojourn/internal/realm/settings"
)

// The kinds of objects that are not stored as one document.
const (
	KindJourney       realm.DocumentKind = "journey" // a tree with its nodes and scripts, as frodo writes it
	KindNodeType      realm.DocumentKind = "node type"
	KindIdentityStore realm.DocumentKind = "identity store"
	KindTerms         realm.DocumentKind = "terms and conditions"
	KindVariable      realm.DocumentKind = "variable"
	KindOther         realm.DocumentKind = "other"
)

// The values of Object.Type that no export has.
const (
	// TypeFile is a JSON file in no known format.
	TypeFile = "file"
	// TypeDefaults is an entry of the file-based configuration that only declares a service, or has its defaults.
	TypeDefaults = "service defaults"
	// TypeGlobalEntry is an entry of the file-based configuration with global settings, in a layout of its own.
	TypeGlobalEntry = "file-based global settings"
)

// EmailTemplatePrefix begins the _id of an email template.
const EmailTemplatePrefix = "emailTemplate/"

// Object is one item of an exported configuration.
type Object struct {
	Kind realm.DocumentKind
	// Type is the export's own name for the kind, such as an entity type of Amster or a section of frodo.
	Type string
	// ID is that of the document. For a realm, it is the path.
	ID string
	// Realm is written as in the export, such as "/alpha" or "root-alpha". It is empty if the export names none.
	Realm    string
	IsGlobal bool
	// File is the path of the object's file, and Section the key under which frodo has written it, if any.
	File, Section string
	// IsEntity is true if Amster or the file-based configuration has written the object.
	IsEntity bool
	Body     json.RawMessage
	// Err says why the object, or its whole file, cannot be read.
	Err error
}

// ParseRealm parses a realm name as exports write it: "/alpha", "alpha", or frodo's "root-alpha".
func ParseRealm(s string) realm.Name {
	if s == "" {
		return ""
	}
	s = strings.TrimPrefix(s, "root-")
	if name, err := realm.Parse(s); err == nil {
		return name
	}
	return realm.Name("/" + strings.Trim(s, "/"))
}

// RealmKey normalizes a realm name for comparison. PingAM's realm names are case-insensitive, and
// frodo replaces their slashes with dashes.
func RealmKey(name realm.Name) string {
	return strings.ToLower(strings.ReplaceAll(string(name), "/", "-"))
}

// fields is a JSON object.
type fields map[string]json.RawMessage

// text returns the named string, or "" if the value has another type.
func (f fields) text(name string) string {
	var s string
	_ = json.Unmarshal(f[name], &s) // see above
	return s
}

func (f fields) has(names ...string) bool {
	return !slices.ContainsFunc(names, func(name string) bool { return f[name] == nil })
}

func (f fields) typeID() string {
	typ, _ := amjson.Object(f["_type"]) // an invalid type has no ID
	return fields(typ).text("_id")
}

// kindOfType returns the kind that a section of frodo or an entity type of Amster stands for, or "".
func kindOfType(name string) realm.DocumentKind {
	switch strings.ToLower(name) {
	case "script":
		return realm.KindScript
	case "emailtemplate":
		return realm.KindEmailTemplate
	case "nodetype", "nodetypes":
		return KindNodeType
	case "oauth2clients", "oauth2client":
		return realm.KindClient
	case "idp":
		return realm.KindIdentityProvider
	case "authenticationchains":
		return realm.KindAuthChain
	case "authenticationmodules":
		return realm.KindAuthModule
	case "resourcetype", "resourcetypes":
		return realm.KindResourceType
	case "policyset", "applications":
		return realm.KindPolicySet
	case "policy", "policies":
		return realm.KindPolicy
	case "identitygatewayagent", "webagent", "j2eeagent":
		return realm.KindAgent
	case "webhookservice", "webhook", "webhooks":
		return realm.KindWebhook
	case "variable", "variables":
		return KindVariable
	}
	return ""
}

// kindOfFields returns the kind of an object that has these fields, or "".
func kindOfFields(id string, f fields) realm.DocumentKind {
	switch {
	case f.has("entryNodeId"):
		return realm.KindTree
	case f.has("serviceName", "script"):
		return KindNodeType
	case strings.HasPrefix(id, EmailTemplatePrefix):
		return realm.KindEmailTemplate
	case f.has("script", "context", "name"):
		return realm.KindScript
	case f.has("coreOAuth2ClientConfig"), f.has("clientType", "redirectionUris"):
		return realm.KindClient
	case f.has("clientId") && strings.HasSuffix(f.typeID(), "Config"):
		return realm.KindIdentityProvider
	case f.has("authChainConfiguration"):
		return realm.KindAuthChain
	case f.has("applicationName", "resources"), f.has("applicationName", "actionValues"):
		return realm.KindPolicy
	case f.has("applicationType", "resourceTypeUuids"):
		return realm.KindPolicySet
	case f.has("patterns", "actions"):
		return realm.KindResourceType
	case f.has("parentPath", "name"):
		return realm.KindRealm
	case f.has("ldapsettings"):
		return KindIdentityStore
	case f.has("versions", "active"):
		return KindTerms
	case f.has("expressionType", "valueBase64"):
		return KindVariable
	}
	return ""
}

// settingsID returns the ID of the settings document that has one of these names in an export, or "".
func settingsID(names ...string) string {
	for _, name := range names {
		if slices.Contains(settings.GlobalDocumentIDs(), name) {
			return name
		}
		switch strings.ToLower(name) {
		case "authentication", "iplanetamauthservice":
			return realm.DocumentAuthentication
		case "session", "iplanetamsessionservice":
			return realm.DocumentSession
		case "sessionpropertywhitelist", "sessionpropertywhitelistservice":
			return realm.DocumentProperties
		case "validationservice":
			return realm.DocumentValidation
		case "oauth2provider":
			return realm.DocumentProvider
		case "iplanetamplatformservice":
			return realm.DocumentPlatform
		}
	}
	return ""
}

// groupType matches the types of groups of agents or clients, which have the fields of their members.
var groupType = regexp.MustCompile(`(?i)(agent|client)groups?$`)

// classify completes an object whose Type, ID and Body are set.
func (o Object) classify(f fields) Object {
	isModule := strings.HasSuffix(o.Type, "Module") || o.Section == "" && f.has("authenticationLevel")
	o.Kind = cmp.Or(kindOfFields(o.ID, f), kindOfType(f.typeID()), kindOfType(o.Type))
	if o.Section != "" {
		o.Kind = cmp.Or(kindOfType(o.Section), o.Kind)
	}
	document := settingsID(o.Type, f.typeID())
	if f.has("core", "accountlockout") {
		document = realm.DocumentAuthentication
	}
	switch {
	case groupType.MatchString(o.Type), o.Section == "idm" && o.Kind != KindTerms: // that section repeats the email templates
		o.Kind = KindOther
	case o.Kind != "":
	case isUUID(path.Base(o.ID)) && o.Section == "":
		o.Kind = realm.KindNode
	case document != "":
		o.Kind = realm.KindSettings
		o.ID = document
	case isModule:
		o.Kind = realm.KindAuthModule
	default:
		o.Kind = KindOther
	}
	o.ID = o.documentID(f)
	return o
}

func (o Object) documentID(f fields) string {
	switch o.Kind { //nolint:exhaustive // the other kinds keep their ID
	case realm.KindNode, realm.KindScript:
		return path.Base(o.ID) // strips a prefix such as "scriptConfigurations/"
	case realm.KindEmailTemplate:
		return strings.TrimPrefix(o.ID, EmailTemplatePrefix)
	case realm.KindResourceType:
		return cmp.Or(f.text("uuid"), o.ID)
	case realm.KindPolicySet, realm.KindPolicy:
		return cmp.Or(f.text("name"), o.ID)
	case realm.KindRealm:
		return path.Join("/", f.text("parentPath"), f.text("name"))
	case realm.KindTree, KindOther:
		if o.ID == "" && o.File != "" {
			return strings.TrimSuffix(path.Base(o.File), path.Ext(o.File))
		}
	}
	return o.ID
}

func isUUID(s string) bool { return len(s) == len(uuid.Nil.String()) && uuid.Validate(s) == nil }
