package session

import (
	"encoding/hex"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"sojourn/internal/realm"
)

// Names of the session properties that the server sets. Not every session has all of them.
const (
	PropertyContextID = "AMCtxId"             // the session's audit ID, as in PingAM
	PropertyNodeType  = "NodeType"            // node types that the journey's nodes added, as "Name|Name|"
	PropertyModules   = "AuthType"            // the authentication modules that have passed, as "Name|Name"
	PropertyReference = "XUSRef"              // audit ID that stays the same across session upgrades
	PropertyHost      = "Host"                // the IP address from which the user logged in
	PropertyDevice    = "am.protected.device" // the user's browser and OS; see DescribeDevice
	PropertyAgent     = "am.protected.agent"  // agent type of a non-human account; unset for human users
	// PropertyAgentGeneration holds the realm.Agent.Generation at the login of an agent's profile.
	PropertyAgentGeneration = "am.protected.agentGeneration"
	// PropertyWebhooks lists the logout webhooks to call when the session ends, in the format
	// "Name|Name|". See AddWebhook.
	PropertyWebhooks = "am.protected.webhooks"
	// PropertyAuthTime is the time at which the user last presented a credential, in RFC 3339
	// format. It is needed if that time differs from the session's creation time, as after a login
	// that required no credential. See Session.AuthTime.
	PropertyAuthTime = "am.protected.proved"
	// PropertyMethods is the session property that lists the authentication methods that the user
	// has used, such as a password or a security key, and when each was last used.
	// account.ParseMethods decodes it.
	PropertyMethods = "am.protected.methods"
	// PropertyAccount is the session property that holds the stable ID of the user's account at
	// login. It detects that the account has since been replaced by another user with the same name.
	PropertyAccount = "am.protected.account"
	// PropertyPasswordChange holds the last password change in the LDAP directory that the login
	// knew of, in Unix microseconds. It detects that the password has been changed there since.
	PropertyPasswordChange = "am.protected.passwordChange"
	// PropertyRevocationSeen is never stored, because only the result of a login with noSession=true has it. See
	// Session.RevocationSeen.
	PropertyRevocationSeen = "am.protected.revocationSeen"
	// PropertyOIDCSessionID links the session to the OAuth grants that it authorized. It is set
	// when the first grant is issued. See Session.OIDCSessionID.
	PropertyOIDCSessionID = "OidcSid"
)

// PropertyForwardPrefix is the prefix of the session properties that hold the user attributes which
// forward auth sends to a reverse proxy. The name of the HTTP header follows the prefix.
const PropertyForwardPrefix = "am.protected.forward."

// PropertyLogoutPrefix is the prefix of the session properties that become fields of the response to
// a logout. The name of the field follows the prefix.
const PropertyLogoutPrefix = "am.protected.logout."

// derivedPropertyNames returns the names of the session properties that are computed from the
// fields of a Session instead of being stored.
func derivedPropertyNames() []string {
	return []string{
		"AuthLevel", "authInstant", "CharSet", "clientType", "Organization", "Principal", "Principals",
		"Service", "sun.am.UniversalIdentifier", "UserId", "UserProfile", "UserToken",
	}
}

// IsProtectedProperty reports whether only the server may set the named session property. As in
// PingAM, clients and journey nodes cannot set protected properties.
func IsProtectedProperty(name string) bool {
	switch name {
	case PropertyContextID, PropertyNodeType, PropertyWebhooks, PropertyDevice, PropertyHost, PropertyAuthTime, PropertyMethods, PropertyAccount, PropertyPasswordChange, PropertyAgent, PropertyAgentGeneration, PropertyOIDCSessionID, "amlbcookie", PropertyModules, "FullLoginURL", "HostName", "IndexType",
		"Locale", "loginURL", "successURL", PropertyReference, PropertyCutoff, PropertyRevocationSeen:
		return true
	}
	return slices.Contains(derivedPropertyNames(), name)
}

// IsWritableProperty reports whether the holder of a session can set the named property through the
// REST API, in a realm with the given settings.
func IsWritableProperty(name string, settings *realm.Settings) bool {
	return slices.Contains(settings.SessionProperties, name) && !IsProtectedProperty(name)
}

// IsOfAgentProfile reports whether the session belongs to an agent's profile, and thus to no user.
func (s Session) IsOfAgentProfile() bool { return s.Properties[PropertyAgentGeneration] != "" }

// IsAgentOf reports whether the session may evaluate policies and inspect presented sessions in a realm. A user account that is
// marked as an agent may also do so in its subrealms.
func (s Session) IsAgentOf(r realm.Name) bool {
	if s.IsOfAgentProfile() {
		return r == s.Principal.Realm
	}
	return s.Properties[PropertyAgent] != "" && r.IsWithin(s.Principal.Realm)
}

// AuthTime returns the time at which the user last presented a credential, such as a password,
// passkey or one-time code. A login that requires no credential, because it relies on an existing
// session or a persistent cookie, does not advance this time.
func (s Session) AuthTime() time.Time {
	if at, err := time.Parse(time.RFC3339, s.Properties[PropertyAuthTime]); err == nil {
		return at
	}
	return s.Created
}

// RevocationSeen returns the time of the account's last revocation, as a login with noSession=true has read it. mayLogIn is
// false if the journey would not have created a session anyway.
func (s Session) RevocationSeen() (at time.Time, mayLogIn bool) {
	at, err := time.Parse(time.RFC3339Nano, s.Properties[PropertyRevocationSeen])
	return at, err == nil
}

// OIDCSessionID returns the ID that links OAuth grants to this session: the session's own ID, or
// the ID inherited from a session that it replaced. mayHaveGrants is false for a server-side
// session that has authorized no grant. It is always true for a client-side session, because the
// server does not track that.
func (s Session) OIDCSessionID() (id ID, mayHaveGrants bool) {
	raw, err := hex.DecodeString(s.Properties[PropertyOIDCSessionID])
	if err == nil && len(raw) == len(id) {
		return ID(raw), true
	}
	return s.ID, s.ClientSide
}

// AddWebhook appends name to list, which is a PropertyWebhooks value such as "A|B|". It returns
// list unchanged if name is empty, is already listed or contains the separator "|".
func AddWebhook(list, name string) string {
	if name == "" || strings.Contains(name, "|") || slices.Contains(strings.Split(list, "|"), name) {
		return list
	}
	return list + name + "|"
}

// Webhooks returns the names of the webhooks to call when the session ends.
func (s Session) Webhooks() []string {
	return strings.FieldsFunc(s.Properties[PropertyWebhooks], func(c rune) bool { return c == '|' })
}

// Property returns the value of a session property, or "" if it is not set. Standard PingAM
// properties that are not stored, such as AuthLevel, are computed from the session's fields.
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

// AllProperties returns a new map with the session's stored properties and the standard PingAM
// properties that are computed from its fields.
func (s Session) AllProperties() map[string]string {
	all := make(map[string]string, len(s.Properties)+16)
	for _, name := range derivedPropertyNames() {
		if value := s.Property(name); value != "" {
			all[name] = value
		}
	}
	maps.Copy(all, s.Properties)
	return all
}
