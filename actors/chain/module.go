package chain

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"sojourn/actors/node"
	"sojourn/actors/tree"
	"sojourn/internal/amjson"
	"sojourn/internal/realm"
)

// ModuleType is the name of a type of module in PingAM's REST API.
type ModuleType string

// The supported types.
const (
	DataStore         ModuleType = "datastore"
	LDAP              ModuleType = "ldap"
	ActiveDirectory   ModuleType = "activedirectory"
	Application       ModuleType = "application"
	HOTP              ModuleType = "hotp"
	AuthenticatorOATH ModuleType = "authenticatoroath"
	PersistentCookie  ModuleType = "persistentcookie"
)

// ModuleTypes returns the supported types.
func ModuleTypes() []ModuleType {
	return []ModuleType{DataStore, LDAP, ActiveDirectory, Application, HOTP, AuthenticatorOATH, PersistentCookie}
}

// Title returns the type's name in PingAM's console.
func (t ModuleType) Title() string {
	return map[ModuleType]string{
		DataStore: "Data Store", LDAP: "LDAP", ActiveDirectory: "Active Directory", Application: "Application", HOTP: "HOTP",
		AuthenticatorOATH: "ForgeRock Authenticator (OATH)", PersistentCookie: "Persistent Cookie",
	}[t]
}

// stage returns the name of the type's password screen, or "" if it does not check a password.
func (t ModuleType) stage() string {
	switch t {
	case DataStore:
		return "DataStore1"
	case LDAP:
		return "LDAP1"
	case ActiveDirectory:
		return "AD1"
	case Application:
		return "Application1"
	default:
		return ""
	}
}

// IsStage reports whether a step with this stage is the password screen of a module.
func IsStage(stage string) bool {
	return stage != "" && slices.ContainsFunc(ModuleTypes(), func(t ModuleType) bool { return t.stage() == stage })
}

// Check returns nil if the type is supported, and otherwise an error that suggests a replacement.
func (t ModuleType) Check() error {
	if slices.Contains(ModuleTypes(), t) {
		return nil
	}
	advice := "replace its chain with a journey"
	switch name := strings.ToLower(string(t)); {
	case name == "oath":
		advice = "it reads secrets from profile attributes, so use the type authenticatoroath and let users enroll again"
	case strings.HasPrefix(name, "deviceid"):
		advice += " that has the nodes Device Match and Device Save"
	case name == "scripted", name == "adaptiverisk":
		advice += " that has a Scripted Decision node"
	case strings.Contains(name, "social"), name == "oauth2", name == "openidconnect":
		advice += " that has a Social Provider Handler node"
	case strings.HasPrefix(name, "authpush"), strings.HasPrefix(name, "authenticatorpush"):
		advice += " that has a Push Sender node"
	case name == "anonymous":
		advice += " that has an Anonymous User Mapping node"
	}
	return fmt.Errorf("modules of the type %.80q are not supported: %s", t, advice)
}

// ApplicationModule is the name of the module with which agents log in. Every realm has it.
const ApplicationModule = "Application"

// maxModuleBytes limits a module's settings, which its journey repeats in several nodes.
const maxModuleBytes = 6 << 10

// Module is an instance of an authentication module.
type Module struct {
	Name string
	Type ModuleType
	// Settings has PingAM's names. Those that have no equivalent are stored, but have no effect.
	Settings map[string]json.RawMessage
}

// DecodeModule parses a module as PingAM's REST API and exports have it, with its type in _type._id. It does not check
// the settings.
func DecodeModule(name string, body []byte) (Module, error) {
	config, err := tree.DecodeNode(body) // a module has the same format
	if err != nil {
		return Module{}, &realm.SettingError{Attribute: "module", Detail: err.Error()}
	}
	m := Module{Name: name, Type: ModuleType(config.Type), Settings: config.Attributes}
	if err := m.Type.Check(); err != nil {
		return m, &realm.SettingError{Attribute: "_type", Detail: err.Error()}
	}
	if strings.EqualFold(name, ApplicationModule) && m.Type != Application {
		return m, &realm.SettingError{Attribute: "_id", Detail: "is reserved for the module with which agents log in"}
	}
	return m, checkName(name)
}

// Encode returns the body of the module's document.
func (m Module) Encode() json.RawMessage {
	fields := map[string]json.RawMessage{}
	maps.Copy(fields, m.Settings)
	fields["_type"] = encode(map[string]any{"_id": m.Type, "name": m.Type.Title(), "collection": true})
	return encode(fields)
}

func encode(value any) json.RawMessage {
	encoded, _ := amjson.Marshal(value) // cannot fail for literals and decoded JSON
	return encoded
}

// Check validates the module's settings, by building its nodes.
func (m Module) Check(types tree.Types) error {
	if len(m.Encode()) > maxModuleBytes {
		return &realm.SettingError{Attribute: "module", Detail: fmt.Sprintf("must be smaller than %d bytes", maxModuleBytes)}
	}
	j, err := CompileModule(m)
	if err != nil {
		return err
	}
	for _, id := range slices.Sorted(maps.Keys(j.Nodes)) {
		if d, _ := types.Describe(j.Nodes[id]); len(d.Errors) > 0 {
			attribute, detail, _ := strings.Cut(d.Errors[0], ": ")
			return &realm.SettingError{Attribute: m.settingFor(attribute), Detail: detail}
		}
	}
	return nil
}

