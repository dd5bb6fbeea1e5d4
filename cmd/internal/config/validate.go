package config

import (
	"fmt"
	"net"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"sojourn/internal/realm"
	"sojourn/internal/users/argon2"
)

// Validate returns an *InvalidError with all invalid values, or nil if the configuration is valid.
// It does no I/O, so an unreadable key file is detected only when the file is opened.
func (c Config) Validate() error { return newInvalidError(c.findProblems()) }

// findProblems validates every section of the configuration and returns all problems that it finds.
func (c Config) findProblems() []Problem {
	v := &validator{}
	c.validateDataAndSecret(v)
	c.HTTP.validate(v, c.Dev)
	c.ACME.validate(v, c.HTTP)
	c.Cookie.validate(v)
	c.validateCluster(v)
	if n := c.Journeys.Replicas; n != 1 && n != 3 && n != 5 {
		v.addProblem("journeys.replicas", "%d is not allowed: use 1, 3 or 5", n)
	}
	for _, h := range c.Webhooks.Hosts {
		if err := realm.CheckWebhookHost(h); err != nil {
			v.addProblem("webhooks.hosts", "%v", err)
		}
	}
	for _, h := range c.Scripts.Hosts {
		if name := strings.TrimPrefix(h, "*"); h == "" || strings.ContainsAny(name, "/*@ ") || name != h && name != "" && name[0] != '.' {
			v.addProblem("scripts.hosts", "%q is not a host pattern: use a form such as api.example.com, api.example.com:8443, *.example.com or *", h)
		}
	}
	c.OutboundProxy.validate(v)
	c.Migration.validate(v)
	c.Mail.validate(v)
	for _, kernel := range c.Argon2.DisabledKernels {
		v.checkOneOf("argon2.without", kernel, argon2.Kernels()...)
	}
	c.Limits.validate(v)
	c.Audit.validate(v)
	c.Setup.validate(v)
	if c.Logins.Retention < 0 {
		v.addProblem("logins.keep", "%v is negative: use a duration such as 30d", c.Logins.Retention)
	}
	if c.Logins.MaxRecords < 0 || c.Logins.MaxRecords > 100_000_000 {
		v.addProblem("logins.most", "%d is not between 0 and 100000000", c.Logins.MaxRecords)
	}
	if prefix, err := url.Parse(c.Traces.Collector); c.Traces.Collector != "" && (err != nil || prefix.Host == "" || prefix.Scheme != "http" && prefix.Scheme != "https") {
		v.addProblem("traces.collector", "%q is not a URL such as http://collector:4318", c.Traces.Collector)
	}
	if c.Traces.SamplePercent < 0 || c.Traces.SamplePercent > 100 {
		v.addProblem("traces.share", "%d is not between 0 and 100", c.Traces.SamplePercent)
	}
	v.checkOneOf("log.level", c.Log.Level, "debug", "info", "warn", "error")
	v.checkOneOf("log.format", c.Log.Format, "text", "json")
	c.Metrics.validate(v)
	if c.Metrics.Addr != "" && (listenAddrsConflict(c.Metrics.Addr, c.HTTP.Addr) || listenAddrsConflict(c.Metrics.Addr, c.Cluster.Addr)) {
		v.addProblem("metrics.addr", "uses the same port as http.addr or cluster.addr: choose another port")
	}
	seen := map[string]bool{}
	for i, d := range c.LDAP {
		prefix := fmt.Sprintf("%s[%d].", ldapKey, i)
		validateLDAP(v, prefix, d)
		if seen[d.Realm] {
			v.addProblem(prefix+"realm", "%s already has an LDAP directory: list all of its servers in one entry", d.Realm)
		}
		seen[d.Realm] = true
	}
	return v.problems
}

