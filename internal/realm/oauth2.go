package realm

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"
)

// Provider holds a realm's OpenID provider settings (AM's "oauth-oidc" service), which control
// how tokens are issued. A realm without them does not serve OAuth 2.0.
type Provider struct {
	// The lifetimes of authorization codes and of each kind of token.
	CodeLifetime, AccessTokenLifetime, RefreshTokenLifetime, IDTokenLifetime time.Duration
	// IssueRefreshTokens enables refresh tokens. RotateRefreshTokens enables refresh token
	// rotation, which makes each refresh token single-use.
	IssueRefreshTokens, RotateRefreshTokens bool
	// RefreshTokenMaxLifetime is how long after its authorization a grant can be refreshed, or zero
	// for no limit. It does not apply to offline grants.
	RefreshTokenMaxLifetime time.Duration
	// OfflineAccess makes new grants with the scope offline_access outlive a logout.
	OfflineAccess bool
	// RequirePAR records SettingRequirePAR. Sojourn has no pushed authorization requests, so it
	// refuses all clients that use the authorization endpoint.
	RequirePAR bool
	// RefreshGracePeriod is how long a used refresh token can be sent again and still returns the
	// same new refresh token, so that a client can retry after a lost response.
	RefreshGracePeriod time.Duration
	// Scopes holds the scopes that the OpenID discovery document advertises. It maps each scope
	// name to its descriptions for users, keyed by locale. The description under "" is used if no
	// locale matches.
	Scopes map[string]map[string]string
	// DefaultScopes applies if a request specifies no scope and its client has no default scopes.
	DefaultScopes []string
	// Claims lists the supported claims for the discovery document.
	Claims []string
	// StableSubject uses the account's permanent ID as the subject (sub claim) of tokens, instead
	// of the username.
	StableSubject bool
	// IncludeSubname adds the user name to tokens as the subname claim.
	IncludeSubname bool
	// ClaimsInIDToken adds the claims of the granted scopes to ID tokens. Otherwise only the
	// userinfo endpoint returns them.
	ClaimsInIDToken bool
	// PKCE specifies which clients must send a code challenge. Public clients always must.
	PKCE PKCEPolicy
	// ACRJourneys maps each value of acr_values to the journey that it selects. DefaultACR applies
	// to requests without acr_values.
	ACRJourneys map[string]string
	DefaultACR  []string
	// PasswordGrantJourney runs for a password grant unless the client or the request selects another journey. Empty
	// selects the realm's default.
	PasswordGrantJourney string
	// AllowSkipConsent lets users skip the OAuth consent page for those clients of the realm that
	// are configured with implied consent (Client.ImpliedConsent).
	AllowSkipConsent bool
	// ClaimsScript is the ID of the script that produces a user's claims, or empty.
	ClaimsScript string
	// AccessTokens selects the format of access tokens.
	AccessTokens AccessTokenSettings
	// DeviceFlow configures the device authorization grant.
	DeviceFlow DeviceFlowSettings
	// DynamicClients holds the rules for the clients that no administrator has added.
	DynamicClients DynamicClientPolicy
}

// SettingRequirePAR is the path of the OpenID provider setting that requires pushed authorization
// requests (RFC 9126).
const SettingRequirePAR = "advancedOAuth2Config.requirePushedAuthorizationRequests"

// DefaultClaimsScriptID is the ID of the OIDC claims script in a new AM installation. If a realm
// has no script with this ID, Sojourn returns the claims that AM's script would.
const DefaultClaimsScriptID = "36863ffb-40ec-48b9-94b1-9a99f71cc3b5"

