package daemon

import (
	"crypto/rand"
	"fmt"
	"net"
	"net/url"
	"slices"
	"strings"
	"time"

	"sojourn/actors/effect"
	"sojourn/actors/idp"
	"sojourn/cmd/internal/config"
	"sojourn/cmd/internal/secret"
	"sojourn/http/outbound"
	"sojourn/http/page"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// openProviders makes what asks identity providers. It has connections of its own, and beside the hosts that scripts
// may call those of the templates, and this server: one realm may vouch to another.
func (d *Daemon) openProviders(dial outbound.Dial, port net.Addr) *idp.Client {
	c := d.config
	hosts := slices.Concat(c.Scripts.Hosts, realm.WellKnownProviderHosts())
	if own, err := url.Parse(issuingSite(c.Config, port)); err == nil && own.Host != "" {
		if own.Port() == "" {
			own.Host += map[string]string{"http": ":80", "https": ":443"}[own.Scheme]
		}
		hosts = append(hosts, own.Host)
	}
	client := outbound.NewClient(outbound.NewHosts(hosts), dial, d.trust())
	d.atEnd(surely(client.Close))
	return idp.New(idp.Config{SendRequest: client.Call, DefaultRedirectURI: returnTo(c.HTTP, port), Now: time.Now})
}

// returnTo is where providers send people back to. Without TLS some take no other host than localhost.
func returnTo(h config.HTTP, port net.Addr) string {
	site := ownSite(h, port, "localhost")
	if h.PublicURL == "" {
		site = strings.Replace(site, "//127.0.0.1:", "//localhost:", 1)
	}
	return site + h.Path + page.ReturnPath
}

// openPushes makes what asks phones, and takes their answers.
func (d *Daemon) openPushes(users identity.Repository, port net.Addr) (err error) {
	c := d.config
	d.pushes, err = effect.NewPushes(effect.PushesConfig{
		Tokens: d.store.Tokens, Key: c.Secret.First().Derive(secret.AnswerDigest), Users: users, Gateway: d.webhooks.Call,
		BaseURL: ownSite(c.HTTP, port, hostname()) + c.HTTP.Path, Now: time.Now, Rand: rand.Reader,
	})
	if err != nil {
		return fmt.Errorf("set up push notifications: %w", err)
	}
	return nil
}
