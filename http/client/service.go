package client

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"time"

	"sojourn/http/wire"
)

// Service holds the credentials of an OAuth client that has an administrative role.
type Service struct {
	// Realm is the client's realm, such as "/alpha". Empty means the top-level realm.
	Realm  string
	ID     string
	Secret wire.Password
}

// serviceToken is an access token of Config.Service.
type serviceToken struct {
	value   string
	renewAt time.Time
}

// bearerToken returns the token for administrative calls, or "" if they use a session or no credential.
func (c *Client) bearerToken(ctx context.Context) (string, error) {
	switch {
	case c.cfg.Session != "":
		return "", nil
	case c.cfg.Service.ID == "":
		return string(c.cfg.Operator), nil
	}
	if cached := c.serviceToken.Load(); cached != nil && time.Now().Before(cached.renewAt) {
		return cached.value, nil
	}
	service := c.cfg.Service
	form := url.Values{"grant_type": {"client_credentials"}, "scope": {wire.ScopeAdmin}, "client_id": {service.ID}, "client_secret": {string(service.Secret)}}
	requested := time.Now().Round(0) // the monotonic clock can stop while the machine sleeps
	issued, err := doJSON[struct {
		Token   string `json:"access_token"`
		Seconds int64  `json:"expires_in"`
	}](ctx, c, request{
		method: http.MethodPost, path: "/oauth2" + strings.TrimPrefix(realmPath(service.Realm), "/json") + "/access_token",
		contentType: "application/x-www-form-urlencoded", body: []byte(form.Encode()),
	})
	if refusal, ok := errors.AsType[*Error](err); ok && refusal.Status < http.StatusInternalServerError && refusal.Status != http.StatusTooManyRequests {
		refusal.Status = http.StatusUnauthorized // callers would take a 404 for the answer to their own request
	}
	if err != nil {
		return "", fmt.Errorf("get a token for the client %s: %w", service.ID, err)
	}
	c.serviceToken.Store(&serviceToken{value: issued.Token, renewAt: requested.Add(time.Duration(issued.Seconds) * time.Second / 2)})
	return issued.Token, nil
}