// DefaultProvider returns the default OpenID provider settings. They are AM's defaults, plus a
// grace period in which a used refresh token can be retried. Without it, a client would lose its
// grant if a member failed before responding to a refresh.
func DefaultProvider() Provider {
	return Provider{
		CodeLifetime: 2 * time.Minute, AccessTokenLifetime: time.Hour, RefreshTokenLifetime: 7 * 24 * time.Hour, IDTokenLifetime: time.Hour,
		IssueRefreshTokens: true, RotateRefreshTokens: true, RefreshGracePeriod: 10 * time.Second,
		DynamicClients: defaultDynamicClientPolicy(),
		IncludeSubname: true, ClaimsScript: DefaultClaimsScriptID,
		AccessTokens: AccessTokenSettings{Algorithm: "RS256"},
		DeviceFlow:   defaultDeviceFlow(),
	}
}

// PKCEPolicy specifies which OAuth clients must send a PKCE code challenge.
type PKCEPolicy byte

// PKCE policies. Public clients must use PKCE under both.
const (
	PKCEPublicClients PKCEPolicy = iota
	PKCEAllClients
)

// Client is an OAuth client that is registered in a realm (in AM, an agent of type OAuth2Client).
type Client struct {
	ID string
	// StableID is a UUID that distinguishes this OAuth client from any deleted client that had the
	// same client ID. The creation time in the next field, Created, serves the same purpose, and is
	// zero for a client that release 0.3.0 stored.
	StableID string
	Created  time.Time
	Name     map[string]string // display name by locale; "" is the fallback
	// Description is the client's description for users, by locale.
	Description map[string]string
	// Logo is an image data URL, the path of an image on this site, or empty.
	Logo string
	// HomeURL is the application's start page, by locale. It is not validated: see LaunchURL.
	HomeURL map[string]string
	// AllowedGroups limits which users may use the client.
	AllowedGroups AllowedGroups
	// ClaimGroups, unless empty, lists the only groups that the client's groups claim may contain.
	ClaimGroups AllowedGroups
	// ClaimMappings lists the claims that the client gets in addition to those of its scopes.
	ClaimMappings []ClaimMapping
	// Dynamic marks a client that no administrator has added (see DynamicClientPolicy). Its name is
	// unverified, it must use PKCE, and users must consent to each of its authorization requests.
	Dynamic bool
	// ForwardAuth marks an entry of ForwardAuthApps.AsClients.
	ForwardAuth bool
	// Disabled makes the server treat the client as if it did not exist.
	Disabled bool
	// Unenforceable holds the paths of the client's settings that demand a protection that Sojourn
	// lacks, such as certificate-bound tokens. If there are any, the client's requests are refused.
	Unenforceable []string
	// Public marks a client that cannot keep a secret, such as a single-page or native app.
	Public bool
	// AuthMethod is the client's registered token_endpoint_auth_method. See RequiresAssertion.
	AuthMethod string
	// Secret is the hash of the client secret, or empty. After a secret rotation, OldSecret is also
	// accepted until OldSecretExpiry.
	Secret, OldSecret SecretHash
	OldSecretExpiry   time.Time
	// RedirectURIs lists the allowed redirect URIs, which must match exactly. With AnyLoopbackPort,
	// the port of a loopback URI is ignored (RFC 8252).
	RedirectURIs    []string
	AnyLoopbackPort bool
	// PostLogoutRedirectURIs lists where users may be redirected after a logout.
	PostLogoutRedirectURIs []string
	// BackchannelLogout specifies how the client is notified when a session ends.
	BackchannelLogout BackchannelLogout
	// Origins lists the origins whose pages may request tokens for this client (CORS).
	Origins []string
	// Scopes lists the scopes that the client may request. DefaultScopes applies if it requests
	// none.
	Scopes, DefaultScopes []string
	// Audiences lists the values of the resource parameter (RFC 8707) that the client may send.
	Audiences []string
	// AccessTokenFormat overrides the format that the OpenID provider settings select.
	AccessTokenFormat AccessTokenFormat
	// GrantTypes lists the grant_type values that the client may use.
	GrantTypes []string
	// PasswordGrant is the configured switch. AllowsPasswordGrant reports whether it is in effect.
	PasswordGrant bool
	// ImpliedConsent skips the consent page for this client, if the OpenID provider settings have
	// AllowSkipConsent.
	ImpliedConsent bool
	// Journey is the journey that the client's users log in with. Empty selects the realm's
	// default.
	Journey string
	// RequireMFA requires multi-factor authentication of all users of this client.
	RequireMFA bool
	// Role is the configured administrative role. ServiceRole returns the one in effect.
	Role Role
	// DefaultACR holds the acr_values to assume if an authorization request of this client has
	// none. The next field, MaxAge, is likewise the default for max_age, where zero means no limit.
	DefaultACR []string
	MaxAge     time.Duration
	// These durations override the realm's OpenID provider settings for this client, unless they
	// are zero.
	CodeLifetime, AccessTokenLifetime, RefreshTokenLifetime, IDTokenLifetime, RefreshGracePeriod time.Duration
	// Properties holds custom "name=value" entries that an administrator attaches to the client.
	// Scripts that compute a user's claims can read them.
	Properties []string
	// IDTokenAlg is the JWS algorithm that signs the client's ID tokens.
	IDTokenAlg string
	// KeySet holds the OAuth client's public keys inline, as a JWK set or a PEM certificate. The
	// next field, JWKSURL, is the URL of a JWK set that the client publishes itself.
	KeySet  string
	JWKSURL string
	// Overrides holds OpenID provider settings that apply to this client instead of the realm's. If
	// it is nil, the realm's settings apply.
	Overrides *ProviderOverrides
}

