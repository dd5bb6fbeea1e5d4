package outbound

import (
	"errors"
	"net/url"

	"sojourn/internal/realm"
)

// errPlain keeps a webhook from being called.
var errPlain = errors.New("the URL does not use TLS: use https, or list the host in webhooks.hosts")

// check says why a URL is not called: without TLS it needs to be listed.
func check(hosts Hosts, text string) error {
	u, err := url.Parse(text)
	if err != nil {
		return errors.New("not a URL")
	}
	if u.Scheme != "https" && !hosts.names(u.Hostname(), portOf(u)) {
		return errPlain
	}
	return nil
}

// Check says why a webhook would not be called.
func (s *Webhooks) Check(w realm.Webhook) error { return check(s.hosts, w.URL) }