func (m Migration) validate(v *validator) {
	end, err := m.Deadline()
	if err != nil {
		v.addProblem("migration.until", "%q is not a date: use a form such as 2027-01-31 or 2027-01-31T18:00:00Z", m.Until)
	}
	v.checkOneOf("migration.signing", m.Signing, "NONE", "HS256", "HS384", "HS512", "RS256", "ES256", "ES384", "ES512")
	v.checkOneOf("migration.encryption", m.Encryption, "NONE", "DIRECT", "AES_KEYWRAP", "RSA")
	if m.Signing == "NONE" && (m.Encryption == "NONE" || m.Encryption == "RSA") {
		v.addProblem("migration.signing", "NONE with encryption %s lets anyone forge tokens: use a signing algorithm", m.Encryption)
	}
	for _, keys := range []struct {
		key   string
		files []string
		needs bool
	}{
		{"migration.signingKeys", m.SigningKeys, m.Signing != "NONE"},
		{"migration.encryptionKeys", m.EncryptionKeys, m.Encryption != "NONE"},
	} {
		switch {
		case err == nil && end.IsZero() && len(keys.files) > 0:
			v.addProblem("migration.until", "is required when AM keys are set: set the last day on which AM's tokens are accepted")
		case err == nil && !end.IsZero() && keys.needs && len(keys.files) == 0:
			v.addProblem(keys.key, "is required: set it to a file with AM's key")
		case !keys.needs && len(keys.files) > 0:
			v.addProblem(keys.key, "has no effect when the algorithm is NONE: remove the keys, or set the algorithm")
		case len(keys.files) > 4:
			v.addProblem(keys.key, "has too many keys: list at most 4")
		}
	}
	for _, r := range m.Realms {
		from, to, ok := strings.Cut(r, "=")
		if !ok || !strings.HasPrefix(from, "/") || !strings.HasPrefix(to, "/") {
			v.addProblem("migration.realms", "%q is not a realm mapping such as /customers=/alpha", r)
		}
	}
}

// validator collects the problems that are found while a configuration is validated.
type validator struct{ problems []Problem }

func (v *validator) addProblem(key, format string, args ...any) {
	v.problems = append(v.problems, Problem{Key: key, Message: fmt.Sprintf(format, args...)})
}

func (v *validator) checkOneOf(key, value string, allowed ...string) {
	if !slices.Contains(allowed, value) {
		v.addProblem(key, "%q is not allowed: use one of %s", value, strings.Join(allowed, ", "))
	}
}

func (v *validator) checkMin(key string, value, minValue int) {
	if value < minValue {
		v.addProblem(key, "%d is less than the minimum, %d", value, minValue)
	}
}

// checkHostPort reports whether value is a HOST:PORT with a valid port number. If not, it records a
// problem for key.
func (v *validator) checkHostPort(key, value string) bool {
	_, port, err := net.SplitHostPort(value)
	if err != nil {
		v.addProblem(key, "%q is not HOST:PORT, such as 127.0.0.1:8080", value)
		return false
	}
	if n, err := strconv.Atoi(port); err != nil || n < 0 || n > 65535 {
		v.addProblem(key, "%q is not a port number between 0 and 65535", port)
		return false
	}
	return true
}

// listenAddrsConflict reports whether two HOST:PORT addresses cannot both be listened on: they have
// the same nonzero port, and either the same host or a wildcard host.
func listenAddrsConflict(a, b string) bool {
	host, port, err := net.SplitHostPort(a)
	otherHost, otherPort, err2 := net.SplitHostPort(b)
	return err == nil && err2 == nil && port == otherPort && port != "0" && (host == otherHost || isWildcardHost(host) || isWildcardHost(otherHost))
}

// validateDataAndSecret records problems with the data directory, the cluster secret, the user ID
// suffix and the encryption key file.
func (c Config) validateDataAndSecret(v *validator) {
	if c.Data == "" && !c.Dev {
		v.addProblem("data", "a data directory is required: pass --data DIR, run \"sojourn init\", or try \"sojourn serve --dev\"")
	}
	switch {
	case c.Secret != "" && c.SecretFile != "":
		v.addProblem("secretFile", "conflicts with %sSECRET: set only one of them", envPrefix)
	case c.Secret == "" && c.SecretFile == "" && !c.Dev:
		v.addProblem("secretFile", "a cluster secret is required: create one with \"sojourn keys new FILE\" and pass --secret FILE")
	}
	if c.UserSuffix == "" {
		v.addProblem("userSuffix", "must not be empty")
	}
	if c.Encryption.KeyFile != "" && !c.Encryption.Enabled {
		v.addProblem("encryption.keyFile", "has no effect without encryption: set encryption.enabled, or remove the key file")
	}
}