// ProviderOverrides holds the OpenID provider settings, other than token lifetimes, that a
// client can override.
type ProviderOverrides struct {
	IssueRefreshTokens, RotateRefreshTokens, AllowSkipConsent bool
	// JWTAccessTokens replaces AccessTokenSettings.JWT. AccessTokenScript replaces
	// AccessTokenSettings.Script, unless it is empty.
	JWTAccessTokens   bool
	AccessTokenScript string
	// ClaimsScript is the ID of the script that produces a user's claims for this client. Empty
	// selects the script in the realm's OpenID provider settings.
	ClaimsScript string
}

// DefaultClient returns an OAuth client with the given ID and AM's default settings.
func DefaultClient(id string) Client {
	return Client{ID: id, GrantTypes: []string{"authorization_code"}, IDTokenAlg: "RS256", AuthMethod: "client_secret_basic"}
}

// RequiresAssertion reports whether the client must authenticate with a signed JWT, even if it has a
// secret.
func (c *Client) RequiresAssertion() bool { return strings.EqualFold(c.AuthMethod, "private_key_jwt") }

// ErrNoClient means that the realm definitely has no such OAuth client, as opposed to a failed
// lookup.
var ErrNoClient = errors.New("no such client")

// ErrInactiveClient is the ErrNoClient of an OAuth client that an administrator has deactivated.
var ErrInactiveClient = fmt.Errorf("%w: it is inactive", ErrNoClient)

// ScopeIntrospectAll is PingAM's scope that lets a client introspect tokens issued to other clients.
const ScopeIntrospectAll = "am-introspect-all-tokens"

// MaxGrantLifetime caps the lifetime of a refresh token, regardless of the settings.
const MaxGrantLifetime = 366 * 24 * time.Hour

// ForClient returns the OpenID provider settings that apply to the OAuth client c: a copy of p with
// the client's own token lifetimes and other overrides.
func (p Provider) ForClient(c *Client) Provider {
	for _, l := range []struct {
		override time.Duration
		dst      *time.Duration
	}{{c.CodeLifetime, &p.CodeLifetime}, {c.AccessTokenLifetime, &p.AccessTokenLifetime}, {c.RefreshTokenLifetime, &p.RefreshTokenLifetime}, {c.IDTokenLifetime, &p.IDTokenLifetime}, {c.RefreshGracePeriod, &p.RefreshGracePeriod}} {
		if l.override > 0 {
			*l.dst = l.override
		}
	}
	if o := c.Overrides; o != nil {
		p.IssueRefreshTokens, p.RotateRefreshTokens, p.AllowSkipConsent = o.IssueRefreshTokens, o.RotateRefreshTokens, o.AllowSkipConsent
		p.ClaimsScript = cmp.Or(o.ClaimsScript, p.ClaimsScript)
	}
	p.AccessTokens = p.AccessTokens.forClient(c)
	return p
}

