package settings

import (
	"slices"
	"time"

	"sojourn/internal/realm"
)

// quotaClass is where AM keeps the classes of its quota actions.
const quotaClass = "org.forgerock.openam.session.service."

// session are the attributes of the document "session", AM's Session service,
// bound to d. Those outside "dynamic" are the whole deployment's in AM.
func session(d *draft) []attribute {
	const limits = "dynamic"
	return slices.Concat([]attribute{
		count(limits, "maxSessionTime", &d.MaxSession, time.Minute, 1).
			does("The absolute session timeout: the maximum lifetime of a session. The user's profile, the journey or a node can override it."),
		count(limits, "maxIdleTime", &d.MaxIdle, time.Minute, 1).
			does("The idle session timeout: a server-side session expires after this time without " +
				"use. The user's profile, the journey or a node can override it."),
		count(limits, "maxCachingTime", &d.MaxCaching, time.Minute, 0).
			idle("This setting advises AM's web agents how long to cache a session. Sojourn's responses are always current."),
		whole(limits, "quotaLimit", &d.quotaLimit, 1).
			does("The maximum number of concurrent server-side sessions per user, if session quotas are enabled. The user's profile can override it."),
	}, wide(slices.Concat(sessionRules(d), quotas(d), stateless(d))...))
}

func sessionRules(d *draft) []attribute {
	const general, search, notices = "general", "search", "notifications"
	return []attribute{
		count(general, "latestAccessTimeUpdateFrequency", &d.TouchInterval, time.Second, 0).
			does("The minimum interval between writes of a session's last access time."),
		flag(general, "crossUpgradeReferenceFlag", &d.UpgradeReference).
			does("Keeps the session property `XUSRef` unchanged across session upgrades."),
		none(general, "dnRestrictionOnly", false, "Sojourn has no restricted tokens."),
		none(general, "timeoutHandlers", []string{}, "Sojourn does not run Java classes. Use a logout webhook to be notified of session timeouts."),

		whole(search, "maxSessionListSize", &d.MaxSessionList, 1).
			does("The maximum number of sessions that a session query returns."),
		count(search, "sessionListRetrievalTimeout", &d.SessionListTime, time.Second, 1).
			does("The time limit for a session query. A slower query fails with status 503."),

		choices(notices, "propertyChangeNotifications", &d.NotifiesProperties, choice[bool]{"OFF", false}, choice[bool]{"ON", true}).
			does("Notifies listeners when a session property changes."),
		texts(notices, "notificationPropertyList", &d.NotifiedProperties, nil).
			does("The session properties whose changes trigger a notification. An empty list selects all properties."),
	}
}

func quotas(d *draft) []attribute {
	const quotas = "quotas"
	return []attribute{
		choices(quotas, "iplanet-am-session-enable-session-constraint", &d.quotas, choice[bool]{"OFF", false}, choice[bool]{"ON", true}).
			does("Enables session quotas, which limit the concurrent sessions of each user to `dynamic.quotaLimit`. Client-side sessions are not counted."),
		choices(
			quotas, "behaviourWhenQuotaExhausted", &d.Quota.Action,
			choice[realm.QuotaAction]{quotaClass + "DestroyNextExpiringAction", realm.DestroyNextExpiring},
			choice[realm.QuotaAction]{quotaClass + "DestroyOldestAction", realm.DestroyOldest},
			choice[realm.QuotaAction]{quotaClass + "DestroyAllAction", realm.DestroyAllOld},
			choice[realm.QuotaAction]{quotaClass + "DenyAccessAction", realm.DenyAccess},
		).does("What happens when a login would exceed the session quota: end the session that expires " +
			"next, end the oldest session, end all other sessions, or deny the login."),
		none(quotas, "quotaConstraintMaxWaitTime", 6000, "Sessions are counted in the same write that creates a session, so there is no wait."),
		none(quotas, "denyLoginWhenRepoDown", "NO", "A login always fails with status 503 while the token store is unavailable."),
	}
}

