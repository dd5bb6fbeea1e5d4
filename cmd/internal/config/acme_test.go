package config

import "testing"

func TestACMESettings(t *testing.T) {
	for name, tc := range map[string]struct {
		change  func(*Config)
		wantKey string
	}{
		"valid":              {func(*Config) {}, ""},
		"terms not accepted": {func(c *Config) { c.ACME.AcceptTerms = false }, "acme.acceptTerms"},
		"certificate file":   {func(c *Config) { c.HTTP.TLSCert = "tls.crt" }, "acme.enabled"},
		"no public URL":      {func(c *Config) { c.HTTP.PublicURL = "" }, "http.publicURL"},
		"plain HTTP":         {func(c *Config) { c.HTTP.PublicURL = "http://login.example.com" }, "http.publicURL"},
		"IP address":         {func(c *Config) { c.HTTP.PublicURL = "https://192.0.2.1" }, "http.publicURL"},
		"not in Punycode":    {func(c *Config) { c.HTTP.PublicURL = "https://bücher.example" }, "http.publicURL"},
		"plain directory":    {func(c *Config) { c.ACME.Directory = "http://ca.example/dir" }, "acme.directory"},
		"email with a name":  {func(c *Config) { c.ACME.Email = "Ops <ops@example.com>" }, "acme.email"},
	} {
		c := Default()
		c.HTTP.PublicURL = "https://Login.example.com"
		c.ACME.Enabled = true
		c.ACME.AcceptTerms = true
		tc.change(&c)
		var v validator
		var got string
		if c.ACME.validate(&v, c.HTTP); len(v.problems) > 0 {
			got = v.problems[0].Key
		}
		if got != tc.wantKey {
			t.Errorf("%s: the problem is with %q, want %q", name, got, tc.wantKey)
		}
	}
}
