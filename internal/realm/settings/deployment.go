package settings

import (
	"fmt"
	"slices"
	"strings"

	"sojourn/internal/realm"
)

func platform(d *draft) []attribute {
	return append(ofProcess(
		texts("", "cookieDomains", &d.Deployment.Cookies.Domains, realm.CheckToken).
			does("The cookie domains. Sojourn sets its cookies once for each domain. An empty list makes them host-only cookies."),
	), text("", "locale", &d.Deployment.Locale, "locale, such as `en_US`", checkLocale).
		does("The default language that the `serverinfo` endpoint reports to login pages."))
}

func api(d *draft) []attribute {
	return []attribute{
		not("", "csrfFilterEnabled", &d.Deployment.NoCSRFFilter).
			does("Enables CSRF protection: a request that authenticates with the session cookie " +
				"must have an `X-Requested-With` or `Accept-API-Version` header."),
		choices(
			"", "defaultVersion", &d.Deployment.DefaultVersion,
			choice[realm.DefaultVersion]{"Latest", realm.Latest}, choice[realm.DefaultVersion]{"Oldest", realm.Oldest}, choice[realm.DefaultVersion]{"None", realm.None},
		).does("The API resource version for requests that specify none. `None` rejects such requests."),
		none("", "defaultProtocolVersion", "Latest", "The protocol versions do not differ in any feature that Sojourn supports."),
		none("", "warningHeader", true, "Sojourn sends no `Warning` header about API versions."),
		none("", "descriptionsState", "STATIC", "Sojourn does not serve AM's API descriptors."),
	}
}

// Groups of the properties of AM's servers.
const (
	groupCookie     = "amconfig.header.cookie"
	groupEncryption = "amconfig.header.encryption"
	groupCRL        = "amconfig.header.crlcache"
	groupThresholds = "amconfig.header.sessionthresholds"
	groupSession    = "amconfig.header.sessionvalidation"
)

func serverSecurity(d *draft) []attribute {
	cookies := &d.Deployment.Cookies
	return append(ofProcess(
		text(groupCookie, "com.iplanet.am.cookie.name", &cookies.Name, "HTTP token (RFC 9110)", realm.CheckToken).
			does("The session cookie name. A request header with this name can carry the session token instead of the cookie."),
		flag(groupCookie, "com.iplanet.am.cookie.secure", &cookies.Secure).
			does("Sets the `Secure` attribute on cookies."),
	),
		none(groupCookie, "com.iplanet.am.cookie.encode", false, "Session tokens contain no characters that need encoding."),
		hidden(groupEncryption, "am.encryption.pwd", "Sojourn derives its encryption keys from the cluster secret."),
		hidden(groupCRL, "com.sun.identity.crl.cache.directory.password", "Sojourn does not check certificate revocation lists."),
	)
}

func serverSession(*draft) []attribute {
	return []attribute{
		none(groupThresholds, "org.forgerock.openam.session.service.access.persistence.caching.maxsize", "5000",
			"Use `limits.sessions` in the configuration file to size the session cache of each member."),
		none(groupThresholds, "com.iplanet.am.session.invalidsessionmaxtime", "3", "Sojourn does not retain a session after it ends."),
		none(groupSession, "com.sun.am.session.caseInsensitiveDN", true, "User names are always case-insensitive."),
	}
}

