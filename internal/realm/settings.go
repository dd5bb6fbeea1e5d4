package realm

import (
	"slices"
	"time"

	"sojourn/internal/amjson"
)

// Forever is the longest duration that a setting can have. A timeout of this length means no
// timeout, and the API shows it as AM's largest number.
const Forever = amjson.MaxDuration

// Settings holds the values that an operator can set per realm, with AM's meanings and defaults.
// Names in parentheses are the corresponding attributes in the admin API. Package settings converts
// between AM's JSON and this struct.
type Settings struct {
	// Enabled is false if the realm rejects all logins.
	Enabled bool
	// DefaultTree is the journey to run when a login request names none (core.orgConfig).
	DefaultTree string
	// WebhookHTTPHosts lists the hosts that webhooks may call without TLS (the global setting webhooks.httpHosts).
	WebhookHTTPHosts []string

	// JourneyMaxDuration is the time limit for a login from start to end
	// (trees.authenticationSessionsMaxDuration).
	JourneyMaxDuration time.Duration
	// JourneyReplicas is how many members hold a copy of a login in progress, if logins are stored
	// in memory: 1, 3 or 5. Zero selects the default from the server's own configuration. The
	// setting is journeys.replicas in the settings document "sojourn", and does not exist in AM.
	JourneyReplicas int
	// JourneyStore specifies where a login's state is stored between requests
	// (trees.authenticationSessionsStateManagement). A change affects only new logins.
	JourneyStore JourneyStore
	// AllowlistClaims adds a value named whitelist-state to each login step, only for compatibility
	// with AM, which uses it to detect replayed steps (trees.authenticationSessionsWhitelist).
	// Sojourn rejects replayed steps whether or not this is set.
	AllowlistClaims bool
	// SuspendDuration is how long a user has to resume a login that is paused until they open an
	// emailed link. The node that pauses the login can set a different duration
	// (trees.suspendedAuthenticationTimeout).
	SuspendDuration time.Duration
	// ResumeInSameBrowser makes the link that resumes a paused login work only in the browser that
	// started the login (journeys.resumeElsewhere=false in the settings document "sojourn"). In AM,
	// the link works on any device.
	ResumeInSameBrowser bool
	// LoginPage is the URL of a custom login page. The emailed links that resume a paused login
	// point to that page, or to the built-in page if LoginPage is empty
	// (general.externalLoginPageUrl).
	LoginPage string
	// HidesTokenID keeps the token of an HttpOnly session cookie from scripts in the page. If a
	// login request already has a valid session, the response's tokenId field is left empty. The
	// setting has no effect unless the cookie is HttpOnly (trees.authenticationTreeCookieHttpOnly).
	HidesTokenID bool

	// MaxSession and MaxIdle are a session's absolute and idle timeouts. MaxCaching is how long
	// AM's agents may cache a session (dynamic.maxSessionTime, maxIdleTime, maxCachingTime).
	MaxSession, MaxIdle, MaxCaching time.Duration
	// TouchInterval is the minimum interval between writes of a session's last access time
	// (general.latestAccessTimeUpdateFrequency).
	TouchInterval time.Duration
	// ClientSideSessions stores each session in its token instead of on the server, except for
	// administrators' sessions (general.statelessSessionsEnabled). The field ClientSide holds the
	// settings for those tokens, which are per realm here but global in AM.
	ClientSideSessions bool
	ClientSide         ClientSide
	// Quota limits the concurrent sessions of each user. Its Limit is zero if quotas are disabled
	// (quotas.*, dynamic.quotaLimit).
	Quota Quota
	// KeepSessionOnUpgrade keeps the old session valid after step-up authentication creates a new
	// one (openam.auth.destroy_session_after_upgrade=false).
	KeepSessionOnUpgrade bool
	// UpgradeReference gives sessions an audit ID, the property XUSRef, that stays the same when
	// step-up authentication replaces the session (general.crossUpgradeReferenceFlag).
	UpgradeReference bool
	// SessionProperties lists the session properties that API callers may read and write
	// (sessionPropertyWhitelist).
	SessionProperties []string
	// SessionMapping lists the profile attributes that are copied to properties of each new session
	// (postauthprocess.userAttributeSessionMapping).
	SessionMapping []AttributeMapping
	// MaxSessionList is the maximum number of results of a session query, and SessionListTimeout is
	// the query's time limit (search.maxSessionListSize, sessionListRetrievalTimeout).
	MaxSessionList     int
	SessionListTimeout time.Duration
	// NotifiesProperties sends a notification to subscribed clients when a property of a session
	// changes. The field NotifiedProperties, unless it is empty, limits this to the properties that
	// it lists (notifications.*).
	NotifiesProperties bool
	NotifiedProperties []string

	// ClearsSiteData adds a Clear-Site-Data header to logout responses
	// (security.addClearSiteDataHeader).
	ClearsSiteData bool

	// SuccessURL and FailureURL are the default redirect targets after a login
	// (postauthprocess.loginSuccessUrl, loginFailureUrl). If FailureURL is empty, a failed login
	// returns no URL.
	SuccessURL, FailureURL string
	// GotoPatterns is the allowlist of redirect URLs for the goto parameter
	// (validGotoDestinations). If it is empty, only URLs on this site are allowed.
	GotoPatterns []string
	// ForwardAuthApps holds the realm's stored forward auth applications.
	ForwardAuthApps ForwardAuthApps
	Agents          Agents

	// ProfileRequired makes a login fail if the authenticated username has no account in the
	// realm's user store (userprofile.dynamicProfileCreation="false").
	ProfileRequired bool
	// DefaultAuthLevel is the initial authentication level of a login. The level is a number that
	// expresses the strength of the authentication, and that nodes can change
	// (general.defaultAuthLevel).
	DefaultAuthLevel int
	// Locale is the language of a login whose request specifies none (general.locale).
	Locale string
	// ZeroPage controls zero-page login, in which the first request carries the credentials.
	ZeroPage ZeroPage
	// AllowsModuleLogin lets a client run one authentication module without its chain.
	AllowsModuleLogin bool

	Lockout Lockout
	// SignIn holds the switches of the sign-in methods.
	SignIn SignIn
	// MFA is the multi-factor authentication policy.
	MFA MFA
	// LoginJourneys lists the journeys with which a user who is not logged in may obtain a session.
	// An empty list allows all journeys.
	LoginJourneys []string
	// Administrators specifies how users with an administrative role must log in. Roles specifies
	// which user groups grant each role.
	Administrators AdminLoginPolicy
	Roles          RoleGroups
	// Passwords is the policy for new passwords.
	Passwords PasswordPolicy
	// Account is the self-service policy: what users may do with their own account.
	Account AccountPolicy
	// ForwardHeaders lists extra headers that forward auth returns to the reverse proxy, to be
	// passed on to the application. Each entry names a header and the user attribute or session
	// property that supplies its value.
	ForwardHeaders []AttributeMapping
	// Terms holds the terms and conditions that users must accept.
	Terms Terms
	// Questions holds the realm's security questions.
	Questions SecurityQuestions
	// Consents lists the third parties for which a journey can ask users to consent to data
	// sharing. It maps each party's ID to its display names, keyed by locale.
	Consents map[string]map[string]string
	// Theme is the branding of the realm's pages.
	Theme Theme

	// Provider holds the realm's OpenID provider settings, or is nil if the realm issues no tokens.
	Provider *Provider
	// IdentityProviders lists the external providers through which users can sign in. Each is
	// stored as a separate document.
	IdentityProviders IdentityProviders

	// Deployment holds the settings that all realms share.
	Deployment Deployment
}

