package realm

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"golang.org/x/net/http/httpguts"
)

// Deployment are the settings that all realms share: how cookies are made, and
// how the API treats requests. Its defaults are those of the process; documents
// of the whole deployment override them at once on every member.
type Deployment struct {
	Cookies Cookies
	// NoCSRFFilter turns the X-Requested-With rule off (csrfFilterEnabled=false).
	NoCSRFFilter bool
	// DefaultVersion answers a request without Accept-API-Version (defaultVersion).
	DefaultVersion DefaultVersion
	// Site is the origin at which clients reach this server, empty when the
	// configuration does not say (http.publicURL).
	Site string
	// Origins are the sites of others whose pages may call the API with credentials
	// (http.origins).
	Origins []string
	// Console is where a login leads when nobody has said where: below the server's own path.
	Console string
	// Locale is what login pages are told to speak when a browser asks for
	// nothing (the Platform service's locale).
	Locale string
	// MaxGoto is the longest goto parameter in bytes, at most MaxURL
	// (org.forgerock.openam.redirecturlvalidator.maxUrlLength).
	MaxGoto int
	// TrustsTransactionID takes X-ForgeRock-TransactionId from requests
	// (org.forgerock.http.TrustTransactionHeader).
	TrustsTransactionID bool
	// ValidatesUsers is told to login pages: they compare a session's user with
	// the one they know (org.forgerock.openam.xui.user.session.validation.enabled).
	ValidatesUsers bool
}

// DefaultDeployment has AM's defaults.
func DefaultDeployment() Deployment {
	return Deployment{
		Cookies: Cookies{
			Name: "iPlanetDirectoryPro", HTTPOnly: true, SameSite: SameSiteOff, LBName: "amlbcookie", LBValue: "01",
		},
		Console:        "/am/console",
		Locale:         "en_US",
		MaxGoto:        MaxURL,
		ValidatesUsers: true,
	}
}

// DefaultVersion says which resource version a request gets that names none
// (AM's global REST setting defaultVersion).
type DefaultVersion int

// The three settings of AM. None refuses such a request.
const (
	Latest DefaultVersion = iota
	Oldest
	None
)

// Cookies says how cookies are named and marked (am-contract section 4.3).
type Cookies struct {
	// Name of the session cookie, and of the header that may stand for it.
	Name string
	// Secure and HTTPOnly mark both cookies.
	Secure, HTTPOnly bool
	SameSite         SameSite
	// Domains get one cookie each; none makes host-only cookies.
	Domains []string
	// LBName and LBValue are the load balancer cookie. A member may have a value
	// of its own.
	LBName, LBValue string
}

// SameSite is the attribute of that name, by AM's word for it.
type SameSite string

// What AM offers. SameSiteOff writes no attribute.
const (
	SameSiteOff    SameSite = "off"
	SameSiteLax    SameSite = "lax"
	SameSiteStrict SameSite = "strict"
	SameSiteNone   SameSite = "none"
)

// Equal reports whether both make the same cookies.
func (c Cookies) Equal(other Cookies) bool {
	return c.Name == other.Name && c.Secure == other.Secure && c.HTTPOnly == other.HTTPOnly && c.SameSite == other.SameSite &&
		c.LBName == other.LBName && c.LBValue == other.LBValue && slices.Equal(c.Domains, other.Domains)
}

// Check says what browsers, or readers of headers, would not understand.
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
	for _, text := range append([]string{c.Name, c.LBName, c.LBValue}, c.Domains...) {
		if err := CheckToken(text); err != nil {
			return err
		}
	}
	if strings.EqualFold(c.Name, c.LBName) {
		return fmt.Errorf("the session cookie and the load balancer cookie cannot both be named %s", c.Name)
	}
	return errors.Join(c.CheckName(c.Name), c.CheckName(c.LBName))
}

// CheckName says why browsers would drop a cookie of this name with these marks: some
// names promise what must then be so, in any case of letters (RFC 6265bis section 4.1.3).
func (c Cookies) CheckName(name string) error {
	promise := PromiseOf(name)
	switch {
	case promise.Secure && !c.Secure:
		return fmt.Errorf("browsers reject a cookie named %s unless it is Secure", name)
	case promise.HTTPOnly && !c.HTTPOnly:
		return fmt.Errorf("browsers reject a cookie named %s unless it is HttpOnly", name)
	case promise.Host && len(c.Domains) > 0:
		return fmt.Errorf("browsers reject a cookie named %s if it has a domain", name)
	}
	return nil
}

// Promise is what the name of a cookie says of it.
type Promise struct {
	Secure, HTTPOnly bool
	// Host is for a cookie of the host alone: without a domain, and with the path "/".
	Host bool
}

// PromiseOf reads the beginning of a name.
func PromiseOf(name string) Promise {
	name = strings.ToLower(name)
	switch {
	case strings.HasPrefix(name, "__host-http-"):
		return Promise{Secure: true, HTTPOnly: true, Host: true}
	case strings.HasPrefix(name, "__host-"):
		return Promise{Secure: true, Host: true}
	case strings.HasPrefix(name, "__http-"):
		return Promise{Secure: true, HTTPOnly: true}
	}
	return Promise{Secure: strings.HasPrefix(name, "__secure-")}
}

// maxToken bounds a cookie's name, value or domain, in bytes.
const maxToken = 256

// CheckToken takes tokens of RFC 9110: what cookie names, values and domains of
// ours are made of.
func CheckToken(text string) error {
	if text == "" || len(text) > maxToken {
		return fmt.Errorf("%.80q is not allowed in a cookie: use 1 to %d characters", text, maxToken)
	}
	if !httpguts.ValidHeaderFieldName(text) {
		return fmt.Errorf("%.80q contains characters that are not allowed in a cookie", text)
	}
	return nil
}
