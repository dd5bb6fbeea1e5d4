package settings

import (
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"sojourn/internal/amjson"
	"sojourn/internal/realm"
)

// authentication are the attributes of the document "authentication", bound to
// d (am-contract section 5.1).
func authentication(d *draft) []attribute {
	const journeys, lockout = "trees", "accountlockout"
	return append([]attribute{
		count(journeys, "authenticationSessionsMaxDuration", &d.JourneyMaxDuration, time.Minute, 1).
			does("Login timeout: the maximum duration of a journey from start to end. A journey's own limit or an Update Journey Timeout node overrides it."),
		choices(
			journeys, "authenticationSessionsStateManagement", &d.JourneyStore,
			choice[realm.JourneyStore]{"In-Memory", realm.InMemory}, choice[realm.JourneyStore]{"CTS", realm.CTS}, choice[realm.JourneyStore]{"JWT", realm.JWT},
		).does("Where the state of a login is stored between requests: in the members' memory, in the token store (`CTS`), or in " +
			"the browser (`JWT`). A change applies only to new logins. New installations of AM default to `JWT`."),
		count(journeys, "suspendedAuthenticationTimeout", &d.SuspendDuration, time.Minute, 1).
			does("How long a suspended journey, such as one that sent an email link, can be resumed. The suspending " +
				"node can override it. It cannot exceed `trees.authenticationSessionsMaxDuration`."),
		flag(journeys, "authenticationSessionsWhitelist", &d.Allowlists).
			does("Adds AM's allowlist claims to each step of a journey. Sojourn accepts each step only once regardless of this setting."),
		flag(journeys, "authenticationTreeCookieHttpOnly", &d.HidesTokenID).
			does("Returns an empty `tokenId` when a login request already has a valid session. Applies only if the session cookie is HttpOnly."),

		flag(lockout, "loginFailureLockoutMode", &d.Lockout.Enabled).
			does("Enables account lockout, which locks an account after repeated wrong passwords. A new cluster " +
				"enables it globally, with `lockoutDuration` 5 and `lockoutDurationMultiplier` 2."),
		whole(lockout, "loginFailureCount", &d.Lockout.Failures, 1).
			does("The number of wrong passwords that locks an account."),
		count(lockout, "loginFailureDuration", &d.Lockout.Window, time.Second, 0).
			does("The time window in which wrong passwords count toward account lockout."),
		count(lockout, "lockoutDuration", &d.Lockout.Duration, time.Minute, 0).
			does("How long an account stays locked. With 0, the account is disabled until an administrator " +
				"enables it. An administrator's account is locked for at most one hour."),
		whole(lockout, "lockoutDurationMultiplier", &d.Lockout.Multiplier, 1).
			does("Multiplies the lockout duration for each repeated lockout, up to one day."),
		whole(lockout, "lockoutWarnUserCount", &d.Lockout.WarnAfter, 0).
			does("The number of wrong passwords after which the user is warned how many attempts remain. 0 disables the warning."),
		none(lockout, "storeInvalidAttemptsInDataStore", true, "Failed attempts are always stored with the user, so that all members share one count."),
	}, append(general(d), security(d)...)...)
}

