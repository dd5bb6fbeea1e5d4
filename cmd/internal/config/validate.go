package config

import (
	"fmt"
	"net"
	"net/mail"
	"net/netip"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/net/http/httpguts"

	"sojourn/http/wire"
	"sojourn/internal/realm"
	"sojourn/internal/users/argon2"
)

// Validate reports everything that is wrong with the values in one
// InvalidError; nil when the configuration can be served. It looks at no file
// and at no other part of the system: whether a key file can be read shows when
// it is opened.
func (c Config) Validate() error { return join(c.faults()) }

func (c Config) faults() []Fault {
	v := &verdict{}
	c.validateStores(v)
	c.HTTP.validate(v, c.Dev)
	c.Cookie.validate(v)
	c.validateCluster(v)
	if n := c.Journeys.Replicas; n != 1 && n != 3 && n != 5 {
		v.add("journeys.replicas", "%d is not allowed: use 1, 3 or 5", n)
	}
	for _, h := range c.Webhooks.Hosts {
		if h == "" || strings.ContainsAny(h, "/*@ ") {
			v.add("webhooks.hosts", "%q is not a host such as hooks.example.com or hooks.example.com:8080", h)
		}
	}
	for _, h := range c.Scripts.Hosts {
		if name := strings.TrimPrefix(h, "*"); h == "" || strings.ContainsAny(name, "/*@ ") || name != h && name != "" && name[0] != '.' {
			v.add("scripts.hosts", "%q is not a host pattern: use a form such as api.example.com, api.example.com:8443, *.example.com or *", h)
		}
	}
	c.Migration.validate(v)
	c.Mail.validate(v)
	for _, kernel := range c.Argon2.Without {
		v.oneOf("argon2.without", kernel, argon2.Kernels()...)
	}
	c.Limits.validate(v)
	c.Audit.validate(v)
	if c.Logins.Keep < 0 {
		v.add("logins.keep", "%v is negative: use a duration such as 30d", c.Logins.Keep)
	}
	if c.Logins.Most < 0 || c.Logins.Most > 100_000_000 {
		v.add("logins.most", "%d is not between 0 and 100000000", c.Logins.Most)
	}
	if at, err := url.Parse(c.Traces.Collector); c.Traces.Collector != "" && (err != nil || at.Host == "" || at.Scheme != "http" && at.Scheme != "https") {
		v.add("traces.collector", "%q is not a URL such as http://collector:4318", c.Traces.Collector)
	}
	if c.Traces.Share < 0 || c.Traces.Share > 100 {
		v.add("traces.share", "%d is not between 0 and 100", c.Traces.Share)
	}
	v.oneOf("log.level", c.Log.Level, "debug", "info", "warn", "error")
	v.oneOf("log.format", c.Log.Format, "text", "json")
	c.Metrics.validate(v)
	if c.Metrics.Addr != "" && (clash(c.Metrics.Addr, c.HTTP.Addr) || clash(c.Metrics.Addr, c.Cluster.Addr)) {
		v.add("metrics.addr", "uses the same port as http.addr or cluster.addr: choose another port")
	}
	seen := map[string]bool{}
	for i, d := range c.LDAP {
		at := fmt.Sprintf("%s[%d].", ldapKey, i)
		d.validate(v, at)
		if seen[d.Realm] {
			v.add(at+"realm", "%s already has an LDAP directory: list all of its servers in one entry", d.Realm)
		}
		seen[d.Realm] = true
	}
	return v.faults
}

func (m Metrics) validate(v *verdict) {
	if m.User == "" || strings.Contains(m.User, ":") {
		v.add("metrics.user", "%q is not valid for HTTP basic authentication: use a name without a colon", m.User)
	}
	switch {
	case m.Addr == "" && m.WithoutPassword:
		v.add("metrics.withoutPassword", "applies only to metrics.addr: set that too")
	case m.Addr == "":
	case v.hostPort("metrics.addr", m.Addr) && m.PasswordFile == "" && !m.WithoutPassword:
		v.add("metrics.addr", "set metrics.passwordFile, or set metrics.withoutPassword if anyone who can reach %s may read the metrics", m.Addr)
	}
}

