package config

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/netip"
	"strings"

	"golang.org/x/net/publicsuffix"

	"sojourn/http/wire"
	"sojourn/internal/realm"
)

func preparePublicURL(d Draft) (json.RawMessage, error) {
	p, _, err := decodeStrictly[realm.PublicURL](d)
	if err := cmp.Or(d.checkSharedByAllRealms(), err); err != nil {
		return nil, err
	}
	if p.URL != "" {
		p.URL, err = wire.ParseOrigin(strings.TrimSuffix(p.URL, "/"))
		if scheme, _, _ := strings.Cut(p.URL, ":"); err != nil || scheme != "http" && scheme != "https" || strings.Contains(p.URL, "*") {
			return nil, &realm.SettingError{Attribute: "url", Detail: "must be a URL without a path, such as https://login.example.com"}
		}
	}
	host := d.Process.WithPublicURL(EncodeValue(p)).PublicHost()
	if host == "" && !d.isOffline {
		return nil, &realm.SettingError{Attribute: "url", Detail: "is required, unless the configuration file sets http.publicURL"}
	}
	if problem := checkCookieDomains(p.CookieDomains, host); problem != "" {
		return nil, &realm.SettingError{Attribute: "cookieDomains", Detail: problem}
	}
	return EncodeValue(p), nil
}

// checkCookieDomains explains why browsers at host, which may be unknown, would reject the session cookie.
func checkCookieDomains(domains []string, host string) (problem string) {
	for _, domain := range domains {
		_, err := publicsuffix.EffectiveTLDPlusOne(strings.ToLower(strings.TrimPrefix(domain, ".")))
		if err != nil || realm.CheckCookieToken(domain) != nil || strings.Contains(domain, "*") {
			return fmt.Sprintf("browsers accept no cookie for %.80q: use a domain that you own, such as example.com", domain)
		}
	}
	switch _, err := netip.ParseAddr(host); {
	case len(domains) == 0 || host == "":
	case err == nil:
		return "cookie domains need a public URL with a host name instead of an IP address"
	case !realm.CookieDomainsCover(domains, host):
		return "one domain must be " + host + " or a parent of it, because otherwise nobody could sign in"
	}
	return ""
}

func publicURLForm() Form {
	return Form{Section: "publicUrl", Suffix: ".publicUrl.json", Key: "publicUrls", Shape: func() *Shape {
		return newShape(map[string]string{
			"url":           "The URL at which clients reach the cluster, such as https://login.example.com.",
			"cookieDomains": "The domains of the session cookie, such as example.com. Forward auth needs them.",
		})
	}}
}