func general(d *draft) []attribute {
	const general, core, after, profiles = "general", "core", "postauthprocess", "userprofile"
	return []attribute{
		whole(general, "defaultAuthLevel", &d.DefaultAuthLevel, 0).
			does("The authentication level at which a journey starts."),
		flag(general, "statelessSessionsEnabled", &d.ClientSideSessions).
			does("Enables client-side (stateless) sessions, which are stored in a signed and encrypted token " +
				"instead of the token store. Administrators of the top-level realm always get server-side sessions."),
		text(general, "externalLoginPageUrl", &d.LoginPage, "URL", realm.CheckURL).
			does("The URL of a custom login page. Forward auth and links that resume a journey lead there, " +
				"but OpenID Connect logins do not. If empty, the built-in login pages are used."),
		text(general, "locale", &d.Locale, "locale, such as `en_US`", checkLocale).
			does("The default language of a journey, used when the request specifies none."),
		none(general, "identityType", []string{"agent", "user"}, "Only users can run a journey."),
		none(general, "twoFactorRequired", false, "This setting applies to AM's authentication modules. To require MFA, use `mfa.mode` or the nodes of a journey."),
		none(general, "userStatusCallbackPlugins", []string{}, "Sojourn does not run Java classes."),

		treeName(core, "orgConfig", &d.DefaultTree).
			does("The default journey, which runs when a login request names no journey."),
		none(core, "adminAuthModule", "Login", "There is no separate administrator login. To restrict how administrators log in, use `administrators.journey`."),

		oneURL(after, "loginSuccessUrl", &d.SuccessURL, d.SuccessURL).
			does("The default redirect URL after a successful login. The `goto` parameter and the success URLs of the journey and the user take precedence."),
		oneURL(after, "loginFailureUrl", &d.FailureURL, "").
			does("The default redirect URL after a failed login. The `gotoOnFail` parameter and the journey's failure URL take precedence."),
		mappings(after, "userAttributeSessionMapping", &d.SessionMapping).
			does("Copies attributes of the user's profile to properties of each new session."),
		none(after, "loginPostProcessClass", []string{}, "Sojourn does not run Java classes."),
		none(after, "usernameGeneratorEnabled", true, "This setting applies to AM's self-registration module, which Sojourn does not have."),
		none(after, "usernameGeneratorClass", "com.sun.identity.authentication.spi.DefaultUserIDGenerator", "This setting applies to AM's self-registration module, which Sojourn does not have."),

		profile(profiles, "dynamicProfileCreation", &d.ProfileRequired).
			does("With `false`, a login fails if the user has no profile. The other values allow the login. No value creates a profile."),
		none(profiles, "defaultRole", []string{}, "Sojourn does not create profiles dynamically, so there is no default role to assign. Use the `roles` settings or `sojourn users promote`."),
		none(profiles, "aliasAttributeName", []string{"uid"}, "Users are looked up by user name. Nodes such as Identify Existing User can search by other attributes."),
	}
}

func security(d *draft) []attribute {
	const security = "security"
	return []attribute{
		flag(security, "addClearSiteDataHeader", &d.ClearsSiteData).
			does("Adds a `Clear-Site-Data` header to logout responses, so that the browser deletes its data for this site."),
		hidden(security, "sharedSecret", "Sojourn signs each `authId` with the cluster's keys. See `sojourn keys`."),
		flag(security, "zeroPageLoginEnabled", &d.ZeroPage.Enabled).
			does("Reported to login pages by the `serverinfo` endpoint. Like AM, Sojourn accepts the " +
				"`X-OpenAM-Username` and `X-OpenAM-Password` headers regardless of this setting."),
		texts(security, "zeroPageLoginReferrerWhiteList", &d.ZeroPage.Referrers, nil).
			does("The `Referer` values that are allowed for zero page login. The `X-OpenAM-` credential headers of other " +
				"requests are ignored. An empty list allows every referrer. Also reported to login pages."),
		flag(security, "zeroPageLoginAllowedWithoutReferrer", &d.ZeroPage.WithoutReferrer).
			does("Accepts the `X-OpenAM-` credential headers from requests that have no `Referer` header. Also reported to login pages."),
		none(security, "moduleBasedAuthEnabled", false, "Sojourn has journeys only, and no authentication modules."),
		none(security, "keyAlias", "test", "Sojourn uses the cluster's keys. See `sojourn keys`."),
	}
}

const maxMappings = 64

// mappings reads "attribute|property" texts.
func mappings(group, name string, to *[]realm.Mapping) attribute {
	read := func(raw json.RawMessage) (all []realm.Mapping, err error) {
		list, err := amjson.Texts(raw)
		if len(list) > maxMappings {
			return nil, fmt.Errorf("at most %d mappings are allowed", maxMappings)
		}
		for _, text := range list {
			attribute, property, ok := strings.Cut(text, "|")
			if !ok || attribute == "" || property == "" {
				return nil, fmt.Errorf("%.80q must have the form attribute|property", text)
			}
			all = append(all, realm.Mapping{Attribute: attribute, Property: property})
		}
		return all, err
	}
	return value(group, name, "list of `attribute|property`", to, read, func(all []realm.Mapping) any {
		list := []string{}
		for _, m := range all {
			list = append(list, m.Attribute+"|"+m.Property)
		}
		return list
	})
}
