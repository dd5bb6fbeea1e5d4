package settings

import (
	"slices"
	"time"

	"sojourn/internal/realm"
)

// quotaClassPrefix is the Java package of AM's session quota actions, which are configured by class
// name.
const quotaClassPrefix = "org.forgerock.openam.session.service."

// sessionAttributes defines the settings of the "session" document (AM's Session service). Their
// decoded values are stored in b. AM has those outside the "dynamic" group only globally and not
// per realm.
func sessionAttributes(b *builder) []attribute {
	const limits = "dynamic"
	return slices.Concat([]attribute{
		durationAttr(limits, "maxSessionTime", &b.MaxSession, time.Minute, 1).inForm(formSessions, "Maximum session lifetime").
			withDescription("The absolute session timeout: the maximum lifetime of a session. The user's profile, the journey or a node can override it."),
		durationAttr(limits, "maxIdleTime", &b.MaxIdle, time.Minute, 1).inForm(formSessions, "Idle timeout").
			withDescription("The idle session timeout: a server-side session expires after this time without " +
				"use. The user's profile, the journey or a node can override it."),
		durationAttr(limits, "maxCachingTime", &b.MaxCaching, time.Minute, 0).
			markIgnored("This setting advises AM's web agents how long to cache a session. Sojourn's responses are always current."),
		intAttr(limits, "quotaLimit", &b.quotaLimit, 1).inForm(formSessions, "Maximum sessions per user").
			withDescription("The maximum number of concurrent server-side sessions per user, if session quotas are enabled. The user's profile can override it."),
	}, markGlobalInAM(slices.Concat(sessionGeneralAttributes(b), quotaAttributes(b), statelessAttributes(b))...))
}

// sessionGeneralAttributes defines the settings in the general, search and notifications groups of
// the "session" document. Their decoded values are stored in b.
func sessionGeneralAttributes(b *builder) []attribute {
	const general, search, notifications = "general", "search", "notifications"
	return []attribute{
		durationAttr(general, "latestAccessTimeUpdateFrequency", &b.TouchInterval, time.Second, 0).
			withDescription("The minimum interval between writes of a session's last access time."),
		boolAttr(general, "crossUpgradeReferenceFlag", &b.UpgradeReference).
			withDescription("Keeps the session property `XUSRef` unchanged across session upgrades."),
		ignoredAttr(general, "dnRestrictionOnly", false, "Sojourn has no restricted tokens."),
		ignoredAttr(general, "timeoutHandlers", []string{}, "Sojourn does not run Java classes. Use a logout webhook to be notified of session timeouts."),

		intAttr(search, "maxSessionListSize", &b.MaxSessionList, 1).
			withDescription("The maximum number of sessions that a session query returns."),
		durationAttr(search, "sessionListRetrievalTimeout", &b.SessionListTimeout, time.Second, 1).
			withDescription("The time limit for a session query. A slower query fails with status 503."),

		enumAttr(notifications, "propertyChangeNotifications", &b.NotifiesProperties, choice[bool]{"OFF", false}, choice[bool]{"ON", true}).
			withDescription("Notifies listeners when a session property changes."),
		stringListAttr(notifications, "notificationPropertyList", &b.NotifiedProperties, nil).
			withDescription("The session properties whose changes trigger a notification. An empty list selects all properties."),
	}
}

// quotaAttributes defines the settings that limit the number of concurrent sessions per user. Their
// decoded values are stored in b.
func quotaAttributes(b *builder) []attribute {
	const quotas = "quotas"
	return []attribute{
		enumAttr(quotas, "iplanet-am-session-enable-session-constraint", &b.quotasEnabled, choice[bool]{"OFF", false}, choice[bool]{"ON", true}).inForm(formSessions, "Enforce the maximum sessions per user").
			withDescription("Enables session quotas, which limit the concurrent sessions of each user. Client-side sessions are not counted."),
		enumAttr(
			quotas, "behaviourWhenQuotaExhausted", &b.Quota.Action,
			choice[realm.QuotaAction]{quotaClassPrefix + "DestroyNextExpiringAction", realm.DestroyNextExpiring},
			choice[realm.QuotaAction]{quotaClassPrefix + "DestroyOldestAction", realm.DestroyOldest},
			choice[realm.QuotaAction]{quotaClassPrefix + "DestroyAllAction", realm.DestroyAllOld},
			choice[realm.QuotaAction]{quotaClassPrefix + "DenyAccessAction", realm.DenyAccess},
		).inForm(formSessions, "When a login would exceed the maximum").
			withChoiceTitles("End the session that expires next", "End the oldest session", "End all other sessions", "Deny the login").
			withDescription("What happens when a login would exceed the session quota: end the session that expires " +
				"next, end the oldest session, end all other sessions, or deny the login."),
		ignoredAttr(quotas, "quotaConstraintMaxWaitTime", 6000, "Sessions are counted in the same write that creates a session, so there is no wait."),
		ignoredAttr(quotas, "denyLoginWhenRepoDown", "NO", "A login always fails with status 503 while the token store is unavailable."),
	}
}