// AttributeMapping maps a profile attribute to a session property or a forward auth header.
type AttributeMapping struct{ Attribute, Property string }

// ZeroPage specifies which requests may use zero-page login, that is, send credentials with the
// first request of a login (security.zeroPageLogin*). Requests from non-browser clients have no
// Referer.
type ZeroPage struct {
	// Enabled allows login pages to take a username and password from their URL and submit them
	// without showing a form (zero-page login). The server only reports this flag to the pages, and
	// does not enforce it.
	Enabled bool
	// Referrers restricts which pages may send credentials with the first request of a login
	// (zero-page login). The request's Referer header must be in this list, unless the list is
	// empty.
	Referrers []string
	// WithoutReferrer allows a request without a Referer header, such as one from a non-browser
	// client, to send credentials with the first request of a login (zero-page login).
	WithoutReferrer bool
}

// Allows reports whether a request with the given Referer header may use zero-page login, in which
// the first request carries the credentials and no login page is shown. referrer is empty if the
// header is missing.
func (z ZeroPage) Allows(referrer string) bool {
	if referrer == "" {
		return z.WithoutReferrer
	}
	return len(z.Referrers) == 0 || slices.Contains(z.Referrers, referrer)
}

// JourneyStore specifies where the state of a login is stored between requests.
type JourneyStore byte

// The three login stores, as in AM.
const (
	InMemory JourneyStore = iota // in the memory of the login's replicas
	CTS                          // in the replicated token store
	JWT                          // on the client, inside the authId token
)

// String returns AM's name for the place where a login's state is stored: "CTS" (the token store),
// "JWT" (the client) or "In-Memory".
func (s JourneyStore) String() string {
	switch s {
	case CTS:
		return "CTS"
	case JWT:
		return "JWT"
	case InMemory:
	}
	return "In-Memory"
}

