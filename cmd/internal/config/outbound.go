package config

import (
	"cmp"
	"net/url"
	"strings"
)

// OutboundProxy configures the forward proxy for the HTTP requests that a member sends.
type OutboundProxy struct {
	// URL is the proxy's URL, such as http://proxy.example.com:3128. Default: none.
	URL string `yaml:"url"`
	// FromEnvironment uses the variables HTTPS_PROXY, HTTP_PROXY and NO_PROXY instead of URL.
	// Default false.
	FromEnvironment bool `yaml:"fromEnvironment"`
	// User and PasswordFile are the credentials for Basic authentication at the proxy. Default:
	// none.
	User         string `yaml:"user"`
	PasswordFile string `yaml:"passwordFile"`
	// NoProxy lists the hosts, domains and IP ranges that are reached directly. Default: none.
	NoProxy []string `yaml:"noProxy"`
}

func (p OutboundProxy) validate(v *validator) {
	switch u, err := url.Parse(p.URL); { // the messages do not quote the URL, which may contain a password
	case p.URL == "":
		if !p.FromEnvironment && (p.User != "" || len(p.NoProxy) > 0) {
			v.addProblem("outboundProxy.url", "is required when other outboundProxy keys are set")
		}
	case p.FromEnvironment:
		v.addProblem("outboundProxy.url", "set either url or fromEnvironment, not both")
	case strings.Contains(p.URL, "@"):
		v.addProblem("outboundProxy.url", "must not contain credentials: use outboundProxy.user and outboundProxy.passwordFile")
	case err != nil || u.Hostname() == "" || u.Scheme != "http" && u.Scheme != "https" || strings.Trim(u.Path, "/") != "":
		v.addProblem("outboundProxy.url", "is not a URL such as http://proxy.example.com:3128")
	}
	if (p.User == "") != (p.PasswordFile == "") {
		v.addProblem("outboundProxy.user", "set both user and passwordFile, or neither")
	}
}

// UsesOAuth reports whether the member authenticates to the SMTP server with XOAUTH2.
func (m Mail) UsesOAuth() bool {
	return cmp.Or(m.OAuthClientID, m.OAuthClientSecretFile, m.OAuthTenant, m.OAuthRefreshTokenFile, m.OAuthTokenURL, m.OAuthScope) != ""
}

// validateCredentials checks the keys for SMTP authentication, with either a password or OAuth.
func (m Mail) validateCredentials(v *validator) {
	switch u, err := url.Parse(m.OAuthTokenURL); {
	case !m.UsesOAuth():
		if (m.User == "") != (m.PasswordFile == "") {
			v.addProblem("mail.user", "set both user and passwordFile, or neither")
		}
	case m.PasswordFile != "":
		v.addProblem("mail.passwordFile", "is not used with OAuth: remove it, or remove the mail.oauth keys")
	case m.User == "":
		v.addProblem("mail.user", "is required with OAuth: set it to the address of the mailbox that sends")
	case m.OAuthClientID == "" || m.OAuthClientSecretFile == "":
		v.addProblem("mail.oauthClientID", "set both oauthClientID and oauthClientSecretFile")
	case m.OAuthTenant == "" && m.OAuthRefreshTokenFile == "" && m.OAuthTokenURL == "":
		v.addProblem("mail.oauthTenant", "set oauthTenant for Microsoft 365, oauthRefreshTokenFile for Google, or oauthTokenURL")
	case m.OAuthTokenURL != "" && (err != nil || u.Scheme != "https" || u.Host == "" || u.User != nil):
		v.addProblem("mail.oauthTokenURL", "is not an https URL without credentials")
	}
}
