package daemon

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"net"
	"net/url"
	"slices"
	"strings"

	"sojourn/actors/effect"
	"sojourn/actors/idp"
	"sojourn/actors/script"
	"sojourn/cmd/internal/secret"
	"sojourn/http/outbound"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// openIdentityProviders creates the client for external identity providers, with its own connection
// pool. The client may contact only the hosts in scripts.hosts, the hosts of well-known providers
// such as Google, and this server. This server is allowed because one realm can be the identity
// provider of another.
func (d *Daemon) openIdentityProviders() *idp.Client {
	hosts := slices.Concat(d.config.Scripts.Hosts, realm.WellKnownProviderHosts())
	client := d.network.NewClient(outbound.NewHosts(hosts))
	d.addCleanup(withNilError(client.Close))
	send := func(ctx context.Context, r script.Request) (script.Response, error) {
		self := hostAndPort(d.public.issuerURL())
		if self == "" || self != hostAndPort(r.URL) {
			return client.Call(ctx, r)
		}
		toSelf := d.network.NewClient(outbound.Hosts{self}) // for this request only, because the public URL can change
		defer toSelf.Close()
		return toSelf.Call(ctx, r)
	}
	return idp.New(idp.Config{SendRequest: send, DefaultRedirectURI: d.public.providerReturnURL, Now: d.clock.Now})
}

// hostAndPort returns the lowercase HOST:PORT of an HTTP or HTTPS URL, or "" if it has no host.
func hostAndPort(rawURL string) string {
	u, err := url.Parse(rawURL)
	if err != nil || u.Host == "" {
		return ""
	}
	return net.JoinHostPort(strings.ToLower(u.Hostname()), cmp.Or(u.Port(), map[string]string{"http": "80", "https": "443"}[u.Scheme]))
}

// openPushService creates the service that sends push authentication requests to phones and
// receives their responses.
func (d *Daemon) openPushService(users identity.Repository) (err error) {
	c := d.config
	d.pushes, err = effect.NewPushes(effect.PushesConfig{
		Tokens: d.store.Tokens, Key: c.Secret.Original().Derive(secret.AnswerDigest), Users: users, Gateway: d.webhooks.Call,
		BaseURL: d.public.apiURL, Now: d.clock.Now, Rand: rand.Reader,
	})
	if err != nil {
		return fmt.Errorf("set up push notifications: %w", err)
	}
	return nil
}