// settingFor returns the name of the setting that supplies an attribute of the module's nodes.
func (m Module) settingFor(attribute string) string {
	var names map[string]string
	switch m.Type {
	case LDAP, ActiveDirectory:
		names = map[string]string{
			"primaryServers": "primaryLdapServer", "secondaryServers": "secondaryLdapServer", "accountSearchBaseDn": "userSearchStartDN",
			"adminDn": "userBindDN", "adminPassword": "userBindPassword", "userProfileAttribute": "userProfileRetrievalAttribute",
			"searchFilterAttributes": "userSearchAttributes", "ldapConnectionMode": "openam-auth-ldap-connection-mode", "ldapOperationsTimeout": "operationTimeout",
		}
	case HOTP:
		names = map[string]string{
			"length": "otpLength", "passwordExpiryTime": "otpValidityDuration", "hostName": "smtpHostname", "hostPort": "smtpHostPort",
			"username": "smtpUsername", "password": "smtpUserPassword", "fromEmailAddress": "smtpFromAddress", "sslOption": "smtpSslEnabled",
			"smsGatewayImplementationClass": "smsGatewayClass", "emailAttribute": "userProfileEmailAttribute",
			"mobilePhoneAttributeName": "userProfileTelephoneAttribute", "mobileCarrierAttributeName": "mobileCarrierAttribute",
		}
	case AuthenticatorOATH:
		names = map[string]string{
			"algorithm": "oathAlgorithm", "totpTimeInterval": "totpTimeStepInterval", "totpTimeSteps": "totpTimeStepsInWindow",
			"maximumAllowedClockDrift": "totpMaximumClockDrift", "issuer": "oathIssuerName", "minSharedSecretLength": "minimumSecretKeyLength",
			"addChecksum": "addChecksumToOtpEnabled",
		}
	case PersistentCookie:
		names = map[string]string{"enforceClientIp": "enforceClientIP", "hmacSigningKey": "hmacKey", "persistentCookieName": "cookieName"}
		if m.has("openam-auth-persistent-cookie-name") { // OpenAM's name
			names["persistentCookieName"] = "openam-auth-persistent-cookie-name"
		}
	case DataStore, Application:
	}
	if name, isRenamed := names[attribute]; isRenamed {
		return name
	}
	return attribute
}

func (m Module) has(setting string) bool {
	return !amjson.IsAbsent(m.Settings[setting]) && string(m.Settings[setting]) != `""`
}

// text returns a setting as a string, which is empty if it is missing or has another type.
func (m Module) text(setting string) string {
	values, _ := amjson.Strings(m.Settings[setting]) // file-based configuration has lists of one value
	return strings.Join(values, ",")
}

// attributes returns the named attributes for a node, as far as the module sets them. Their placeholders remain, and
// are resolved like those of any node.
func (m Module) attributes(names ...string) attributes {
	found := attributes{}
	for _, name := range names {
		setting := m.settingFor(name)
		if !m.has(setting) {
			continue
		}
		found[name] = m.Settings[setting]
		if value := translate(name, m.text(setting)); value != "" {
			found[name] = value
		}
	}
	return found
}

// translate returns how a node spells a module's value for an attribute, or "" if both spell it alike.
func translate(attribute, value string) string {
	return map[string]string{
		"ldapConnectionMode=StartTLS": "START_TLS",
		"searchScope=ONELEVEL":        "ONE_LEVEL",
		"sslOption=Non SSL":           "NON_SSL",
		"sslOption=Start TLS":         "START_TLS",
		"passwordLength=6":            "SIX_DIGITS",
		"passwordLength=8":            "EIGHT_DIGITS",
		"totpTimeSteps=0":             "1",
		"maximumAllowedClockDrift=0":  "1",
	}[attribute+"="+value]
}

// Secrets returns a registry that declares the secret settings of each type of module, and where they are sent. Its
// functions for the secrets of nodes therefore work for the documents of modules.
func Secrets() *node.Registry {
	var types []node.Type
	for _, t := range ModuleTypes() {
		types = append(types, node.Type{Name: string(t), New: func(c *node.Config) (node.Node, error) {
			switch t {
			case LDAP, ActiveDirectory:
				c.StringList("primaryLdapServer", "")
				c.StringList("secondaryLdapServer", "")
				c.String("openam-auth-ldap-connection-mode", "", node.Default("LDAP"))
				c.String("userBindPassword", "", node.Secret("primaryLdapServer", "secondaryLdapServer", "openam-auth-ldap-connection-mode"))
			case HOTP:
				c.String("smtpHostname", "")
				c.Int("smtpHostPort", "")
				c.String("smtpSslEnabled", "", node.Default("SSL"))
				c.String("smtpUserPassword", "", node.Secret("smtpHostname", "smtpHostPort", "smtpSslEnabled"))
			case PersistentCookie:
				c.String("hmacKey", "", node.Secret())
			case DataStore, Application, AuthenticatorOATH:
			}
			return node.Func(nil), nil
		}})
	}
	return node.NewRegistry(types...)
}
