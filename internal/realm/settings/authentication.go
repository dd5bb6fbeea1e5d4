package settings

import (
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"sojourn/internal/amjson"
	"sojourn/internal/realm"
)

// authenticationAttributes defines the settings of the "authentication" document, which control
// logins. Their decoded values are stored in b.
func authenticationAttributes(b *builder) []attribute {
	const journeys, lockout = "trees", "accountlockout"
	return append([]attribute{
		durationAttr(journeys, "authenticationSessionsMaxDuration", &b.JourneyMaxDuration, time.Minute, 1).
			withDescription("Login timeout: the maximum duration of a journey from start to end. A journey's own limit or an Update Journey Timeout node overrides it."),
		enumAttr(
			journeys, "authenticationSessionsStateManagement", &b.JourneyStore,
			choice[realm.JourneyStore]{"In-Memory", realm.InMemory}, choice[realm.JourneyStore]{"CTS", realm.CTS}, choice[realm.JourneyStore]{"JWT", realm.JWT},
		).withDescription("Where the state of a login is stored between requests: in the members' memory, in the token store (`CTS`), or in " +
			"the browser (`JWT`). A change applies only to new logins. New installations of AM default to `JWT`."),
		durationAttr(journeys, "suspendedAuthenticationTimeout", &b.SuspendDuration, time.Minute, 1).
			withDescription("How long a suspended journey, such as one that sent an email link, can be resumed. The suspending " +
				"node can override it, and built-in journeys use at least 60. If it exceeds `trees.authenticationSessionsMaxDuration`, a link can outlast that timeout."),
		boolAttr(journeys, "authenticationSessionsWhitelist", &b.AllowlistClaims).
			withDescription("Adds AM's allowlist claims to each step of a journey. Sojourn accepts each step only once even without it, unless the login is stored as a JWT and all members that tracked it have restarted."),
		boolAttr(journeys, "authenticationTreeCookieHttpOnly", &b.HidesTokenID).
			withDescription("Returns an empty `tokenId` when a login request already has a valid session. Applies only if the session cookie is HttpOnly."),

		boolAttr(lockout, "loginFailureLockoutMode", &b.Lockout.Enabled).inForm(formLockout, "Lock accounts after wrong passwords").
			withDescription("Enables account lockout, which locks an account after repeated wrong passwords. A new cluster " +
				"enables it globally, with a lockout duration of 5 minutes and a multiplier of 2."),
		intAttr(lockout, "loginFailureCount", &b.Lockout.Failures, 1).inForm(formLockout, "Wrong passwords before a lockout").
			withDescription("The number of wrong passwords that locks an account."),
		durationAttr(lockout, "loginFailureDuration", &b.Lockout.Window, time.Second, 0).inForm(formLockout, "Count wrong passwords within").
			withDescription("The time window in which wrong passwords count toward account lockout."),
		durationAttr(lockout, "lockoutDuration", &b.Lockout.Duration, time.Minute, 0).inForm(formLockout, "Lockout duration").
			withDescription("How long an account stays locked. With 0, the account is disabled until an administrator " +
				"enables it. Administrators of the top-level realm are locked for at most one hour."),
		intAttr(lockout, "lockoutDurationMultiplier", &b.Lockout.Multiplier, 1).inForm(formLockout, "Multiplier for repeated lockouts").
			withDescription("Multiplies the lockout duration for each repeated lockout, up to one day."),
		intAttr(lockout, "lockoutWarnUserCount", &b.Lockout.WarnAfter, 0).inForm(formLockout, "Wrong passwords before a warning").
			withDescription("The number of wrong passwords after which the user is warned how many attempts remain. 0 disables the warning."),
		ignoredAttr(lockout, "storeInvalidAttemptsInDataStore", true, "Failed attempts are always stored with the user, so that all members share one count."),
	}, append(generalAttributes(b), securityAttributes(b)...)...)
}