// ClientSide specifies how the tokens of client-side sessions and logins are signed, encrypted and
// revoked (stateless.*).
type ClientSide struct {
	Signing     Signing
	Encryption  Encryption
	Compression bool
	// DenylistEnabled makes logout revoke a client-side session, whose state is all in its token,
	// by adding it to a denylist on the server. Otherwise the token stays valid until it expires,
	// as in AM (openam-session-stateless-enable-session-blacklisting).
	DenylistEnabled bool
}

// Signing is the JOSE name of the algorithm that signs client-side tokens.
type Signing string

// Encryption is AM's name for the JWE key management mode of client-side tokens.
type Encryption string

// The signing algorithms and encryption modes that AM supports.
const (
	SigningNone Signing = "NONE"
	HS256       Signing = "HS256"
	HS384       Signing = "HS384"
	HS512       Signing = "HS512"
	RS256       Signing = "RS256"
	ES256       Signing = "ES256"
	ES384       Signing = "ES384"
	ES512       Signing = "ES512"

	EncryptionNone Encryption = "NONE"
	Direct         Encryption = "DIRECT"
	AESKeyWrap     Encryption = "AES_KEYWRAP"
	RSAEncryption  Encryption = "RSA"
)

// ReplicaCounts returns the allowed numbers of replicas for a login. They are odd, because an even
// number tolerates no more failures than the odd number below it.
func ReplicaCounts() []int { return []int{1, 3, 5} }

// Lockout holds the account lockout settings, which protect against brute-force attacks
// (accountlockout.*).
type Lockout struct {
	// Enabled turns on the counting of failed password attempts (loginFailureLockoutMode).
	Enabled bool
	// Failures is the number of failed attempts within Window that locks the account
	// (loginFailureCount, loginFailureDuration).
	Failures int
	Window   time.Duration
	// Duration is how long the account stays locked. Zero disables the account until an
	// administrator enables it (lockoutDuration).
	Duration time.Duration
	// Multiplier is applied to Duration for each repeated lockout. With 1, the duration stays
	// constant (lockoutDurationMultiplier).
	Multiplier int
	// WarnAfter is the number of failed attempts after which the user is warned how many remain.
	// Zero disables the warning (lockoutWarnUserCount).
	WarnAfter int
}

// AdminLoginPolicy specifies how users must have logged in for their role to apply: with Journey
// (any journey if it is empty), and with at least the authentication level Level.
type AdminLoginPolicy struct {
	Journey string
	Level   int
	// MaxAuthAge is how long after authenticating they may export secrets, grant roles or change
	// credentials. Zero means no limit.
	MaxAuthAge time.Duration
	// ProviderSession makes a role from an identity provider's group count only after a login at that provider.
	ProviderSession bool
}

// DefaultSettings returns the settings of a realm that configures nothing. Most of them are AM's
// defaults.
func DefaultSettings() Settings {
	return Settings{
		Enabled:            true,
		DefaultTree:        "Login",
		JourneyMaxDuration: 5 * time.Minute,
		SuspendDuration:    5 * time.Minute,
		HidesTokenID:       true,
		ClientSide:         ClientSide{Signing: HS256, Encryption: Direct, DenylistEnabled: true},
		MaxSession:         120 * time.Minute,
		MaxIdle:            30 * time.Minute,
		MaxCaching:         3 * time.Minute,
		TouchInterval:      time.Minute,
		SessionProperties:  []string{"AMCtxId"},
		ClearsSiteData:     true,
		MaxSessionList:     120,
		SessionListTimeout: 5 * time.Second,
		SuccessURL:         "/am/console",
		ProfileRequired:    true,
		Locale:             "en_US",
		ZeroPage:           ZeroPage{WithoutReferrer: true},
		Lockout: Lockout{
			Failures:   5,
			Window:     5 * time.Minute,
			Multiplier: 1,
		},
		Passwords:  DefaultPasswordPolicy(),
		Account:    DefaultAccountPolicy(),
		Questions:  DefaultSecurityQuestions(),
		Deployment: DefaultDeployment(),
	}
}

// Quota limits the concurrent sessions of each user. Client-side sessions are not counted.
type Quota struct {
	// Limit is the maximum number of sessions per user, including the one being created. Zero means
	// no limit.
	Limit  int
	Action QuotaAction
}

// QuotaAction specifies what happens when a new session would exceed the user's session quota.
type QuotaAction byte

// AM's four session quota actions. The first is the default.
const (
	DestroyNextExpiring QuotaAction = iota // end the sessions that would expire first
	DestroyOldest                          // end the oldest sessions
	DestroyAllOld                          // end all of the user's other sessions
	DenyAccess                             // refuse to create the new session
)
