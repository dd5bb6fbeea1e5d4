package realm

import (
	"encoding/json"
	"fmt"
	"strings"
	"time"
)

// DynamicClientPolicy holds a realm's rules for dynamic clients: the OAuth clients that register
// themselves (RFC 7591), or whose client ID is the URL of a metadata document.
type DynamicClientPolicy struct {
	// OpenRegistration lets anybody register a client. Otherwise registration requires an access
	// token with RegistrationScope.
	OpenRegistration  bool
	RegistrationScope string
	// RequireSoftwareStatement refuses all registrations, because Sojourn cannot verify software
	// statements.
	RequireSoftwareStatement bool
	// MetadataDocuments enables client ID metadata documents. If MetadataHosts is not empty, the
	// documents must be on one of those hosts.
	MetadataDocuments bool
	MetadataHosts     []string
	// These fields apply to every dynamic client, and have the same meaning as in Client.
	Scopes, Audiences []string
	AllowedGroups     AllowedGroups
	Journey           string
	RequireMFA        bool
	AccessTokenFormat AccessTokenFormat
	// MaxClients limits the number of registered clients.
	MaxClients int
	// IdleLifetime is how long a registered client is retained after it last got tokens.
	IdleLifetime time.Duration
}

// defaultDynamicClientPolicy returns a policy that admits no anonymous clients.
func defaultDynamicClientPolicy() DynamicClientPolicy {
	return DynamicClientPolicy{
		RegistrationScope: "dynamic_client_registration", Scopes: []string{"openid", "profile", "email", "offline_access"},
		AccessTokenFormat: AccessTokenJWT, MaxClients: 1000, IdleLifetime: 90 * 24 * time.Hour,
	}
}

// AdmitsAnonymous reports whether an application can become a client without an administrator.
func (p *DynamicClientPolicy) AdmitsAnonymous() bool {
	return p.OpenRegistration || p.MetadataDocuments
}

// RegistrationIDPrefix starts the client ID of every Registration.
const RegistrationIDPrefix = "dcr-"

// IsRegistrationID reports whether id has the form of a Registration's client ID.
func IsRegistrationID(id string) bool { return strings.HasPrefix(id, RegistrationIDPrefix) }

// Registration is the stored record of an OAuth client that registered itself. It holds no
// permissions, because those come from the realm's current DynamicClientPolicy.
type Registration struct {
	ID  string `json:"-"`
	Rev string `json:"-"`

	Name          string     `json:"name"`
	RedirectURIs  []string   `json:"redirectUris"`
	GrantTypes    []string   `json:"grantTypes"`
	DefaultScopes []string   `json:"defaultScopes,omitempty"`
	Secret        SecretHash `json:"secretHash,omitempty"` // empty for a public client
	// Source is the IP address or IPv6 network that registered the client.
	Source string `json:"source"`
	// FirstUser is the first user for whom the client got tokens, and is empty until then.
	FirstUser string    `json:"firstUser,omitempty"`
	Created   time.Time `json:"created"`
	Expires   time.Time `json:"expires"`
}

// DecodeRegistration decodes a document of KindRegistration. The result has the document's ID and
// revision even if there is an error.
func DecodeRegistration(d Document) (Registration, error) {
	var reg Registration
	if err := json.Unmarshal(d.Body, &reg); err != nil {
		return Registration{ID: d.ID, Rev: d.Rev}, fmt.Errorf("decode the registration of client %s: %w", d.ID, err)
	}
	reg.ID, reg.Rev = d.ID, d.Rev
	return reg, nil
}

// HasExpired reports whether the client counts as deleted at now.
func (r Registration) HasExpired(now time.Time) bool { return !now.Before(r.Expires) }