func (a Audit) validate(v *verdict) {
	if a.Size < 1 {
		v.add("audit.size", "%d MiB is too small: use at least 1", a.Size)
	}
	if a.Keep < 0 {
		v.add("audit.keep", "%d is negative: use 0 or more", a.Keep)
	}
	if at, err := url.Parse(a.Syslog); a.Syslog != "" && a.Syslog != "local" && (err != nil || at.Host == "" || at.Scheme != "udp" && at.Scheme != "tcp") {
		v.add("audit.syslog", "%q is not a syslog destination: use local, or a URL such as udp://logs.example.com:514", a.Syslog)
	}
}

func (m Migration) validate(v *verdict) {
	end, err := m.End()
	if err != nil {
		v.add("migration.until", "%q is not a date: use a form such as 2027-01-31 or 2027-01-31T18:00:00Z", m.Until)
	}
	v.oneOf("migration.signing", m.Signing, "NONE", "HS256", "HS384", "HS512", "RS256", "ES256", "ES384", "ES512")
	v.oneOf("migration.encryption", m.Encryption, "NONE", "DIRECT", "AES_KEYWRAP", "RSA")
	if m.Signing == "NONE" && (m.Encryption == "NONE" || m.Encryption == "RSA") {
		v.add("migration.signing", "NONE with encryption %s lets anyone forge tokens: use a signing algorithm", m.Encryption)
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
			v.add("migration.until", "is required when AM keys are set: set the last day on which AM's tokens are accepted")
		case err == nil && !end.IsZero() && keys.needs && len(keys.files) == 0:
			v.add(keys.key, "is required: set it to a file with AM's key")
		case !keys.needs && len(keys.files) > 0:
			v.add(keys.key, "has no effect when the algorithm is NONE: remove the keys, or set the algorithm")
		case len(keys.files) > 4:
			v.add(keys.key, "has too many keys: list at most 4")
		}
	}
	for _, r := range m.Realms {
		from, to, ok := strings.Cut(r, "=")
		if !ok || !strings.HasPrefix(from, "/") || !strings.HasPrefix(to, "/") {
			v.add("migration.realms", "%q is not a realm mapping such as /customers=/alpha", r)
		}
	}
}

type verdict struct{ faults []Fault }

func (v *verdict) add(key, format string, args ...any) {
	v.faults = append(v.faults, Fault{Key: key, Message: fmt.Sprintf(format, args...)})
}

func (v *verdict) oneOf(key, value string, allowed ...string) {
	if !slices.Contains(allowed, value) {
		v.add(key, "%q is not allowed: use one of %s", value, strings.Join(allowed, ", "))
	}
}

func (v *verdict) atLeast(key string, value, least int) {
	if value < least {
		v.add(key, "%d is less than the minimum, %d", value, least)
	}
}

func (v *verdict) hostPort(key, value string) bool {
	_, port, err := net.SplitHostPort(value)
	if err != nil {
		v.add(key, "%q is not HOST:PORT, such as 127.0.0.1:8080", value)
		return false
	}
	if n, err := strconv.Atoi(port); err != nil || n < 0 || n > 65535 {
		v.add(key, "%q is not a port number between 0 and 65535", port)
		return false
	}
	return true
}

// clash reports whether only one of two addresses can be listened on.
func clash(a, b string) bool {
	host, port, err := net.SplitHostPort(a)
	other, same, err2 := net.SplitHostPort(b)
	return err == nil && err2 == nil && port == same && port != "0" && (host == other || everyAddress(host) || everyAddress(other))
}

func (c Config) validateStores(v *verdict) {
	if c.Data == "" && !c.Dev {
		v.add("data", "a data directory is required: pass --data DIR, run \"sojourn init\", or try \"sojourn serve --dev\"")
	}
	switch {
	case c.Secret != "" && c.SecretFile != "":
		v.add("secretFile", "conflicts with %sSECRET: set only one of them", envPrefix)
	case c.Secret == "" && c.SecretFile == "" && !c.Dev:
		v.add("secretFile", "a cluster secret is required: create one with \"sojourn keys new FILE\" and pass --secret FILE")
	}
	if c.UserSuffix == "" {
		v.add("userSuffix", "must not be empty")
	}
	if c.Encryption.KeyFile != "" && !c.Encryption.Enabled {
		v.add("encryption.keyFile", "has no effect without encryption: set encryption.enabled, or remove the key file")
	}
}

