package outbound

import (
	"errors"
	"net/url"

	"sojourn/internal/realm"
)

// errTLSRequired reports a webhook URL that uses plain HTTP with a host that the operator has not
// listed.
var errTLSRequired = errors.New("the URL does not use TLS: use https, or list the host in webhooks.hosts")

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

// CheckURL returns an error if the webhook's URL is invalid, or uses plain HTTP with a host that
// the operator has not listed.
func (wh *Webhooks) CheckURL(w realm.Webhook) error { return checkURLScheme(wh.hosts, w.URL) }
