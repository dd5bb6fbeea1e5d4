package config

import (
	"net"
	"net/mail"
	"net/url"
	"strings"
)

const letsEncrypt = "https://acme-v02.api.letsencrypt.org/directory"

// ACME configures automatic HTTPS with a certificate from an ACME certificate authority (CA).
type ACME struct {
	// Enabled serves HTTPS with a certificate for the host name in HTTP.PublicURL. Default false.
	Enabled bool `yaml:"enabled"`
	// AcceptTerms agrees to the CA's terms of service, which Enabled requires. Default false.
	AcceptTerms bool `yaml:"acceptTerms"`
	// Directory is the directory URL of the CA. Default: Let's Encrypt.
	Directory string `yaml:"directory"`
	// Email is the contact address of the account at the CA. Default: none.
	Email string `yaml:"email"`
}

func (a ACME) validate(v *validator, h HTTP) {
	if !a.Enabled {
		return
	}
	if h.TLSCert != "" {
		v.addProblem("acme.enabled", "conflicts with http.tlsCert: set only one of them")
	}
	if host := h.PublicHost(); !h.UsesHTTPS() || !isDomainName(host) {
		v.addProblem("http.publicURL", "ACME needs an https URL with a domain name, such as https://login.example.com; write an international name in Punycode")
	}
	if !a.AcceptTerms {
		v.addProblem("acme.acceptTerms", "is required: read the terms of service of the CA (for Let's Encrypt, https://letsencrypt.org/repository/), and set this to agree")
	}
	if u, err := url.Parse(a.Directory); err != nil || u.Scheme != "https" || u.Host == "" {
		v.addProblem("acme.directory", "%q is not an https URL such as %s", a.Directory, letsEncrypt)
	}
	if parsed, err := mail.ParseAddress(a.Email); a.Email != "" && (err != nil || parsed.Address != a.Email) {
		v.addProblem("acme.email", "%q is not an email address such as ops@example.com", a.Email)
	}
}

// isDomainName reports whether a certificate can have host as a DNS name.
func isDomainName(host string) bool {
	const characters = "abcdefghijklmnopqrstuvwxyz0123456789.-"
	return host != "" && net.ParseIP(host) == nil && !strings.HasSuffix(host, ".") && strings.Trim(strings.ToLower(host), characters) == ""
}