// AllowsRedirectURI reports whether uri exactly matches one of the client's registered redirect
// URIs. With AnyLoopbackPort, the port of a loopback URI may differ. For a public client,
// http://localhost without a port matches any port.
func (c *Client) AllowsRedirectURI(uri string) bool {
	if slices.Contains(c.RedirectURIs, uri) {
		return uri != ""
	}
	if portless, ok := stripLocalhostPort(uri); ok {
		return c.Public && slices.Contains(c.RedirectURIs, portless)
	}
	if !c.AnyLoopbackPort {
		return false
	}
	requested, ok := stripLoopbackPort(uri)
	return ok && slices.ContainsFunc(c.RedirectURIs, func(registered string) bool {
		stripped, ok := stripLoopbackPort(registered)
		return ok && stripped == requested
	})
}

// stripLocalhostPort returns uri without its port. It returns false unless uri is an http URI whose
// host is localhost.
func stripLocalhostPort(uri string) (string, bool) {
	u, err := url.Parse(uri)
	if err != nil || u.Scheme != "http" || u.User != nil || u.Hostname() != "localhost" || u.String() != uri {
		return "", false
	}
	u.Host = u.Hostname()
	return u.String(), true
}

// stripLoopbackPort returns uri without its port. It returns false unless uri is an http URI whose
// host is a loopback IP address.
func stripLoopbackPort(uri string) (string, bool) {
	u, err := url.Parse(uri)
	if err != nil || u.Scheme != "http" || u.User != nil {
		return "", false
	}
	host, err := netip.ParseAddr(u.Hostname())
	if err != nil || !host.IsLoopback() || u.String() != uri {
		return "", false
	}
	u.Host = host.String()
	return u.String(), true
}

const maxClientIDBytes = 255

// CheckClientID returns an error if id is not a valid OAuth client ID.
func CheckClientID(id string) error {
	if id == "" || len(id) > maxClientIDBytes || !utf8.ValidString(id) || strings.ContainsFunc(id, unicode.IsControl) {
		return fmt.Errorf("a client ID must have 1 to %d bytes and no control characters", maxClientIDBytes)
	}
	return nil
}

// CheckRedirectURI returns an error if uri cannot be registered as an OAuth redirect URI.
func CheckRedirectURI(uri string) error {
	if strings.Contains(uri, "#") {
		return fmt.Errorf("%.200q has a fragment (#), which a redirect URI must not have", uri)
	}
	return CheckPostLogoutRedirectURI(uri)
}

// CheckPostLogoutRedirectURI returns an error unless uri is empty or an absolute URI with a safe
// scheme. Unlike CheckRedirectURI, it allows a fragment.
func CheckPostLogoutRedirectURI(uri string) error {
	if uri == "" {
		return nil // lists exported from AM contain empty entries
	}
	if err := CheckURL(uri); err != nil {
		return err
	}
	u, err := url.Parse(uri)
	switch {
	case err != nil || strings.ContainsAny(uri, " <>\"\\^`{|}"):
		return fmt.Errorf("%.200q is not a URL", uri)
	case u.Scheme == "", u.Opaque != "" && strings.Trim(u.Opaque[:1], "0123456789") == "": // also catches example.com:8080, which parses as a scheme and an opaque part
		return fmt.Errorf("%.200q is not an absolute URI: start it with https:// or the application's custom scheme", uri)
	case slices.Contains([]string{"javascript", "data", "vbscript", "file", "blob", "about"}, u.Scheme):
		return fmt.Errorf("%.200q uses a scheme that is not allowed in a redirect URI", uri)
	case (u.Scheme == "https" || u.Scheme == "http") && u.Hostname() == "":
		return fmt.Errorf("%.200q has no host", uri)
	}
	return nil
}
