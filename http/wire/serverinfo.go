package wire

import "encoding/json"

// ServerInfo is the response of the serverinfo/* endpoint. Clients call it first, to learn
// CookieName.
type ServerInfo struct {
	ID                      string         `json:"_id"`
	Rev                     string         `json:"_rev,omitempty"`
	Domains                 []string       `json:"domains"`
	ProtectedUserAttributes []string       `json:"protectedUserAttributes"`
	CookieName              string         `json:"cookieName"`
	SecureCookie            bool           `json:"secureCookie"`
	ForgotPassword          string         `json:"forgotPassword"`
	ForgotUsername          string         `json:"forgotUsername"`
	KBAEnabled              string         `json:"kbaEnabled"`
	SelfRegistration        string         `json:"selfRegistration"`
	Lang                    string         `json:"lang"`
	RegistrationDestination string         `json:"successfulUserRegistrationDestination"`
	SocialImplementations   []string       `json:"socialImplementations"`
	ReferralsEnabled        string         `json:"referralsEnabled"`
	ZeroPageLogin           ZeroPagePolicy `json:"zeroPageLogin"`
	Realm                   string         `json:"realm"`
	SessionValidation       bool           `json:"xuiUserSessionValidationEnabled"`
	FileBased               bool           `json:"fileBasedConfiguration"`
	UserIDAttributes        []string       `json:"userIdAttributes"`
}

// ZeroPagePolicy holds a realm's settings for zero-page login, in which the client sends the
// credentials in HTTP headers.
type ZeroPagePolicy struct {
	Enabled               bool     `json:"enabled"`
	RefererWhitelist      []string `json:"refererWhitelist"`
	AllowedWithoutReferer bool     `json:"allowedWithoutReferer"`
}

// ServerVersion is the response of the serverinfo/version endpoint. Clients parse the first x.y.z
// number that they find in Version.
type ServerVersion struct {
	ID          string `json:"_id"`
	Rev         string `json:"_rev,omitempty"`
	Version     string `json:"version"`
	FullVersion string `json:"fullVersion"`
	Revision    string `json:"revision"`
	Date        string `json:"date"`
}

// CookieDomains is the response of the serverinfo/cookieDomains endpoint.
type CookieDomains struct {
	ID      string   `json:"_id"`
	Rev     string   `json:"_rev,omitempty"`
	Domains []string `json:"domains"`
}

// SessionUser is the response of users?_action=idFromSession.
type SessionUser struct {
	ID           string `json:"id"`
	Realm        string `json:"realm"`
	DN           string `json:"dn"`
	SuccessURL   string `json:"successURL"`
	FullLoginURL string `json:"fullLoginURL"`
}

// SettingInForce is the effective value of one realm setting. Document and the dotted path in
// Setting identify it. Origin is the configuration layer that supplies the value: "default",
// "process", "global" or "realm".
type SettingInForce struct {
	ID       string          `json:"_id"`
	Document string          `json:"document"`
	Setting  string          `json:"setting"`
	Value    json.RawMessage `json:"value"`
	Origin   string          `json:"origin"`
	// Inherited is what would apply if the setting were reset. It is nil unless the setting is set in the
	// listed realm, or globally in the list of global settings.
	Inherited *InheritedSetting `json:"inherited,omitempty"`
}

// InheritedSetting is the value that a setting overrides. Origin is as in SettingInForce.
type InheritedSetting struct {
	Value  json.RawMessage `json:"value"`
	Origin string          `json:"origin"`
}

// RealmContents describes what the deletion of a realm would delete.
type RealmContents struct {
	// Users is the number of users in the embedded store. If MoreUsers is true, counting has stopped there.
	Users     int  `json:"users"`
	MoreUsers bool `json:"moreUsers"`
	// Documents has the number of configuration objects by kind, such as "client" or "tree".
	Documents map[string]int `json:"documents"`
	// Subrealms must be deleted first.
	Subrealms []string `json:"subrealms"`
}

// ConfigSource reports whether a realm's configuration is loaded from files (the setting realmsDir).
// ReadOnly lists the kinds of configuration that the files manage, such as "settings" or "client".
type ConfigSource struct {
	FromFiles bool     `json:"fromFiles"`
	ReadOnly  []string `json:"readOnly"`
	// Errors counts the errors in the files of the member that served the request.
	Errors int `json:"errors,omitempty"`
}