func (h HTTP) validate(v *verdict, dev bool) {
	v.hostPort("http.addr", h.Addr)
	if dev && !loopback(h.Addr) {
		v.add("http.addr", "--dev listens only on loopback, not on %q: use 127.0.0.1, or omit --dev", h.Addr)
	}
	if len(h.Path) < 2 || h.Path[0] != '/' || strings.HasSuffix(h.Path, "/") || strings.ContainsAny(h.Path, "?#% {}") || strings.Contains(h.Path, "//") {
		v.add("http.path", "%q is not a path such as /am", h.Path)
	}
	if (h.TLSCert == "") != (h.TLSKey == "") {
		v.add("http.tlsCert", "set both tlsCert and tlsKey, or neither")
	}
	if h.PublicURL != "" && !site(h.PublicURL) {
		v.add("http.publicURL", "%q is not a URL without a path, such as https://login.example.com", h.PublicURL)
	}
	if h.HSTS < 0 {
		v.add("http.hsts", "%s is negative: use 0s to disable HSTS", h.HSTS)
	}
	for _, o := range h.Origins {
		if _, err := wire.ParseOrigin(o); err != nil {
			v.add("http.origins", "%v", err)
		}
	}
	for _, p := range h.Proxies {
		if _, err := netip.ParsePrefix(p); err != nil {
			if _, err := netip.ParseAddr(p); err != nil {
				v.add("http.proxies", "%q is not an IP address or a network such as 10.0.0.0/8", p)
			}
		}
	}
}

func loopback(hostPort string) bool {
	host, _, _ := net.SplitHostPort(hostPort)
	addr, err := netip.ParseAddr(host)
	return host == "localhost" || err == nil && addr.IsLoopback()
}

// site reports whether text is http[s]://host[:port] and nothing else.
func site(text string) bool {
	u, err := url.Parse(text)
	return err == nil && (u.Scheme == "http" || u.Scheme == "https") &&
		u.Host != "" && !strings.Contains(u.Host, "*") && u.User == nil && text == u.Scheme+"://"+u.Host
}

func (c Cookie) validate(v *verdict) {
	names := map[string]string{"cookie.name": c.Name, "cookie.lbName": c.LBName, "cookie.lbValue": c.LBValue}
	for _, key := range []string{"cookie.name", "cookie.lbName", "cookie.lbValue"} {
		if !httpguts.ValidHeaderFieldName(names[key]) {
			v.add(key, "%q is empty or not valid in a cookie: use letters, digits, - and _", names[key])
		}
	}
	if c.Name == c.LBName {
		v.add("cookie.lbName", "is the same as cookie.name: choose another name")
	}
	made := realm.Cookies{Secure: c.Secure, HTTPOnly: c.HTTPOnly, Domains: c.Domains}
	for _, key := range []string{"cookie.name", "cookie.lbName"} {
		if err := made.CheckName(names[key]); err != nil {
			v.add(key, "%v", err)
		}
	}
	v.oneOf("cookie.sameSite", c.SameSite, "off", "lax", "strict", "none")
	if c.SameSite == "none" && !c.Secure {
		v.add("cookie.sameSite", "browsers reject a SameSite=None cookie without the Secure attribute: set cookie.secure")
	}
	for _, d := range c.Domains {
		if d == "" || strings.ContainsAny(d, "/:;, \t\r\n") {
			v.add("cookie.domains", "%q is not a domain such as example.com", d)
		}
	}
}