// generalAttributes defines the general, core, post-authentication and user profile settings of the
// "authentication" document. Their decoded values are stored in b.
func generalAttributes(b *builder) []attribute {
	const general, core, postAuth, profiles = "general", "core", "postauthprocess", "userprofile"
	return []attribute{
		intAttr(general, "defaultAuthLevel", &b.DefaultAuthLevel, 0).
			withDescription("The authentication level at which a journey starts."),
		boolAttr(general, "statelessSessionsEnabled", &b.ClientSideSessions).
			withDescription("Enables client-side (stateless) sessions, which are stored in a signed and encrypted token " +
				"instead of the token store. Administrators of the top-level realm always get server-side sessions."),
		stringAttr(general, "externalLoginPageUrl", &b.LoginPage, "URL", realm.CheckURL).
			withDescription("The URL of a custom login page. Forward auth and links that resume a journey lead there, " +
				"but OpenID Connect logins do not. If empty, the built-in login pages are used."),
		stringAttr(general, "locale", &b.Locale, "locale, such as `en_US`", checkLocale).
			withDescription("The default language of a journey, used when the request specifies none."),
		ignoredAttr(general, "identityType", []string{"agent", "user"}, "Only users can run a journey."),
		ignoredAttr(general, "twoFactorRequired", false, "Users cannot skip the enrollment in an OATH module. To require MFA, use `mfa.mode` or the nodes of a journey."),
		ignoredAttr(general, "userStatusCallbackPlugins", []string{}, "Sojourn does not run Java classes."),

		journeyNameAttr(core, "orgConfig", &b.DefaultTree).inForm(formJourney, "Default journey").
			withDescription("The default journey, which runs when a login request names no journey."),
		ignoredAttr(core, "adminAuthModule", "Login", "There is no separate administrator login. To restrict how administrators log in, use `administrators.journey`."),

		firstURLAttr(postAuth, "loginSuccessUrl", &b.SuccessURL, b.SuccessURL).inForm(formJourney, "URL after a successful login").
			withDescription("The default redirect URL after a successful login. The `goto` parameter and the success URLs of the journey and the user take precedence."),
		firstURLAttr(postAuth, "loginFailureUrl", &b.FailureURL, "").inForm(formJourney, "URL after a failed login").
			withDescription("The default redirect URL after a failed login. The `gotoOnFail` parameter and the journey's failure URL take precedence."),
		mappingListAttr(postAuth, "userAttributeSessionMapping", &b.SessionMapping).
			withDescription("Copies attributes of the user's profile to properties of each new session, except authenticator secrets and security answers."),
		ignoredAttr(postAuth, "loginPostProcessClass", []string{}, "Sojourn does not run Java classes."),
		ignoredAttr(postAuth, "usernameGeneratorEnabled", true, "This setting applies to AM's self-registration module, which Sojourn does not have."),
		ignoredAttr(postAuth, "usernameGeneratorClass", "com.sun.identity.authentication.spi.DefaultUserIDGenerator", "This setting applies to AM's self-registration module, which Sojourn does not have."),

		profileModeAttr(profiles, "dynamicProfileCreation", &b.ProfileRequired).
			withDescription("With `false`, a login fails if the user has no profile. The other values allow the login. No value creates a profile."),
		ignoredAttr(profiles, "defaultRole", []string{}, "Sojourn does not create profiles dynamically, so there is no default role to assign. Use the `roles` settings or `sojourn users promote`."),
		ignoredAttr(profiles, "aliasAttributeName", []string{"uid"}, "Users are looked up by user name. Nodes such as Identify Existing User can search by other attributes."),
	}
}

// securityAttributes defines the settings in the "security" group of the "authentication" document,
// such as the Clear-Site-Data header on logout. Their decoded values are stored in b.
func securityAttributes(b *builder) []attribute {
	const security = "security"
	return []attribute{
		boolAttr(security, "addClearSiteDataHeader", &b.ClearsSiteData).
			withDescription("Adds a `Clear-Site-Data` header to logout responses, so that the browser deletes its data for this site."),
		ignoredSecretAttr(security, "sharedSecret", "Sojourn signs each `authId` with the cluster's keys. See `sojourn keys`."),
		boolAttr(security, "zeroPageLoginEnabled", &b.ZeroPage.Enabled).
			withDescription("Reported to login pages by the `serverinfo` endpoint. Like AM, Sojourn accepts the " +
				"`X-OpenAM-Username` and `X-OpenAM-Password` headers regardless of this setting."),
		stringListAttr(security, "zeroPageLoginReferrerWhiteList", &b.ZeroPage.Referrers, nil).
			withDescription("The `Referer` values that are allowed for zero page login. The `X-OpenAM-` credential headers of other " +
				"requests are ignored. An empty list allows every referrer. Also reported to login pages."),
		boolAttr(security, "zeroPageLoginAllowedWithoutReferrer", &b.ZeroPage.WithoutReferrer).
			withDescription("Accepts the `X-OpenAM-` credential headers from requests that have no `Referer` header. Also reported to login pages."),
		boolAttr(security, "moduleBasedAuthEnabled", &b.AllowsModuleLogin).
			withDescription("Lets a client run one authentication module with `authIndexType=module`, and so skip the other modules of its chain. " +
				"The MFA policy still applies. The module `Application`, with which agents log in, is always allowed."),
		ignoredAttr(security, "keyAlias", "test", "Sojourn uses the cluster's keys. See `sojourn keys`."),
	}
}

const maxMappings = 64

// mappingListAttr defines a setting that maps user profile attributes to other names, such as
// session properties, as a list of "attribute|property" strings.
func mappingListAttr(group, name string, dst *[]realm.AttributeMapping) attribute {
	decode := func(raw json.RawMessage) (mappings []realm.AttributeMapping, err error) {
		list, err := amjson.Strings(raw)
		if len(list) > maxMappings {
			return nil, fmt.Errorf("at most %d mappings are allowed", maxMappings)
		}
		for _, entry := range list {
			attribute, property, ok := strings.Cut(entry, "|")
			if !ok || attribute == "" || property == "" {
				return nil, fmt.Errorf("%.80q must have the form attribute|property", entry)
			}
			mappings = append(mappings, realm.AttributeMapping{Attribute: attribute, Property: property})
		}
		return mappings, err
	}
	return newAttribute(group, name, "list of `attribute|property`", dst, decode, func(mappings []realm.AttributeMapping) any {
		list := []string{}
		for _, m := range mappings {
			list = append(list, m.Attribute+"|"+m.Property)
		}
		return list
	})
}
