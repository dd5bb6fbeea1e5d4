package cli

import (
	"cmp"
	"crypto/rand"
	"fmt"
	"net/url"
	"time"

	"github.com/spf13/pflag"

	"sojourn/actors/account"
	"sojourn/actors/journey"
	"sojourn/cmd/internal/cli/command"
	"sojourn/cmd/internal/config"
	"sojourn/cmd/internal/daemon"
	"sojourn/http/console/ui"
	"sojourn/internal/realm"
)

// setupLinkLifetime is how long the link for the first administrator is valid.
const setupLinkLifetime = 24 * time.Hour

// domainFlags holds the flags of "sojourn init" that set up a server for a public domain name.
type domainFlags struct {
	domain      string
	acceptTerms bool
	directory   string
	proxies     string
	admin       string
}

func (f *domainFlags) addTo(fs *pflag.FlagSet) {
	fs.StringVar(&f.domain, "domain", "", "serve HTTPS at this domain `name`, and print the link for the first administrator; implies --yes")
	fs.BoolVar(&f.acceptTerms, "accept-terms", false, "agree to the terms of service of the certificate authority")
	fs.StringVar(&f.directory, "acme-directory", "", "directory `URL` of an ACME certificate authority (default: Let's Encrypt)")
	fs.StringVar(&f.proxies, "proxy", "", "comma-separated IP `addresses` of reverse proxies that terminate TLS, instead of ACME")
	fs.StringVar(&f.admin, "admin", "", "`username` of the first administrator (default: "+daemon.DemoAdmin+", or none with --join)")
}

// apply adds the configuration keys that the flags stand for to values.
func (f domainFlags) apply(values map[string]string) error {
	switch {
	case f == domainFlags{}:
		return nil
	case f.domain == "":
		return command.UsageErrorf("--accept-terms, --acme-directory, --proxy and --admin need --domain")
	case !isHost(f.domain):
		return command.UsageErrorf("--domain: %q is not a domain name such as login.example.com", f.domain)
	case values["http.publicURL"] != "":
		return command.UsageErrorf("--domain sets the public URL: omit --public-url")
	case f.proxies != "" && (f.acceptTerms || f.directory != ""):
		return command.UsageErrorf("with --proxy, the proxy has the certificate: omit --accept-terms and --acme-directory")
	case f.proxies != "":
		values["http.proxies"] = f.proxies
	case !f.acceptTerms:
		return command.UsageErrorf("--domain gets a certificate by ACME: pass --accept-terms to agree to the terms of the certificate authority " +
			"(for Let's Encrypt, https://letsencrypt.org/repository/), or --proxy if a reverse proxy terminates TLS")
	default:
		values["acme.enabled"] = "true"
		values["acme.acceptTerms"] = "true"
		values["http.addr"] = cmp.Or(values["http.addr"], "0.0.0.0:443")
		if f.directory != "" {
			values["acme.directory"] = f.directory
		}
	}
	values["http.publicURL"] = "https://" + f.domain
	values["setup.administrator"] = f.admin
	if f.admin == "" && values["cluster.join"] == "" { // in a cluster, only one member's link could work
		values["setup.administrator"] = daemon.DemoAdmin
	}
	return nil
}

// isHost reports whether s is a host name with an optional port.
func isHost(s string) bool {
	u, err := url.Parse("https://" + s)
	return err == nil && u.Host == s
}

// newSetupLink returns the link for the administrator in values, or "" if there is none. It adds the
// keys with which the server recognizes that link to values.
func newSetupLink(values map[string]string) (string, error) {
	name := values["setup.administrator"]
	if name == "" {
		return "", nil
	}
	if daemon.HasStore(values["data"]) {
		return "", fmt.Errorf("--domain sets up a new server, but %s already has data: set http.publicURL and acme in that server's configuration instead", values["data"])
	}
	token, hash, err := account.NewInvitationToken(rand.Reader, name)
	if err != nil {
		return "", err
	}
	values["setup.linkHash"] = hash.String()
	values["setup.expires"] = time.Now().Add(setupLinkLifetime).UTC().Format(time.RFC3339)
	base := values["http.publicURL"] + config.Default().HTTP.Path
	return journey.Link{Realm: realm.Root, ID: journey.SuspendedID(token), Goto: base + ui.Path}.URL(base + "/XUI/")
}
