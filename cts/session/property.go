package session

import (
	"encoding/hex"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Properties that are stored in every session, or in some, by the server.
const (
	PropertyContextID = "AMCtxId"             // AM's audit id of the session
	PropertyNodeType  = "NodeType"            // what nodes of the journey added, "Name|Name|"
	PropertyReference = "XUSRef"              // the audit id that a session keeps through upgrades
	PropertyHost      = "Host"                // the address that the user logged in from
	PropertyDevice    = "am.protected.device" // and with what, see DeviceOf
	PropertyAgent     = "am.protected.agent"  // what kind of agent the user is; people are none
	// PropertyWebhooks names the logout webhooks that are to hear of the end of
	// the session, "Name|Name|": see AddWebhook.
	PropertyWebhooks = "am.protected.webhooks"
	// PropertyProved is when the user last showed who they are, in RFC 3339, in a session
	// whose journey has not asked for that: see Proved.
	PropertyProved = "am.protected.proved"
	// PropertyMethods records how the user authenticated, and when: see account.Methods.
	PropertyMethods = "am.protected.methods"
	// PropertyAccount is the stable ID of an LDAP user's entry at the time of the login.
	PropertyAccount = "am.protected.account"
	// PropertyRoot is there once applications were given tokens in a session, see Root.
	PropertyRoot = "OidcSid"
)

// PropertyForward begins the names of properties that hold what a proxy is told of the user
// beside the name: the header's name follows.
const PropertyForward = "am.protected.forward."

// derived are the properties that follow from the session itself and are not
// stored beside it.
func derived() []string {
	return []string{
		"AuthLevel", "authInstant", "CharSet", "clientType", "Organization", "Principal", "Principals",
		"Service", "sun.am.UniversalIdentifier", "UserId", "UserProfile", "UserToken",
	}
}

// Protected reports whether neither a client nor a node may set the property:
// the server alone does (am-contract section 5.5).
func Protected(name string) bool {
	switch name {
	case PropertyContextID, PropertyNodeType, PropertyWebhooks, PropertyDevice, PropertyHost, PropertyProved, PropertyMethods, PropertyAccount, PropertyAgent, PropertyRoot, "amlbcookie", "AuthType", "FullLoginURL", "HostName", "IndexType",
		"Locale", "loginURL", "successURL", PropertyReference:
		return true
	}
	return slices.Contains(derived(), name)
}

// Proved is when the user last showed who they are, as by a password, a passkey or a code. A
// journey that asks a signed-in user for none of these leaves that as it was, and who was let
// in by a persistent cookie has shown nothing.
func (s Session) Proved() time.Time {
	if at, err := time.Parse(time.RFC3339, s.Properties[PropertyProved]); err == nil {
		return at
	}
	return s.Created
}

// Root is the id by which applications know the session in which they were given tokens: its
// own, or that of the first whose place it took. Gives is false while none was given any in a
// session that the token store keeps; of others nobody knows.
func (s Session) Root() (id ID, gives bool) {
	raw, err := hex.DecodeString(s.Properties[PropertyRoot])
	if err == nil && len(raw) == len(id) {
		return ID(raw), true
	}
	return s.ID, s.ClientSide
}

// AddWebhook adds a webhook's name to a value of PropertyWebhooks, unless it is
// there. A name with "|" cannot be written and is left out.
func AddWebhook(all, name string) string {
	if name == "" || strings.Contains(name, "|") || slices.Contains(strings.Split(all, "|"), name) {
		return all
	}
	return all + name + "|"
}

// Webhooks are the names of the logout webhooks of a session.
func (s Session) Webhooks() []string {
	return strings.FieldsFunc(s.Properties[PropertyWebhooks], func(c rune) bool { return c == '|' })
}

// Property returns a session property, stored or derived; empty when unset.
func (s Session) Property(name string) string {
	if value, ok := s.Properties[name]; ok {
		return value
	}
	switch name {
	case "AuthLevel":
		return strconv.Itoa(s.AuthLevel)
	case "authInstant":
		return s.Created.UTC().Format(time.RFC3339)
	case "CharSet":
		return "UTF-8"
	case "clientType":
		return "genericHTML"
	case "Organization":
		_, dn, _ := strings.Cut(s.Principal.UniversalID, ",ou=user,")
		return dn
	case "Principal", "sun.am.UniversalIdentifier":
		return s.Principal.UniversalID
	case "Principals", "UserId", "UserToken":
		return s.Principal.Username
	case "Service":
		return strings.Join(s.Trees, "|")
	case "UserProfile":
		return "Required"
	}
	return ""
}

// AllProperties returns every property, the derived ones included.
func (s Session) AllProperties() map[string]string {
	all := make(map[string]string, len(s.Properties)+16)
	for _, name := range derived() {
		if value := s.Property(name); value != "" {
			all[name] = value
		}
	}
	maps.Copy(all, s.Properties)
	return all
}
