package outbound

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"strings"
)

// maxDrainBytes is how much of a response is read and discarded, so that its connection can be reused.
const maxDrainBytes = 64 << 10

// CheckTarget returns an error if the rules for webhooks forbid requests to rawURL. It makes no DNS
// lookup, so SSRF protection can still block a URL that passes.
func (wh *Webhooks) CheckTarget(rawURL string) error {
	u, err := url.Parse(rawURL)
	if err != nil {
		return errors.New("not a URL")
	}
	if checkURLScheme(wh.hosts, rawURL) != nil {
		return newUnlistedHostError(u, "the URL does not use https")
	}
	addr, err := netip.ParseAddr(u.Hostname())
	isLocal := err == nil && isInternalAddr(addr) || strings.EqualFold(u.Hostname(), "localhost")
	if isLocal && !wh.hosts.listsByName(u.Hostname(), portOrDefault(u)) {
		return newUnlistedHostError(u, reasonLocalAddress)
	}
	return nil
}

const reasonLocalAddress = "the host has a local, link-local or cloud metadata address"

// newUnlistedHostError returns an error that gives the reason for a refusal, and the entry that allows u.
func newUnlistedHostError(u *url.URL, reason string) error {
	return fmt.Errorf("%s: to allow it, add %q to webhooks.hosts on all members", reason, net.JoinHostPort(u.Hostname(), portOrDefault(u)))
}

// PostForm makes one attempt to post a form under the rules for webhooks, and returns the response's
// status. It follows no redirect. Errors do not contain the URL's path or query.
func (wh *Webhooks) PostForm(ctx context.Context, rawURL string, form url.Values) (status int, err error) {
	if err := wh.CheckTarget(rawURL); err != nil {
		return 0, err
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, rawURL, strings.NewReader(form.Encode()))
	if err != nil {
		return 0, stripURL(err)
	}
	req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	req.Header.Set("User-Agent", "sojourn")
	resp, err := wh.client.Do(req)
	if errors.Is(err, errBlockedAddress) {
		return 0, newUnlistedHostError(req.URL, reasonLocalAddress)
	}
	if err != nil {
		return 0, stripURL(err)
	}
	defer resp.Body.Close() //nolint:errcheck // only the status matters
	_, _ = io.CopyN(io.Discard, resp.Body, maxDrainBytes)
	return resp.StatusCode, nil
}
