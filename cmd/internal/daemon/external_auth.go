package daemon

import (
	"crypto/rand"
	"fmt"
	"net"
	"net/url"
	"slices"
	"strings"

	"sojourn/actors/effect"
	"sojourn/actors/idp"
	"sojourn/cmd/internal/config"
	"sojourn/cmd/internal/secret"
	"sojourn/http/outbound"
	"sojourn/http/page"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// openIdentityProviders creates the client for external identity providers, with its own connection
// pool. The client may contact only the hosts in scripts.hosts, the hosts of well-known providers
// such as Google, and this server. This server is allowed because one realm can be the identity
// provider of another.
func (d *Daemon) openIdentityProviders(listenAddr net.Addr) *idp.Client {
	c := d.config
	hosts := slices.Concat(c.Scripts.Hosts, realm.WellKnownProviderHosts())
	if self, err := url.Parse(issuerBaseURL(c.Config, listenAddr)); err == nil && self.Host != "" {
		if self.Port() == "" {
			self.Host += map[string]string{"http": ":80", "https": ":443"}[self.Scheme]
		}
		hosts = append(hosts, self.Host)
	}
	client := d.network.NewClient(outbound.NewHosts(hosts))
	d.addCleanup(withNilError(client.Close))
	return idp.New(idp.Config{SendRequest: client.Call, DefaultRedirectURI: providerRedirectURI(c.HTTP, listenAddr), Now: d.clock.Now})
}

// providerRedirectURI returns the OAuth redirect URI to which external identity providers send
// users back. Without a public URL it uses localhost instead of 127.0.0.1, because some providers
// allow plain HTTP only for localhost.
func providerRedirectURI(h config.HTTP, listenAddr net.Addr) string {
	baseURL := serverBaseURL(h, listenAddr, "localhost")
	if h.PublicURL == "" {
		baseURL = strings.Replace(baseURL, "//127.0.0.1:", "//localhost:", 1)
	}
	return baseURL + h.Path + page.ReturnPath
}

// openPushService creates the service that sends push authentication requests to phones and
// receives their responses.
func (d *Daemon) openPushService(users identity.Repository, listenAddr net.Addr) (err error) {
	c := d.config
	d.pushes, err = effect.NewPushes(effect.PushesConfig{
		Tokens: d.store.Tokens, Key: c.Secret.Original().Derive(secret.AnswerDigest), Users: users, Gateway: d.webhooks.Call,
		BaseURL: serverBaseURL(c.HTTP, listenAddr, hostname()) + c.HTTP.Path, Now: d.clock.Now, Rand: rand.Reader,
	})
	if err != nil {
		return fmt.Errorf("set up push notifications: %w", err)
	}
	return nil
}
