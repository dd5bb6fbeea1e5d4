package realm

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"golang.org/x/net/http/httpguts"
)

// Deployment holds the settings that all realms share: cookie attributes, and how the API handles
// requests. The process configuration provides the defaults. Global settings documents override
// them, with immediate effect on every member.
type Deployment struct {
	Cookies Cookies
	// NoCSRFFilter disables the CSRF check that requires an X-Requested-With header (AM:
	// csrfFilterEnabled=false).
	NoCSRFFilter bool
	// DefaultVersion selects the API version for requests without an Accept-API-Version header (AM:
	// defaultVersion).
	DefaultVersion DefaultVersion
	// PublicOrigin is the origin at which clients reach this server. It is empty if there is no
	// public URL.
	PublicOrigin string
	// KeepsInsecureCookies is true if the configuration file sets cookie.secure to false.
	KeepsInsecureCookies bool
	// CORSOrigins lists the other origins whose pages may call the API with credentials
	// (http.origins).
	CORSOrigins []string
	// ConsolePath is the URL path, below the server's base path, to which users are redirected
	// after a login that specifies no other target.
	ConsolePath string
	// Locale is the default language that is reported to login pages, for browsers that request
	// none (AM: the Platform service's locale).
	Locale string
	// MaxGotoBytes is the maximum length of the goto parameter, the URL to redirect to after a
	// login. It cannot be set above MaxURLBytes (AM:
	// org.forgerock.openam.redirecturlvalidator.maxUrlLength).
	MaxGotoBytes int
	// TrustsTransactionID makes the server accept the transaction ID that a caller sends in the
	// X-ForgeRock-TransactionId header, to correlate a request across services (AM:
	// org.forgerock.http.TrustTransactionHeader).
	TrustsTransactionID bool
	// ValidatesUsers is a flag that the server only passes on to login pages. It asks them to
	// verify that the browser's session still belongs to the user they expect (AM:
	// org.forgerock.openam.xui.user.session.validation.enabled).
	ValidatesUsers bool
}

// DefaultDeployment returns AM's defaults for the settings that all realms share.
func DefaultDeployment() Deployment {
	return Deployment{
		Cookies: Cookies{
			Name: "iPlanetDirectoryPro", HTTPOnly: true, SameSite: SameSiteOff, LBName: "amlbcookie", LBValue: "01",
		},
		ConsolePath:    "/am/console",
		Locale:         "en_US",
		MaxGotoBytes:   MaxURLBytes,
		ValidatesUsers: true,
	}
}

// DefaultVersion selects the API resource version for a request that specifies none (AM's global
// REST setting defaultVersion).
type DefaultVersion int

// The values of AM's defaultVersion setting. VersionNone rejects requests that specify no version.
const (
	VersionLatest DefaultVersion = iota
	VersionOldest
	VersionNone
)

// Cookies holds the names and attributes of the session cookie and the load balancer cookie.
type Cookies struct {
	// Name is the name of the session cookie, and of the header that can carry the session token
	// instead.
	Name string
	// Secure and HTTPOnly set these attributes on the session cookie and the load balancer cookie.
	Secure, HTTPOnly bool
	SameSite         SameSite
	// Domains lists the values for the Domain attribute of the server's cookies. Each cookie is set
	// once per domain. If the list is empty, cookies have no Domain attribute and apply only to
	// this host.
	Domains []string
	// LBName and LBValue are the name and value of the load balancer cookie. The value can differ
	// between members.
	LBName, LBValue string
}

// SameSite is the value of a cookie's SameSite attribute, as AM spells it.
type SameSite string

// The SameSite values that AM supports. SameSiteOff omits the attribute.
const (
	SameSiteOff    SameSite = "off"
	SameSiteLax    SameSite = "lax"
	SameSiteStrict SameSite = "strict"
	SameSiteNone   SameSite = "none"
)

