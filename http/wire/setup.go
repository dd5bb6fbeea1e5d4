package wire

import (
	"time"

	"sojourn/internal/realm"
)

// Setup reports which steps of setting up a new installation are done.
type Setup struct {
	// PublicURL is the origin of the public URL of the member that served the request, or empty.
	PublicURL string `json:"publicURL"`
	// CookieDomains lists the domains of the session cookie that are in effect.
	CookieDomains []string    `json:"cookieDomains,omitempty"`
	InFile        SetupInFile `json:"inFile,omitzero"`
	// Email is true if that member has an SMTP server to send email with.
	Email bool `json:"email"`
	// AdministratorMFA is true if the MFA policy of the top-level realm covers its administrators.
	AdministratorMFA bool `json:"administratorMFA"`
	// Application is true if any realm has an OAuth client.
	Application bool `json:"application"`
	// LastBackup is when a backup was last downloaded from any member, or nil if there is no record
	// of one.
	LastBackup *time.Time `json:"lastBackup"`
	// Certificate is nil unless the member uses ACME.
	Certificate *Certificate `json:"certificate,omitempty"`
}

// SetupInFile reports what a member's configuration file sets, and so overrides the stored documents.
type SetupInFile struct {
	PublicURL     bool `json:"publicURL,omitempty"`
	CookieDomains bool `json:"cookieDomains,omitempty"`
	// LDAPRealms lists the realms whose LDAP directory the file has.
	LDAPRealms []string `json:"ldapRealms,omitempty"`
}

// PublicURL is the public URL and the cookie domains that are stored in the cluster.
type PublicURL = realm.PublicURL

// ClusterProof is the response of the serverinfo/proof endpoint, by which a cluster recognizes itself at a URL.
type ClusterProof struct {
	Proof string `json:"proof"`
}

// Certificate describes the HTTPS certificate that a cluster gets by ACME.
type Certificate struct {
	// Expires is zero before the first certificate is issued.
	Expires time.Time `json:"expires,omitzero"`
	// Due is true from the time at which a certificate must be ordered until it is issued.
	Due bool `json:"due"`
	// NextAttempt is the time of the renewal, or of the retry after a failure.
	NextAttempt time.Time `json:"nextAttempt,omitzero"`
	// Error describes the last failure since a certificate was issued.
	Error string `json:"error,omitempty"`
}
