package config

import (
	"net/mail"
	"strings"
)

// Mail configures the SMTP server through which journeys send email.
type Mail struct {
	// Host is the host name of the SMTP server. Default: the server that is stored in the cluster, if any.
	Host string `yaml:"host"`
	// Port is the port of the SMTP server. The default, 0, selects the port by TLS mode: 587 for
	// "starttls", 465 for "tls" and 25 for "none".
	Port int `yaml:"port"`
	// TLS selects how the SMTP connection is encrypted: "starttls", "tls" (implicit TLS), or
	// "none", which is suitable only for a server on this machine. There is no fallback to an
	// unencrypted connection. Default starttls.
	TLS string `yaml:"tls"`
	// MaxPerMinute limits the emails that the cluster sends to one SMTP server, not counting login codes
	// and links. Set it below the server's rate limit to leave room for those. Default 0: the cluster
	// slows down only when the server refuses an email.
	MaxPerMinute int `yaml:"maxPerMinute"`
	// CAFile is the path of a PEM file with the CA certificates to trust for the SMTP server.
	// Default: the system's certificates and those in Config.CA.
	CAFile string `yaml:"caFile"`
	// User and PasswordFile are the credentials for SMTP authentication. Default: none, and the
	// member does not authenticate.
	User         string `yaml:"user"`
	PasswordFile string `yaml:"passwordFile"`
	// The OAuth keys authenticate User with XOAUTH2 instead of a password. OAuthTenant selects
	// Microsoft's token endpoint and scope; otherwise the token endpoint is Google's. Without
	// OAuthRefreshTokenFile, the member uses the client credentials grant. Default: none.
	OAuthClientID         string `yaml:"oauthClientID"`
	OAuthClientSecretFile string `yaml:"oauthClientSecretFile"`
	OAuthTenant           string `yaml:"oauthTenant"`
	OAuthRefreshTokenFile string `yaml:"oauthRefreshTokenFile"`
	OAuthTokenURL         string `yaml:"oauthTokenURL"`
	OAuthScope            string `yaml:"oauthScope"`
	// From is the sender address for emails whose template specifies none, such as "Accounts
	// <no-reply@example.com>". It is required if Host is set.
	From string `yaml:"from"`
}

func (m Mail) validate(v *validator) {
	v.checkOneOf("mail.tls", m.TLS, "starttls", "tls", "none")
	if m.MaxPerMinute < 0 {
		v.addProblem("mail.maxPerMinute", "%d is negative: use 0 for no limit", m.MaxPerMinute)
	}
	if m.Port < 0 || m.Port > 65535 {
		v.addProblem("mail.port", "%d is not a port number between 0 and 65535", m.Port)
	}
	m.validateCredentials(v)
	if m.User != "" && m.TLS == "none" {
		v.addProblem("mail.tls", "the SMTP password is never sent unencrypted: use starttls or tls")
	}
	if m.Host == "" {
		if m.User != "" || m.From != "" || m.CAFile != "" {
			v.addProblem("mail.host", "is required when other mail keys are set: set it to your SMTP server")
		}
		return
	}
	if strings.ContainsAny(m.Host, ":/@ ") {
		v.addProblem("mail.host", "%q is not a host name: set only the name here, and the port in mail.port", m.Host)
	}
	if _, err := mail.ParseAddress(m.From); err != nil {
		v.addProblem("mail.from", "%q is not a sender such as Accounts <no-reply@example.com>", m.From)
	}
}