// statelessAttributes defines the settings for client-side (stateless) sessions and logins, whose
// state the client holds in a token. Their decoded values are stored in b.
func statelessAttributes(b *builder) []attribute {
	const group = "stateless"
	signing := []choice[realm.Signing]{}
	for _, s := range []realm.Signing{realm.SigningNone, realm.HS256, realm.HS384, realm.HS512, realm.RS256, realm.ES256, realm.ES384, realm.ES512} {
		signing = append(signing, choice[realm.Signing]{string(s), s})
	}
	encryption := []choice[realm.Encryption]{}
	for _, e := range []realm.Encryption{realm.EncryptionNone, realm.Direct, realm.AESKeyWrap, realm.RSAEncryption} {
		encryption = append(encryption, choice[realm.Encryption]{string(e), e})
	}
	return []attribute{
		enumAttr(group, "statelessSigningType", &b.ClientSide.Signing, signing...).
			withDescription("The signing algorithm for client-side sessions and journeys. Sojourn uses the cluster's keys."),
		enumAttr(group, "statelessEncryptionType", &b.ClientSide.Encryption, encryption...).
			withDescription("The encryption of client-side sessions and journeys. Signing and encryption cannot both be `NONE`."),
		enumAttr(group, "statelessCompressionType", &b.ClientSide.Compression, choice[bool]{"NONE", false}, choice[bool]{"DEF", true}).
			withDescription("Whether client-side sessions and journeys are compressed (`DEF`, deflate) before encryption."),
		boolAttr(group, "openam-session-stateless-enable-session-blacklisting", &b.ClientSide.DenylistEnabled).
			withDescription("Enables the session denylist, so that logout revokes a client-side session. If " +
				"`false`, the token stays valid until it expires. AM's default is `false`."),
		ignoredAttr(group, "statelessLogoutByUser", false, "The `logoutByUser` action always revokes client-side sessions too."),
		ignoredAttr(group, "openam-session-stateless-blacklist-cache-size", 10000, "Every member stores the complete denylist and sizes its cache automatically."),
		ignoredAttr(group, "openam-session-stateless-blacklist-poll-interval", 60, "There is no polling. A logout returns only after every member knows about it."),
		ignoredAttr(group, "openam-session-stateless-blacklist-purge-delay", 1, "A denylist entry is retained as long as any member could accept its session."),
		ignoredAttr(group, "openam-session-stateless-logout-poll-interval", 60, "There is no polling. A logout returns only after every member knows about it."),
		ignoredSecretAttr(group, "statelessSigningHmacSecret", "The cluster generates its keys. Rotate them with `sojourn keys rotate`."),
		ignoredAttr(group, "statelessSigningRsaKeyAlias", "test", "The cluster generates its keys. Rotate them with `sojourn keys rotate`."),
		ignoredAttr(group, "statelessEncryptionRsaKeyAlias", "test", "The cluster generates its keys. Rotate them with `sojourn keys rotate`."),
		ignoredSecretAttr(group, "statelessEncryptionAesKey", "The cluster generates its keys. Rotate them with `sojourn keys rotate`."),
	}
}

// propertyAllowlistAttributes defines the settings of the "amSessionPropertyWhitelist" document,
// which lists the session properties that API callers may read and write. The decoded list is
// stored in b.
func propertyAllowlistAttributes(b *builder) []attribute {
	return []attribute{
		stringListAttr("", "sessionPropertyWhitelist", &b.SessionProperties, nil).
			withDescription("The session property allowlist: the properties that REST API callers may read and write."),
		ignoredAttr("", "whitelistedQueryProperties", []string{}, "Sessions can be queried only by user, realm and session handle."),
	}
}

// validationAttributes returns the attributes of the "validation" document (AM's Validation
// service), which holds the redirect allowlist.
func validationAttributes(b *builder) []attribute {
	return []attribute{
		stringListAttr("", "validGotoDestinations", &b.GotoPatterns, realm.CheckGotoPattern).inForm(formRedirects, "Allowed redirect URLs").
			withDescription("The allowlist of redirect URLs for the `goto` and `gotoOnFail` parameters. `*` is a wildcard. An empty list allows only URLs on this site."),
	}
}

// sojournAttributes returns the attributes of the "sojourn" document, which holds the settings that
// AM does not have.
func sojournAttributes(b *builder) []attribute {
	return slices.Concat([]attribute{
		negatedBoolAttr("journeys", "resumeElsewhere", &b.ResumeInSameBrowser).
			withDescription("Allows a suspended journey to be resumed in any browser and on any device. If `false`, " +
				"only the browser that started it can resume it, identified by a cookie."),
		replicasAttr("journeys", "replicas", &b.JourneyReplicas).
			withDescription("The number of members that hold an in-memory login. With 1, the login is lost if its member fails, as in AM. 3 " +
				"tolerates one failure and 5 tolerates two. `null` uses `journeys.replicas` from the configuration file."),
		stringListAttr("journeys", "allowedForLogin", &b.LoginJourneys, checkNameLength).
			withDescription("The journeys that may log a user in. Other journeys still run, but create no " +
				"session for a user who has none. An empty list allows all journeys."),
		forwardHeadersAttr("forwardAuth", "headers", &b.ForwardHeaders).
			withDescription("Additional forward auth headers, sent with `Remote-User` and `Remote-Realm`. Each entry maps " +
				"a profile attribute (its value at login) or a session property to a header."),
	}, adminLoginAttributes(&b.Administrators), roleAttributes(&b.Roles), passwordAttributes(&b.Passwords), accountAttributes(&b.Account), signInAttributes(&b.SignIn), mfaAttributes(&b.MFA), termsAttributes(&b.Terms), questionAttributes(&b.Questions), consentAttributes(&b.Consents), themeAttributes(&b.Theme))
}
