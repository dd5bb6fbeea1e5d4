package settings

import (
	"fmt"
	"slices"
	"strings"

	"sojourn/internal/realm"
)

// platformAttributes defines the settings of AM's global Platform service: the cookie domains and
// the default locale. Their decoded values are stored in b.
func platformAttributes(b *builder) []attribute {
	return append(markProcessDefault(
		stringListAttr("", "cookieDomains", &b.Deployment.Cookies.Domains, realm.CheckCookieToken).
			withDescription("The cookie domains. Sojourn sets its cookies once for each domain. An empty list makes them host-only cookies."),
	), stringAttr("", "locale", &b.Deployment.Locale, "locale, such as `en_US`", checkLocale).
		withDescription("The default language that the `serverinfo` endpoint reports to login pages."))
}

// restAttributes defines the settings of AM's global REST API service, such as CSRF protection and
// the default API version. Their decoded values are stored in b.
func restAttributes(b *builder) []attribute {
	return []attribute{
		negatedBoolAttr("", "csrfFilterEnabled", &b.Deployment.NoCSRFFilter).
			withDescription("Enables CSRF protection: a request that authenticates with the session cookie " +
				"must have an `X-Requested-With` or `Accept-API-Version` header."),
		enumAttr(
			"", "defaultVersion", &b.Deployment.DefaultVersion,
			choice[realm.DefaultVersion]{"Latest", realm.VersionLatest}, choice[realm.DefaultVersion]{"Oldest", realm.VersionOldest}, choice[realm.DefaultVersion]{"None", realm.VersionNone},
		).withDescription("The API resource version for requests that specify none. `None` rejects such requests."),
		ignoredAttr("", "defaultProtocolVersion", "Latest", "The protocol versions do not differ in any feature that Sojourn supports."),
		ignoredAttr("", "warningHeader", true, "Sojourn sends no `Warning` header about API versions."),
		ignoredAttr("", "descriptionsState", "STATIC", "Sojourn does not serve AM's API descriptors."),
	}
}

// globalSojournAttributes adds the settings that only administrators of the top-level realm may change to those of
// the document "sojourn".
func globalSojournAttributes(b *builder) []attribute {
	return append(sojournAttributes(b),
		stringListAttr("webhooks", "httpHosts", &b.WebhookHTTPHosts, realm.CheckWebhookHost).inForm(formWebhookHosts, "Hosts that webhooks may call over plain HTTP").
			withDescription("Each is `NAME` or `NAME:PORT`. HTTPS needs no entry. Loopback, link-local and cloud metadata addresses "+
				"stay blocked. The list is ignored if the configuration file has `webhooks.hosts`."))
}

// Attribute groups of AM's server properties.
const (
	groupCookie     = "amconfig.header.cookie"
	groupEncryption = "amconfig.header.encryption"
	groupCRL        = "amconfig.header.crlcache"
	groupThresholds = "amconfig.header.sessionthresholds"
	groupSession    = "amconfig.header.sessionvalidation"
)

// serverSecurityAttributes defines the settings for AM's server-wide security properties, such as
// the session cookie name. Their decoded values are stored in b.
func serverSecurityAttributes(b *builder) []attribute {
	cookies := &b.Deployment.Cookies
	return append(markProcessDefault(
		stringAttr(groupCookie, "com.iplanet.am.cookie.name", &cookies.Name, "HTTP token (RFC 9110)", realm.CheckCookieToken).
			withDescription("The session cookie name. A request header with this name can carry the session token instead of the cookie."),
		boolAttr(groupCookie, "com.iplanet.am.cookie.secure", &cookies.Secure).
			withDescription("Sets the `Secure` attribute on cookies."),
	),
		ignoredAttr(groupCookie, "com.iplanet.am.cookie.encode", false, "Session tokens contain no characters that need encoding."),
		ignoredSecretAttr(groupEncryption, "am.encryption.pwd", "Sojourn derives its encryption keys from the cluster secret."),
		ignoredSecretAttr(groupCRL, "com.sun.identity.crl.cache.directory.password", "Sojourn does not check certificate revocation lists."),
	)
}

// serverSessionAttributes returns AM's default server properties for sessions. None of them has an
// effect in Sojourn.
func serverSessionAttributes(*builder) []attribute {
	return []attribute{
		ignoredAttr(groupThresholds, "org.forgerock.openam.session.service.access.persistence.caching.maxsize", "5000",
			"Use `limits.sessions` in the configuration file to size the session cache of each member."),
		ignoredAttr(groupThresholds, "com.iplanet.am.session.invalidsessionmaxtime", "3", "Sojourn does not retain a session after it ends."),
		ignoredAttr(groupSession, "com.sun.am.session.caseInsensitiveDN", true, "User names are always case-insensitive."),
	}
}

