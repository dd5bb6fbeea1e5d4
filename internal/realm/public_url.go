package realm

import (
	"encoding/json"
	"net/url"
	"slices"
	"strings"
)

// PublicURL is the body of the document of KindPublicURL. Each field applies unless the configuration file sets its
// key, http.publicURL or cookie.domains.
type PublicURL struct {
	URL           string   `json:"url,omitempty"`
	CookieDomains []string `json:"cookieDomains,omitempty"`
}

// WithPublicURL returns d, which is from the configuration file, completed by the body of the document of
// KindPublicURL. That is nil if there is none.
//
// It ignores cookie domains with which nobody could sign in at the public URL, so that setting another URL in the
// file always restores access.
func (d Deployment) WithPublicURL(body json.RawMessage) Deployment {
	var stored PublicURL
	if json.Unmarshal(body, &stored) != nil {
		return d
	}
	if d.PublicOrigin == "" {
		d.PublicOrigin = stored.URL
		d.Cookies.Secure = d.Cookies.Secure || d.HasHTTPSOrigin() && !d.KeepsInsecureCookies
	}
	if len(d.Cookies.Domains) == 0 && CookieDomainsCover(stored.CookieDomains, d.PublicHost()) {
		d.Cookies.Domains = stored.CookieDomains
	}
	return d
}

// PublicHost returns the host name in PublicOrigin, or "".
func (d Deployment) PublicHost() string {
	u, err := url.Parse(d.PublicOrigin)
	if err != nil {
		return ""
	}
	return u.Hostname()
}

// HasHTTPSOrigin reports whether there is a public URL, and it uses HTTPS.
func (d Deployment) HasHTTPSOrigin() bool { return strings.HasPrefix(d.PublicOrigin, "https:") }

// CookieDomainsCover reports whether browsers send a cookie for one of the domains to host.
func CookieDomainsCover(domains []string, host string) bool {
	return slices.ContainsFunc(domains, func(domain string) bool {
		return strings.HasSuffix("."+strings.ToLower(host), "."+strings.ToLower(strings.TrimPrefix(domain, ".")))
	})
}