// serverAdvanced are the advanced properties of server-default that concern
// journeys, sessions and the API.
func serverAdvanced(d *draft) []attribute {
	cookies := &d.Deployment.Cookies
	return slices.Concat(ofProcess(
		text("", "com.iplanet.am.lbcookie.name", &cookies.LBName, "HTTP token (RFC 9110)", realm.CheckToken).
			does("The name of the load balancer cookie. Sojourn does not need sticky sessions, but AM's SDKs expect the cookie."),
		text("", "com.iplanet.am.lbcookie.value", &cookies.LBValue, "HTTP token (RFC 9110)", realm.CheckToken).
			does("The value of the load balancer cookie on all members. If unset, each member uses the value from its configuration file."),
		flag("", "com.sun.identity.cookie.httponly", &cookies.HTTPOnly).
			does("Sets the `HttpOnly` attribute on cookies."),
		choices(
			"", "com.sun.identity.cookie.samesite", &cookies.SameSite,
			choice[realm.SameSite]{"off", realm.SameSiteOff}, choice[realm.SameSite]{"lax", realm.SameSiteLax}, choice[realm.SameSite]{"strict", realm.SameSiteStrict}, choice[realm.SameSite]{"none", realm.SameSiteNone},
		).does("The `SameSite` attribute of cookies. `off` omits the attribute. `none` requires Secure cookies."),
		flag("", "org.forgerock.http.TrustTransactionHeader", &d.Deployment.TrustsTransactionID).
			does("Uses the `X-ForgeRock-TransactionId` request header as the transaction ID."),
	), []attribute{
		not("", "openam.auth.destroy_session_after_upgrade", &d.KeepsUpgraded).
			does("Ends the old session when a session upgrade (step-up authentication) creates a new one."),
		digits(between("", "org.forgerock.openam.redirecturlvalidator.maxUrlLength", &d.Deployment.MaxGoto, 1, realm.MaxURL), &d.Deployment.MaxGoto).
			does("The maximum length of a `goto` URL in bytes. A longer URL is ignored."),
		flag("", "org.forgerock.openam.xui.user.session.validation.enabled", &d.Deployment.ValidatesUsers).
			does("Reported to login pages by the `serverinfo` endpoint. It asks them to verify that the session belongs to the expected user."),
		flag("", "org.forgerock.openam.session.stateless.signing.allownone", &d.unsigned).
			does("Allows `stateless.statelessSigningType` to be `NONE`."),
		only("org.forgerock.openam.session.stateless.encryption.method", "A128CBC-HS256", "The content encryption method for client-side tokens. Only one value is supported."),
		only("org.forgerock.openam.session.stateless.rsa.padding", "RSA-OAEP-256", "The RSA padding for client-side tokens. Only one value is supported."),

		none("", "com.iplanet.am.cookie.c66Encode", true, "Session tokens contain no characters that need encoding."),
		none("", "com.iplanet.am.session.agentSessionIdleTime", "1440", "Agent sessions have the same timeouts as user sessions."),
		none("", "com.sun.identity.auth.cookieName", "AMAuthCookie", "Sojourn does not use AM's authentication cookie to track a journey."),
		none("", "com.sun.identity.authentication.setCookieToAllDomains", true, "Cookies are always set for all cookie domains."),
		none("", "openam.session.case.sensitive.uuid", false, "User names are always case-insensitive."),
		none("", "openam.auth.session_property_upgrader", "org.forgerock.openam.authentication.service.DefaultSessionPropertyUpgrader",
			"Sojourn does not run Java classes. A session upgrade always copies the properties of the old session."),
		none("", "org.forgerock.openam.session.service.persistence.deleteAsynchronously", true, "Logout is always synchronous: it returns only when no member accepts the session."),
		none("", "org.forgerock.openam.request.max.bytes.entity.size", "1048576", "Use `limits.body` and `limits.adminBody` in the configuration file."),
		none("", "org.forgerock.services.cts.store.reaper.enabled", true, "Expired tokens are always deleted."),
		none("", "com.sun.identity.session.repository.enableEncryption", false, "Use `encryption.enabled` in the configuration file."),
		none("", "com.sun.identity.session.repository.enableCompression", false, "The token store manages compression itself."),
		none("", "com.sun.identity.session.repository.enableAttributeCompression", false, "The token store manages compression itself."),
		none("", "org.forgerock.openam.trees.ids.cache.size", "50", "A journey stays cached until it changes."),
		hidden("", "org.forgerock.openam.httpclienthandler.system.proxy.password", "Sojourn does not use AM's outbound HTTP proxy settings."),
	})
}

// only is an attribute with one value.
func only(name, value, about string) attribute {
	return choices("", name, &value, choice[string]{value, value}).does(about)
}

// maxLocale bounds a locale's name, in bytes.
const maxLocale = 35

// checkLocale takes "en", "en-GB" and Java's "en_GB".
func checkLocale(text string) error {
	letters := strings.Trim(text, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_") == ""
	if text == "" || len(text) > maxLocale || !letters || strings.IndexByte("0123456789-_", text[0]) >= 0 {
		return fmt.Errorf("%.40q is not a valid locale: use a value such as en, en-GB or en_GB", text)
	}
	return nil
}