// Equal reports whether c and other produce identical cookies.
func (c Cookies) Equal(other Cookies) bool {
	return c.Name == other.Name && c.Secure == other.Secure && c.HTTPOnly == other.HTTPOnly && c.SameSite == other.SameSite &&
		c.LBName == other.LBName && c.LBValue == other.LBValue && slices.Equal(c.Domains, other.Domains)
}

// Check returns an error if the cookie settings are malformed, or if browsers would reject the
// cookies.
func (c Cookies) Check() error {
	switch c.SameSite {
	case SameSiteOff, SameSiteLax, SameSiteStrict:
	case SameSiteNone:
		if !c.Secure {
			return errors.New("SameSite none requires Secure, because browsers reject the cookie otherwise")
		}
	default:
		return fmt.Errorf("SameSite %q is not one of off, lax, strict, none", c.SameSite)
	}
	for _, s := range append([]string{c.Name, c.LBName, c.LBValue}, c.Domains...) {
		if err := CheckCookieToken(s); err != nil {
			return err
		}
	}
	if strings.EqualFold(c.Name, c.LBName) {
		return fmt.Errorf("the session cookie and the load balancer cookie cannot both be named %s", c.Name)
	}
	return errors.Join(c.CheckName(c.Name), c.CheckName(c.LBName))
}

// CheckName returns an error if browsers would reject a cookie with this name and the attributes of
// c. Name prefixes such as __Host- and __Secure- require certain attributes (RFC 6265bis, section
// 4.1.3).
func (c Cookies) CheckName(name string) error {
	required := CookiePrefixRequirements(name)
	switch {
	case required.Secure && !c.Secure:
		return fmt.Errorf("browsers reject a cookie named %s unless it is Secure", name)
	case required.HTTPOnly && !c.HTTPOnly:
		return fmt.Errorf("browsers reject a cookie named %s unless it is HttpOnly", name)
	case required.HostOnly && len(c.Domains) > 0:
		return fmt.Errorf("browsers reject a cookie named %s if it has a domain", name)
	}
	return nil
}

// Reach reports whether a browser sends the cookies that loginHost has set to the lowercase host.
func (c Cookies) Reach(host, loginHost string) bool {
	if len(c.Domains) == 0 {
		return host == loginHost
	}
	return CookieDomainsCover(c.Domains, host)
}

// CookieRequirements lists the attributes that a cookie must have because of its name prefix.
type CookieRequirements struct {
	Secure, HTTPOnly bool
	// HostOnly is true if the cookie's name has a prefix, such as __Host-, for which browsers
	// require the path "/" and no Domain attribute.
	HostOnly bool
}

// CookiePrefixRequirements returns the attributes that browsers require of a cookie whose name
// starts with a prefix such as __Host- or __Secure-. Prefixes are case-insensitive.
func CookiePrefixRequirements(name string) CookieRequirements {
	name = strings.ToLower(name)
	switch {
	case strings.HasPrefix(name, "__host-http-"):
		return CookieRequirements{Secure: true, HTTPOnly: true, HostOnly: true}
	case strings.HasPrefix(name, "__host-"):
		return CookieRequirements{Secure: true, HostOnly: true}
	case strings.HasPrefix(name, "__http-"):
		return CookieRequirements{Secure: true, HTTPOnly: true}
	}
	return CookieRequirements{Secure: strings.HasPrefix(name, "__secure-")}
}

// maxCookieTokenBytes limits the length of a cookie's name, value or domain.
const maxCookieTokenBytes = 256

// CheckCookieToken returns an error unless s is an HTTP token (RFC 9110) that can be used as a
// cookie name, value or domain.
func CheckCookieToken(s string) error {
	if s == "" || len(s) > maxCookieTokenBytes {
		return fmt.Errorf("%.80q is not allowed in a cookie: use 1 to %d characters", s, maxCookieTokenBytes)
	}
	if !httpguts.ValidHeaderFieldName(s) {
		return fmt.Errorf("%.80q contains characters that are not allowed in a cookie", s)
	}
	return nil
}
