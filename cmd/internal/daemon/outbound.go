package daemon

import (
	"cmp"
	"errors"
	"net/url"
	"os"
	"slices"
	"strings"

	"sojourn/cmd/internal/config"
	"sojourn/http/outbound"
	"sojourn/internal/mail/smtp"
	"sojourn/internal/realm"
	"sojourn/internal/textfile"
)

// loadProxy returns the configured outbound proxy, or nil if there is none.
func loadProxy(c config.OutboundProxy, getenv func(string) string) (*outbound.Proxy, error) {
	settings, key := outbound.ProxyConfig{HTTPS: c.URL, HTTP: c.URL, User: c.User, NoProxy: c.NoProxy}, "outboundProxy.url"
	if c.FromEnvironment {
		variable := func(name string) string { return cmp.Or(getenv(name), getenv(strings.ToLower(name))) }
		settings.HTTPS, settings.HTTP, key = variable("HTTPS_PROXY"), variable("HTTP_PROXY"), "outboundProxy.fromEnvironment"
		settings.NoProxy = slices.Concat(c.NoProxy, []string{variable("NO_PROXY")})
		if settings.HTTPS == "" && settings.HTTP == "" {
			return nil, &settingError{key, errors.New("neither HTTPS_PROXY nor HTTP_PROXY is set")}
		}
	}
	var err error
	if c.PasswordFile != "" {
		if settings.Password, err = textfile.ReadPassword(c.PasswordFile); err != nil {
			return nil, &settingError{"outboundProxy.passwordFile", err}
		}
	}
	proxy, err := outbound.NewProxy(settings)
	if err != nil {
		return nil, &settingError{key, err}
	}
	return proxy, nil
}

// loadNetwork returns the settings for outbound HTTP requests: the dialer, the CA certificates and
// the proxy.
func loadNetwork(c config.Config, dial outbound.Dial) (outbound.Network, error) {
	rootCAs, err := loadRootCAs(c.CA)
	if err != nil {
		return outbound.Network{}, err
	}
	proxy, err := loadProxy(c.OutboundProxy, os.Getenv)
	return outbound.Network{Dial: dial, TLS: newClientTLSConfig(rootCAs), Proxy: proxy}, err
}

// logIgnoredProxyVariable reports that HTTPS_PROXY is set but not used. The variable applies only
// on request, because installations that have it set for other programs connect directly.
func (d *Daemon) logIgnoredProxyVariable() {
	if d.network.Proxy == nil && cmp.Or(os.Getenv("HTTPS_PROXY"), os.Getenv("https_proxy")) != "" {
		d.config.Log.Info("HTTPS_PROXY is ignored: to send outbound requests through that proxy, set outboundProxy.fromEnvironment")
	}
}

// transportTo returns a transport for requests to a URL that the operator has configured, which may
// therefore have any address.
func transportTo(network outbound.Network, rawURL string) *outbound.Transport {
	var hosts []string
	if u, err := url.Parse(rawURL); err == nil {
		hosts = []string{u.Hostname()}
	}
	return network.NewTransport(outbound.NewHosts(hosts))
}

// The defaults for SMTP authentication with OAuth.
const (
	microsoftMailScope = "https://outlook.office365.com/.default"
	googleTokenURL     = "https://oauth2.googleapis.com/token"
)

// loadMailOAuth returns the settings for SMTP authentication with OAuth. It fails if the secrets
// cannot be read.
func loadMailOAuth(c config.Mail, network outbound.Network) (*smtp.OAuth, error) {
	settings := &smtp.OAuth{TokenURL: cmp.Or(c.OAuthTokenURL, googleTokenURL), ClientID: c.OAuthClientID, Scope: c.OAuthScope}
	if c.OAuthTenant != "" {
		_, tokenURL := realm.MicrosoftEndpoints(c.OAuthTenant)
		settings.TokenURL, settings.Scope = cmp.Or(c.OAuthTokenURL, tokenURL), cmp.Or(c.OAuthScope, microsoftMailScope)
	}
	settings.Transport = transportTo(network, settings.TokenURL)
	settings.ReadSecrets = func() (clientSecret, refreshToken string, err error) {
		if clientSecret, err = readOAuthSecret("mail.oauthClientSecretFile", c.OAuthClientSecretFile); err == nil && c.OAuthRefreshTokenFile != "" {
			refreshToken, err = readOAuthSecret("mail.oauthRefreshTokenFile", c.OAuthRefreshTokenFile)
		}
		return clientSecret, refreshToken, err
	}
	_, _, err := settings.ReadSecrets()
	return settings, err
}

// readOAuthSecret reads the file that the configuration key names.
func readOAuthSecret(key, path string) (string, error) {
	text, err := textfile.ReadPassword(path)
	if text = strings.TrimSpace(text); err == nil && text == "" {
		err = errors.New("the file is empty")
	}
	if err != nil {
		return "", &settingError{key, err}
	}
	return text, nil
}