func stateless(d *draft) []attribute {
	const keys = "stateless"
	signing := []choice[realm.Signing]{}
	for _, s := range []realm.Signing{realm.SigningNone, realm.HS256, realm.HS384, realm.HS512, realm.RS256, realm.ES256, realm.ES384, realm.ES512} {
		signing = append(signing, choice[realm.Signing]{string(s), s})
	}
	encryption := []choice[realm.Encryption]{}
	for _, e := range []realm.Encryption{realm.EncryptionNone, realm.Direct, realm.AESKeyWrap, realm.RSAEncryption} {
		encryption = append(encryption, choice[realm.Encryption]{string(e), e})
	}
	return []attribute{
		choices(keys, "statelessSigningType", &d.ClientSide.Signing, signing...).
			does("The signing algorithm for client-side sessions and journeys. Sojourn uses the cluster's keys."),
		choices(keys, "statelessEncryptionType", &d.ClientSide.Encryption, encryption...).
			does("The encryption of client-side sessions and journeys. Signing and encryption cannot both be `NONE`."),
		choices(keys, "statelessCompressionType", &d.ClientSide.Compression, choice[bool]{"NONE", false}, choice[bool]{"DEF", true}).
			does("Whether client-side sessions and journeys are compressed (`DEF`, deflate) before encryption."),
		flag(keys, "openam-session-stateless-enable-session-blacklisting", &d.ClientSide.Denylists).
			does("Enables the session denylist, so that logout revokes a client-side session. If " +
				"`false`, the token stays valid until it expires. AM's default is `false`."),
		none(keys, "statelessLogoutByUser", false, "The `logoutByUser` action always revokes client-side sessions too."),
		none(keys, "openam-session-stateless-blacklist-cache-size", 10000, "Every member holds the complete denylist."),
		none(keys, "openam-session-stateless-blacklist-poll-interval", 60, "There is no polling. A logout returns only after every member knows about it."),
		none(keys, "openam-session-stateless-blacklist-purge-delay", 1, "A denylist entry is retained as long as any member could accept its session."),
		none(keys, "openam-session-stateless-logout-poll-interval", 60, "There is no polling. A logout returns only after every member knows about it."),
		hidden(keys, "statelessSigningHmacSecret", "The cluster generates its keys. Rotate them with `sojourn keys rotate`."),
		none(keys, "statelessSigningRsaKeyAlias", "test", "The cluster generates its keys. Rotate them with `sojourn keys rotate`."),
		none(keys, "statelessEncryptionRsaKeyAlias", "test", "The cluster generates its keys. Rotate them with `sojourn keys rotate`."),
		hidden(keys, "statelessEncryptionAesKey", "The cluster generates its keys. Rotate them with `sojourn keys rotate`."),
	}
}

// propertyList are the attributes of the document "amSessionPropertyWhitelist".
func propertyList(d *draft) []attribute {
	return []attribute{
		texts("", "sessionPropertyWhitelist", &d.SessionProperties, nil).
			does("The session property allowlist: the properties that REST API callers may read and write."),
		none("", "whitelistedQueryProperties", []string{}, "Sessions can be queried only by user, realm and session handle."),
	}
}

// validation are the attributes of the document "validation": AM's Validation
// service.
func validation(d *draft) []attribute {
	return []attribute{
		texts("", "validGotoDestinations", &d.GotoPatterns, realm.CheckGotoPattern).
			does("The allowlist of redirect URLs for the `goto` and `gotoOnFail` parameters. `*` is a wildcard. An empty list allows only URLs on this site."),
	}
}

func own(d *draft) []attribute {
	return slices.Concat([]attribute{
		not("journeys", "resumeElsewhere", &d.ResumesHere).
			does("Allows a suspended journey to be resumed in any browser and on any device. If `false`, " +
				"only the browser that started it can resume it, identified by a cookie."),
		replicas("journeys", "replicas", &d.JourneyReplicas).
			does("The number of members that hold an in-memory login. With 1, the login is lost if its member fails, as in AM. 3 " +
				"tolerates one failure and 5 tolerates two. `null` uses `journeys.replicas` from the configuration file."),
		texts("journeys", "allowedForLogin", &d.LoginJourneys, checkTitle).
			does("The journeys that may log a user in. Other journeys still run, but create no " +
				"session for a user who has none. An empty list allows all journeys."),
		headers("forwardAuth", "headers", &d.ForwardHeaders).
			does("Additional forward auth headers, sent with `Remote-User` and `Remote-Realm`. Each entry maps " +
				"a profile attribute (its value at login) or a session property to a header."),
	}, administrators(&d.Administrators), roles(&d.Roles), passwords(&d.Passwords), accountAttributes(&d.Account), mfaAttributes(&d.MFA), terms(&d.Terms), questions(&d.Questions), consents(&d.Consents), pages(&d.Theme))
}
