package outbound

import (
	"errors"
	"net/url"

	"sojourn/internal/realm"
)

// errTLSRequired reports a webhook URL that uses plain HTTP with a host that the operator has not
// listed.
var errTLSRequired = errors.New("the URL does not use TLS: use https, or list the host in webhooks.hosts in the configuration file " +
	"or, if that is empty, in the global setting webhooks.httpHosts")

// checkURLScheme returns an error unless rawURL uses https or the allowlist hosts names its host
// explicitly, not through a wildcard.
func checkURLScheme(hosts Hosts, rawURL string) error {
	u, err := url.Parse(rawURL)
	if err != nil {
		return errors.New("not a URL")
	}
	if u.Scheme != "https" && !hosts.listsByName(u.Hostname(), portOrDefault(u)) {
		return errTLSRequired
	}
	return nil
}

// CheckURL returns an error if the webhook's URL is invalid, or uses plain HTTP with a host that is not listed. The
// stored setting httpHosts applies only if the operator has listed no host. It never lifts SSRF protection.
func (wh *Webhooks) CheckURL(w realm.Webhook, httpHosts []string) error {
	if len(wh.hosts) == 0 {
		return checkURLScheme(NewHosts(httpHosts), w.URL)
	}
	return checkURLScheme(wh.hosts, w.URL)
}