// serverAdvancedAttributes defines the settings for AM's advanced server properties that concern
// journeys, sessions and the API. Their decoded values are stored in b.
func serverAdvancedAttributes(b *builder) []attribute {
	cookies := &b.Deployment.Cookies
	return slices.Concat(markProcessDefault(
		stringAttr("", "com.iplanet.am.lbcookie.name", &cookies.LBName, "HTTP token (RFC 9110)", realm.CheckCookieToken).
			withDescription("The name of the load balancer cookie. Sojourn does not need sticky sessions, but AM's SDKs expect the cookie."),
		stringAttr("", "com.iplanet.am.lbcookie.value", &cookies.LBValue, "HTTP token (RFC 9110)", realm.CheckCookieToken).
			withDescription("The value of the load balancer cookie on all members. If unset, each member uses the value from its configuration file."),
		boolAttr("", "com.sun.identity.cookie.httponly", &cookies.HTTPOnly).
			withDescription("Sets the `HttpOnly` attribute on cookies."),
		enumAttr(
			"", "com.sun.identity.cookie.samesite", &cookies.SameSite,
			choice[realm.SameSite]{"off", realm.SameSiteOff}, choice[realm.SameSite]{"lax", realm.SameSiteLax}, choice[realm.SameSite]{"strict", realm.SameSiteStrict}, choice[realm.SameSite]{"none", realm.SameSiteNone},
		).withDescription("The `SameSite` attribute of cookies. `off` omits the attribute. `none` requires Secure cookies."),
		boolAttr("", "org.forgerock.http.TrustTransactionHeader", &b.Deployment.TrustsTransactionID).
			withDescription("Uses the `X-ForgeRock-TransactionId` request header as the transaction ID."),
	), []attribute{
		negatedBoolAttr("", "openam.auth.destroy_session_after_upgrade", &b.KeepSessionOnUpgrade).
			withDescription("Ends the old session when a session upgrade (step-up authentication) creates a new one."),
		encodeIntAsString(intRangeAttr("", "org.forgerock.openam.redirecturlvalidator.maxUrlLength", &b.Deployment.MaxGotoBytes, 1, realm.MaxURLBytes), &b.Deployment.MaxGotoBytes).
			withDescription("The maximum length of a `goto` URL in bytes. A longer URL is ignored."),
		boolAttr("", "org.forgerock.openam.xui.user.session.validation.enabled", &b.Deployment.ValidatesUsers).
			withDescription("Reported to login pages by the `serverinfo` endpoint. It asks them to verify that the session belongs to the expected user."),
		boolAttr("", "org.forgerock.openam.session.stateless.signing.allownone", &b.allowUnsigned).
			withDescription("Allows `stateless.statelessSigningType` to be `NONE`."),
		fixedValueAttr("org.forgerock.openam.session.stateless.encryption.method", "A128CBC-HS256", "The content encryption method for client-side tokens. Only one value is supported."),
		fixedValueAttr("org.forgerock.openam.session.stateless.rsa.padding", "RSA-OAEP-256", "The RSA padding for client-side tokens. Only one value is supported."),

		ignoredAttr("", "com.iplanet.am.cookie.c66Encode", true, "Session tokens contain no characters that need encoding."),
		ignoredAttr("", "com.iplanet.am.session.agentSessionIdleTime", "1440", "Agent sessions have the same timeouts as user sessions."),
		ignoredAttr("", "com.sun.identity.auth.cookieName", "AMAuthCookie", "Sojourn does not use AM's authentication cookie to track a journey."),
		ignoredAttr("", "com.sun.identity.authentication.setCookieToAllDomains", true, "Cookies are always set for all cookie domains."),
		ignoredAttr("", "openam.session.case.sensitive.uuid", false, "User names are always case-insensitive."),
		ignoredAttr("", "openam.auth.session_property_upgrader", "org.forgerock.openam.authentication.service.DefaultSessionPropertyUpgrader",
			"Sojourn does not run Java classes. A session upgrade always copies the properties of the old session."),
		ignoredAttr("", "org.forgerock.openam.session.service.persistence.deleteAsynchronously", true, "Logout is always synchronous: it returns only when no member accepts the session."),
		ignoredAttr("", "org.forgerock.openam.request.max.bytes.entity.size", "1048576", "Use `limits.body` and `limits.adminBody` in the configuration file."),
		ignoredAttr("", "org.forgerock.services.cts.store.reaper.enabled", true, "Expired tokens are always deleted."),
		ignoredAttr("", "com.sun.identity.session.repository.enableEncryption", false, "Use `encryption.enabled` in the configuration file."),
		ignoredAttr("", "com.sun.identity.session.repository.enableCompression", false, "The token store manages compression itself."),
		ignoredAttr("", "com.sun.identity.session.repository.enableAttributeCompression", false, "The token store manages compression itself."),
		ignoredAttr("", "org.forgerock.openam.trees.ids.cache.size", "50", "A journey stays cached until it changes."),
		ignoredSecretAttr("", "org.forgerock.openam.httpclienthandler.system.proxy.password", "Sojourn does not use AM's outbound HTTP proxy settings."),
	})
}

// fixedValueAttr defines a top-level setting for which Sojourn supports only one value.
func fixedValueAttr(name, value, description string) attribute {
	return enumAttr("", name, &value, choice[string]{value, value}).withDescription(description)
}

const maxLocaleBytes = 35

// checkLocale returns an error unless locale looks like "en", "en-GB" or Java's "en_GB".
func checkLocale(locale string) error {
	validChars := strings.Trim(locale, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_") == ""
	if locale == "" || len(locale) > maxLocaleBytes || !validChars || strings.IndexByte("0123456789-_", locale[0]) >= 0 {
		return fmt.Errorf("%.40q is not a valid locale: use a value such as en, en-GB or en_GB", locale)
	}
	return nil
}