func (l Limits) validate(v *verdict) {
	for _, x := range []struct {
		key         string
		value, from Size
	}{
		{"limits.body", l.Body, 4 << 10},
		{"limits.adminBody", l.AdminBody, 4 << 10},
		{"limits.header", l.Header, 4 << 10},
		{"limits.minFreeDisk", l.MinFreeDisk, 16 << 20},
	} {
		if x.value < x.from {
			v.add(x.key, "%s is less than the minimum, %s", x.value, x.from)
		}
	}
	for _, x := range []struct {
		key   string
		value time.Duration
	}{
		{"limits.headerTime", l.HeaderTime},
		{"limits.readTime", l.ReadTime},
		{"limits.writeTime", l.WriteTime},
		{"limits.idleTime", l.IdleTime},
		{"limits.requestTime", l.RequestTime},
		{"limits.drainTime", l.DrainTime},
		{"limits.handoverTime", l.HandoverTime},
	} {
		if x.value < 10*time.Millisecond || x.value > time.Hour {
			v.add(x.key, "%s is not between 10ms and 1h", x.value)
		}
	}
	if l.NoticeTime < 0 || l.NoticeTime > l.HandoverTime {
		v.add("limits.noticeTime", "%s is not between 0s and limits.handoverTime, %s", l.NoticeTime, l.HandoverTime)
	}
	v.atLeast("limits.connections", l.Connections, 1)
	v.atLeast("limits.streams", l.Streams, 1)
	v.atLeast("limits.requests", l.Requests, 2)
	v.atLeast("limits.reserved", l.Reserved, 1)
	if l.Reserved >= l.Requests {
		v.add("limits.reserved", "reserving %d of %d requests leaves none for new logins: use less than limits.requests", l.Reserved, l.Requests)
	}
	v.atLeast("limits.hashWorkers", l.HashWorkers, 0)
	v.atLeast("limits.hashQueue", l.HashQueue, 1)
	v.atLeast("limits.journeys", l.Journeys, 1)
	v.atLeast("limits.sessions", l.Sessions, 1)
}

func (d LDAP) validate(v *verdict, at string) {
	if !strings.HasPrefix(d.Realm, "/") || d.Realm != "/" && strings.HasSuffix(d.Realm, "/") {
		v.add(at+"realm", "%q is not a realm such as / or /alpha", d.Realm)
	}
	if len(d.Servers) == 0 {
		v.add(at+"servers", "at least one server is required, such as ldaps://ldap.example.com:636")
	}
	for _, s := range d.Servers {
		u, err := url.Parse(s)
		switch {
		case err != nil || u.Host == "" || u.Scheme != "ldap" && u.Scheme != "ldaps":
			v.add(at+"servers", "%q is not a URL such as ldap://host:389 or ldaps://host:636", s)
		case u.Scheme == "ldaps" && d.StartTLS:
			v.add(at+"startTLS", "%s already uses TLS: remove startTLS, or use ldap://", s)
		case u.Scheme == "ldap" && !d.StartTLS && !d.Plaintext:
			v.add(at+"servers", "%s would send passwords unencrypted: use ldaps:// or set startTLS, or set plaintext to allow it", s)
		}
	}
	if d.BaseDN == "" {
		v.add(at+"baseDN", "is required, such as ou=people,dc=example,dc=com")
	}
	if (d.BindDN == "") != (d.PasswordFile == "") {
		v.add(at+"bindDN", "set both bindDN and passwordFile, or neither")
	}
	if d.UserAttribute == "" {
		v.add(at+"userAttribute", "is required, such as uid")
	}
	if !strings.HasPrefix(d.Filter, "(") || !strings.HasSuffix(d.Filter, ")") {
		v.add(at+"filter", "%q is not a filter such as (objectClass=person)", d.Filter)
	}
	v.atLeast(at+"connections", d.Connections, 1)
	if d.Timeout <= 0 {
		v.add(at+"timeout", "must be positive")
	}
}

func (m Mail) validate(v *verdict) {
	v.oneOf("mail.tls", m.TLS, "starttls", "tls", "none")
	if m.Port < 0 || m.Port > 65535 {
		v.add("mail.port", "%d is not a port number between 0 and 65535", m.Port)
	}
	if (m.User == "") != (m.PasswordFile == "") {
		v.add("mail.user", "set both user and passwordFile, or neither")
	}
	if m.User != "" && m.TLS == "none" {
		v.add("mail.tls", "the SMTP password is never sent unencrypted: use starttls or tls")
	}
	if m.Host == "" {
		if m.User != "" || m.From != "" || m.CAFile != "" {
			v.add("mail.host", "is required when other mail keys are set: set it to your SMTP server")
		}
		return
	}
	if strings.ContainsAny(m.Host, ":/@ ") {
		v.add("mail.host", "%q is not a host name: set only the name here, and the port in mail.port", m.Host)
	}
	if _, err := mail.ParseAddress(m.From); err != nil {
		v.add("mail.from", "%q is not a sender such as Accounts <no-reply@example.com>", m.From)
	}
}
