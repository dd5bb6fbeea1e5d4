package config

import (
	"net/url"
	"strings"
	"time"

	"sojourn/cmd/internal/secret"
)

// Config is the configuration of one member (server process). The yaml tags give the keys of the
// configuration file. A key's environment variable is SOJOURN_ followed by the key in upper snake
// case: http.path is SOJOURN_HTTP_PATH. In a variable, list items are separated by commas. The ldap
// list can be set only in the file.
type Config struct {
	// Name identifies this member in listings and logs. Default: the host name.
	Name string `yaml:"name"`
	// Data is the data directory, where the member stores everything. It is required, except with
	// --dev, which defaults to a temporary directory that is removed on exit.
	Data string `yaml:"data"`
	// SecretFile is the path of the file with the cluster secret, as created by "sojourn keys new".
	SecretFile string `yaml:"secretFile"`
	// SecretShared allows the file with the cluster secret to be readable by other users of the
	// machine, which is otherwise an error. Some platforms mount secrets that way. Default false.
	SecretShared bool `yaml:"secretShared"`
	// Secret is the cluster secret itself. It can be set only with SOJOURN_SECRET, for platforms
	// that pass secrets in environment variables.
	Secret secret.Text `yaml:"-" layer:"env"`
	// RealmsDir is a directory of realm configuration files, as written by "realms export --to" or
	// by the PingAM tool frodo. The files replace the stored realm configuration, changes to them
	// apply within seconds, and the API rejects writes to that configuration. Users stay in the
	// store. Default: none.
	RealmsDir string `yaml:"realmsDir"`
	// CA is the path of a PEM file with custom CA certificates, trusted in addition to the system's
	// for outgoing TLS connections: LDAP, SMTP, webhooks, scripts and nodes, OAuth clients' key
	// sets, and the trace collector. If LDAP.CAFile or Mail.CAFile is set, only that file is
	// trusted for that server. The file is read at startup. Default: none.
	CA string `yaml:"ca"`
	// UserSuffix is the distinguished name that ends the universal user IDs of PingAM's REST API:
	// "id=demo,ou=user,<suffix>". Default ou=am-config.
	UserSuffix string `yaml:"userSuffix"`

	HTTP          HTTP          `yaml:"http"`
	ACME          ACME          `yaml:"acme"`
	Cookie        Cookie        `yaml:"cookie"`
	Cluster       Cluster       `yaml:"cluster"`
	Journeys      Journeys      `yaml:"journeys"`
	Encryption    Encryption    `yaml:"encryption"`
	Webhooks      Webhooks      `yaml:"webhooks"`
	Scripts       Scripts       `yaml:"scripts"`
	OutboundProxy OutboundProxy `yaml:"outboundProxy"`
	Migration     Migration     `yaml:"migration"`
	Mail          Mail          `yaml:"mail"`
	Argon2        Argon2        `yaml:"argon2"`
	Limits        Limits        `yaml:"limits"`
	Log           Log           `yaml:"log"`
	Audit         Audit         `yaml:"audit"`
	Metrics       Metrics       `yaml:"metrics"`
	Traces        Traces        `yaml:"traces"`
	Logins        Logins        `yaml:"logins"`
	Setup         Setup         `yaml:"setup"`
	LDAP          []LDAP        `yaml:"ldap"`

	// Dev enables development mode: loopback listeners only, a demo user, sample journeys and a
	// generated cluster secret. Only "sojourn serve --dev" sets it.
	Dev bool `yaml:"-" layer:"flag"`
}

// HTTP configures the listener that serves clients.
type HTTP struct {
	// Addr is the HOST:PORT to listen on. Port 0 selects a free port. Default 127.0.0.1:8080.
	Addr string `yaml:"addr"`
	// Path is the deployment path (context path), the URL prefix before /json. Default /am.
	Path string `yaml:"path"`
	// TLSCert and TLSKey are the paths of the PEM certificate and private key. Set both to serve
	// HTTPS, or neither to serve plain HTTP. Default: none.
	TLSCert string `yaml:"tlsCert"`
	TLSKey  string `yaml:"tlsKey"`
	// PublicURL is the base URL at which clients reach the cluster, such as
	// "https://login.example.com". Absolute links are built from it, never from a request header,
	// and its host name is used in the SMTP greeting. Default: derived from Addr.
	PublicURL string `yaml:"publicURL"`
	// HSTS is the max-age of the Strict-Transport-Security header, and 0s omits the header. Default
	// 8760h (one year).
	HSTS time.Duration `yaml:"hsts"`
	// Origins lists the web origins that may call the API with credentials (CORS), such as
	// "https://app.example.com", or "capacitor://localhost" for an app in a web view. Default:
	// none.
	Origins []string `yaml:"origins"`
	// Proxies lists the IP addresses or CIDR networks of trusted reverse proxies. Only for their
	// requests is the client IP read from X-Forwarded-For, or from Forwarded if that header is
	// absent. A proxy that sets only Forwarded must therefore strip X-Forwarded-For from requests.
	// Default: none.
	Proxies []string `yaml:"proxies"`
	// TrustTransactionID uses the request header X-ForgeRock-TransactionId as the transaction ID,
	// like PingAM's TrustTransactionHeader. Default false.
	TrustTransactionID bool `yaml:"trustTransactionID"`
}

// PublicHost returns the host name in PublicURL, or "" if that is not set.
func (h HTTP) PublicHost() string {
	u, err := url.Parse(h.PublicURL)
	if err != nil {
		return ""
	}
	return u.Hostname()
}

// UsesHTTPS reports whether clients connect over HTTPS. The scheme of PublicURL decides if
// PublicURL is set. Otherwise the result is true if the member has a TLS certificate.
func (h HTTP) UsesHTTPS() bool {
	if h.PublicURL != "" {
		return strings.HasPrefix(strings.ToLower(h.PublicURL), "https://")
	}
	return h.TLSCert != ""
}

// Cookie configures the session cookie and the load balancer cookie. The names and defaults follow
// PingAM.
type Cookie struct {
	// Name is the name of the session cookie. Default iPlanetDirectoryPro.
	Name string `yaml:"name"`
	// Secure and HTTPOnly set the cookie attributes of the same names. Secure defaults to the
	// result of HTTP.UsesHTTPS, and HTTPOnly defaults to true.
	Secure   bool `yaml:"secure"`
	HTTPOnly bool `yaml:"httpOnly"`
	// SameSite is the cookie's SameSite attribute: lax, strict, none, or off to omit it. Default
	// off.
	SameSite string `yaml:"sameSite"`
	// Domains lists the cookie domains. The server sets one cookie for each domain. Default: none,
	// which sets a host-only cookie.
	Domains []string `yaml:"domains"`
	// LBName and LBValue are the name and value of the load balancer cookie. Sojourn does not need
	// sticky sessions, but PingAM clients expect the cookie. Defaults amlbcookie and 01.
	LBName  string `yaml:"lbName"`
	LBValue string `yaml:"lbValue"`
}

// Cluster configures the connections between members. All members share the cluster secret.
type Cluster struct {
	// Addr is the HOST:PORT on which to listen for other members, with both TCP and UDP. Port 0
	// selects a free port. Default: none, which runs a single server.
	Addr string `yaml:"addr"`
	// Advertise is the HOST:PORT at which other members reach this member. Port 0 means the port
	// that the listener bound. Default: Addr, which then must not be a wildcard address (0.0.0.0 or
	// [::]).
	Advertise string `yaml:"advertise"`
	// Join lists the HOST:PORT addresses of the members to connect to. It may include this member,
	// so that all members can use the same list. Unreachable members are retried indefinitely.
	// Default: none.
	Join []string `yaml:"join"`
	// Expect is the number of members required to bootstrap a new cluster, from 1 to 9. It must be
	// more than half of the planned members, so that two partitioned groups cannot both bootstrap.
	// With 1, the member bootstraps immediately, unless Join lists members to connect to: then it
	// waits for their cluster. A member whose data directory already belongs to a cluster never
	// bootstraps. Default 1.
	Expect int `yaml:"expect"`
	// InitialMembers lists the names of the only members that may bootstrap a new cluster. The
	// bootstrap waits for all of them, instead of for the number of members in the setting Expect.
	// Default: none.
	InitialMembers []string `yaml:"initialMembers"`
	// Zone is the member's availability zone: up to 63 letters, digits and the characters . _ : and
	// -. Default: none.
	Zone string `yaml:"zone"`
	// ZoneFile is the path of a file that contains the name of the member's availability zone. It
	// is used if the setting Zone is empty. Default: none.
	ZoneFile string `yaml:"zoneFile"`
	// Standby makes this member part of a standby site for disaster recovery. Default false.
	Standby bool `yaml:"standby"`
	// CompatibleWith names the previous release, to keep the cluster's feature level from rising so
	// that members can be rolled back to it. One member with this setting holds the level. Default:
	// none, and the level rises when all members are upgraded.
	CompatibleWith string `yaml:"compatibleWith"`
	// TimeoutFactor multiplies all timeouts and intervals between members, from 1 to 10, for hosts
	// or networks that stall. A failed member is detected correspondingly later. Use the same value
	// on all members. Default 1.
	TimeoutFactor int `yaml:"slow"`
	// TLSCert, TLSKey and TLSCA are the paths of PEM files for mutual TLS with the operator's own
	// PKI: this member's certificate (used as both client and server certificate), its private key,
	// and the trusted CA certificates. Set all three or none. Default: none, and certificates are
	// derived from the cluster secret.
	TLSCert string `yaml:"tlsCert"`
	TLSKey  string `yaml:"tlsKey"`
	TLSCA   string `yaml:"tlsCA"`
}

// Journeys holds the defaults for logins in progress. A realm can override them.
type Journeys struct {
	// Replicas is the number of members that hold each login in progress in memory: 1, 3 or 5,
	// limited by the cluster size. With 1, the user must start again if that member fails, as in
	// PingAM. With 3, a login survives one failure, and with 5 two. Use the same value on all
	// members. A realm's "sojourn" service can override it. Default 3.
	Replicas int `yaml:"replicas"`
}

// Encryption configures encryption at rest for the data directory.
type Encryption struct {
	// Enabled encrypts the data directory with a key derived from the cluster secret. It cannot be
	// changed for an existing data directory. Default false.
	Enabled bool `yaml:"enabled"`
	// KeyFile is the path of a file with 32 random bytes in base64, used as the encryption key
	// instead of the key derived from the cluster secret. Default: none.
	KeyFile string `yaml:"keyFile"`
}

// Webhooks restricts the outgoing requests of logout webhooks and of back-channel logout, whose
// URLs realm administrators configure.
type Webhooks struct {
	// Hosts lists the hosts, as "name" or "name:port", that webhooks and back-channel logout may
	// call without TLS or at loopback and link-local addresses. All other hosts require TLS and must
	// not have such an address. This SSRF protection keeps realm administrators from reaching local
	// services. Client ID metadata documents can be at a private or local address only if their host
	// is listed. Default: none.
	Hosts []string `yaml:"hosts"`
}

// Scripts configures which hosts journey scripts and nodes may call, and which variables they can
// read.
type Scripts struct {
	// Hosts is the allowlist of hosts that scripts, nodes and identity provider connections may
	// call. An entry is "name", "name:port", "*.example.com" for all subdomains, or "*" for all
	// hosts. Loopback, link-local and cloud metadata addresses need an entry without a wildcard.
	// Default: none.
	Hosts []string `yaml:"hosts"`
	// Values is a directory with one file for each variable or secret that scripts and node
	// placeholders use, such as esv.mail.host or scripted.node.key. Names that start with "esv." or
	// "am." can also be environment variables, such as ESV_MAIL_HOST. Default: none.
	Values string `yaml:"values"`
}

// Migration makes Sojourn accept client-side session tokens that PingAM issued, until a given date,
// so that users stay logged in. Use the same values on all members.
type Migration struct {
	// Until ends the migration period in which Sojourn accepts client-side session tokens that
	// PingAM issued. It is the last day ("2027-01-31") or an RFC 3339 timestamp. Default: none, and
	// no PingAM token is accepted.
	Until string `yaml:"until"`
	// Signing and Encryption are the algorithms that protect PingAM's client-side session tokens
	// (its settings statelessSigningType and statelessEncryptionType). A token that uses other
	// algorithms is rejected. The defaults are HS256 and DIRECT, as in PingAM.
	Signing    string `yaml:"signing"`
	Encryption string `yaml:"encryption"`
	// SigningKeys and EncryptionKeys each list up to four key files, and a token may use any of
	// them. For HMAC signatures, a file contains the secret as PingAM exports it, in base64 or as
	// plain text. For RSA and ECDSA signatures, it contains a PEM public key or certificate. For
	// DIRECT and AES_KEYWRAP encryption, it contains the secret in base64, and for RSA encryption a
	// PEM private key. Default: none.
	SigningKeys    []string `yaml:"signingKeys"`
	EncryptionKeys []string `yaml:"encryptionKeys"`
	// Realms maps the realm paths in session tokens issued by PingAM to Sojourn's realm paths, each
	// entry in the form "/customers=/alpha". Realms that are not listed keep their paths. Default:
	// none.
	Realms []string `yaml:"realms"`
}

// Deadline parses m.Until and returns the time at which session tokens issued by PingAM stop being
// accepted. For a date, that is the end of the day in UTC. It returns the zero time if m.Until is
// empty.
func (m Migration) Deadline() (time.Time, error) {
	if m.Until == "" {
		return time.Time{}, nil
	}
	if day, err := time.Parse(time.DateOnly, m.Until); err == nil {
		return day.AddDate(0, 0, 1), nil
	}
	return time.Parse(time.RFC3339, m.Until)
}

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

// Argon2 configures password hashing on this member.
type Argon2 struct {
	// DisabledKernels lists the SIMD implementations of Argon2 not to use: "avx512" or "avx2".
	// These compute the same hashes as the portable implementation, several times faster. An
	// implementation that computes wrong hashes is detected at startup and disabled automatically.
	// Default: none.
	DisabledKernels []string `yaml:"without"`
	// KeepImported leaves password hashes imported from other systems unchanged, so that the
	// operator can return to such a system. By default (false), a hash with little or no work
	// factor is hashed again on import, and any hash weaker than a new one is replaced at the
	// user's next login. Use the same value on all members.
	KeepImported bool `yaml:"keepImported"`
}

// Limits holds the size limits, timeouts and overload protection of one member. Work beyond a limit
// is rejected with an explicit error, never put in an unbounded queue.
type Limits struct {
	// Body is the maximum size of a request body, and AdminBody the maximum for the configuration
	// API and user imports. Larger requests get HTTP 413. Defaults 256KiB and 8MiB.
	Body      Size `yaml:"body"`
	AdminBody Size `yaml:"adminBody"`
	// Header is the maximum total size of a request's headers. Larger requests get HTTP 431.
	// Default 32KiB.
	Header Size `yaml:"header"`
	// HeaderTime is the timeout for reading a request's headers, ReadTime for reading its body, and
	// WriteTime for the whole exchange until the client has received the response. On a timeout,
	// the connection is closed. Defaults 5s, 15s and 30s.
	HeaderTime time.Duration `yaml:"headerTime"`
	ReadTime   time.Duration `yaml:"readTime"`
	WriteTime  time.Duration `yaml:"writeTime"`
	// IdleTime is the keep-alive timeout for idle connections. It must be longer than the load
	// balancer's idle timeout (often 60s). Otherwise the load balancer sometimes sends a request on
	// a closing connection and returns 502. Default 2m.
	IdleTime time.Duration `yaml:"idleTime"`
	// RequestTime is the timeout for processing one request. Slower requests get HTTP 503. Default
	// 10s.
	RequestTime time.Duration `yaml:"requestTime"`
	// DrainTime is how long running requests get to finish during a graceful shutdown. Default 15s.
	DrainTime time.Duration `yaml:"drainTime"`
	// HandoverTime is how long a member that is shutting down may take to hand its logins in
	// progress over to other members. It keeps serving requests meanwhile, and drains them
	// afterwards. A process manager must wait longer than HandoverTime plus DrainTime before it
	// kills the process. Default 30s.
	HandoverTime time.Duration `yaml:"handoverTime"`
	// NoticeTime is the minimum time that a member keeps serving during shutdown after its
	// readiness check (health/ready) starts to fail, so that a load balancer can stop sending it
	// requests. It cannot exceed the time allowed for handing logins over to other members
	// (HandoverTime). Default 0s.
	NoticeTime time.Duration `yaml:"noticeTime"`
	// Connections is the maximum number of open connections. At the limit, a new connection
	// replaces the one that has been idle longest, or gets HTTP 503 if none is idle. Default 20000.
	Connections int `yaml:"connections"`
	// Requests is the maximum number of concurrent requests, beyond which requests get HTTP 503.
	// Reserved is the part of Requests that new logins cannot use, and must be less than Requests.
	// Under overload, new logins therefore get 503 before any work is done, while requests with an
	// authId or a session keep working. Defaults 2048 and 512.
	Requests int `yaml:"requests"`
	Reserved int `yaml:"reserved"`
	// Streams is the maximum number of open notification streams, beyond which requests get HTTP
	// 503. A quarter of the streams is reserved for administrators and the operator. Default 1000.
	Streams int `yaml:"streams"`
	// HashWorkers is the number of concurrent password checks, and 0 means one per CPU. HashQueue
	// is the maximum number of waiting checks, beyond which requests get HTTP 503 before any work
	// is done. Defaults 0 and 256.
	HashWorkers int `yaml:"hashWorkers"`
	HashQueue   int `yaml:"hashQueue"`
	// Journeys is the maximum number of logins in progress in memory. At the limit, new logins get
	// HTTP 503 and existing logins continue. Default 250000.
	Journeys int `yaml:"journeys"`
	// Sessions is the maximum number of sessions cached in memory. Other sessions are read from
	// disk. If the process has a memory limit, the cache uses at most a quarter of it. Default
	// 1000000.
	Sessions int `yaml:"sessions"`
	// MinFreeDisk is the free disk space below which the member rejects writes that add new data.
	// Below half of that space, it rejects all writes. In both cases requests get HTTP 503. Default
	// 512MiB.
	MinFreeDisk Size `yaml:"minFreeDisk"`
}

// Log configures the server log.
type Log struct {
	// Level is the minimum log level: debug, info, warn or error. Default info.
	Level string `yaml:"level"`
	// Format is the log format: text or json. Default text.
	Format string `yaml:"format"`
	// Access enables the access log, with one line per request that gives the client, the resource
	// and the duration. Default false.
	Access bool `yaml:"access"`
}

// Audit configures the audit log.
type Audit struct {
	// File is the path of a file that gets one JSON line for each session that this member creates,
	// changes or ends. The file is appended to, and is created readable only by its owner. Default:
	// none, and the lines go to the server log at level debug.
	File string `yaml:"file"`
	// Dir is the directory for the four audit files in PingAM's format, such as access.audit.json.
	// They record requests, journey nodes, sessions and configuration changes. Default: none.
	Dir string `yaml:"folder"`
	// MaxFileMiB is the size in MiB at which an audit file in Dir is rotated, and MaxRotatedFiles
	// is the number of rotated files to retain. Defaults 100 and 10.
	MaxFileMiB      int `yaml:"size"`
	MaxRotatedFiles int `yaml:"keep"`
	// Stdout writes the audit events in PingAM's format to standard output. Default false.
	Stdout bool `yaml:"output"`
	// Syslog sends the audit events in PingAM's format to syslog: local, udp://HOST:PORT or
	// tcp://HOST:PORT. Default: none.
	Syslog string `yaml:"syslog"`
}

// Metrics configures access to this member's Prometheus metrics.
type Metrics struct {
	// User and PasswordFile are the HTTP basic authentication credentials for metrics requests.
	// User defaults to prometheus. Without a PasswordFile, which is the default, the main HTTP
	// listener serves no metrics, except to local requests with --dev.
	User         string `yaml:"user"`
	PasswordFile string `yaml:"passwordFile"`
	// Addr is the HOST:PORT of a separate listener that serves only metrics. Default: none.
	Addr string `yaml:"addr"`
	// WithoutPassword serves the metrics at Addr without authentication. Default false.
	WithoutPassword bool `yaml:"withoutPassword"`
}

// Logins configures the login history that "sojourn logins" shows.
type Logins struct {
	// Retention is how long a member retains a record in the login history. MaxRecords limits the
	// number of records of each of three kinds: successful logins, other logins, and requests that
	// could not start a login. Each kind may also use at most 200 bytes times MaxRecords on disk; a
	// typical record takes about 100 bytes. Defaults 720h and 2000000.
	Retention  time.Duration `yaml:"keep"`
	MaxRecords int           `yaml:"most"`
}

// Traces configures OpenTelemetry tracing.
type Traces struct {
	// Collector is the URL to which spans are sent with OTLP over HTTP, such as
	// http://collector:4318. Default: none.
	Collector string `yaml:"collector"`
	// SamplePercent is the percentage of requests for which the member starts an OpenTelemetry
	// trace. It does not apply to requests that are already part of the caller's trace. Default
	// 100.
	SamplePercent int `yaml:"share"`
}

// Default returns the default configuration, which is that of a single server. The data directory
// and the cluster secret have no default.
func Default() Config {
	return Config{
		UserSuffix: "ou=am-config",
		HTTP:       HTTP{Addr: "127.0.0.1:8080", Path: "/am", HSTS: 365 * 24 * time.Hour},
		ACME:       ACME{Directory: letsEncrypt},
		Cookie: Cookie{
			Name:     "iPlanetDirectoryPro",
			HTTPOnly: true,
			SameSite: "off",
			LBName:   "amlbcookie",
			LBValue:  "01",
		},
		Migration: Migration{Signing: "HS256", Encryption: "DIRECT"},
		Cluster:   Cluster{Expect: 1, TimeoutFactor: 1},
		Journeys:  Journeys{Replicas: 3},
		Mail:      Mail{TLS: "starttls"},
		Limits: Limits{
			Body:         256 << 10,
			AdminBody:    8 << 20,
			Header:       32 << 10,
			HeaderTime:   5 * time.Second,
			ReadTime:     15 * time.Second,
			WriteTime:    30 * time.Second,
			IdleTime:     2 * time.Minute,
			RequestTime:  10 * time.Second,
			DrainTime:    15 * time.Second,
			HandoverTime: 30 * time.Second,
			Connections:  20_000,
			Requests:     2048,
			Reserved:     512,
			Streams:      1000,
			HashQueue:    256,
			Journeys:     250_000,
			Sessions:     1_000_000,
			MinFreeDisk:  512 << 20,
		},
		Log:     Log{Level: "info", Format: "text"},
		Audit:   Audit{MaxFileMiB: 100, MaxRotatedFiles: 10},
		Metrics: Metrics{User: "prometheus"},
		Traces:  Traces{SamplePercent: 100},
		Logins:  Logins{Retention: 30 * 24 * time.Hour, MaxRecords: 2_000_000},
	}
}

// applyDevDefaults changes the defaults for --dev: it allows CORS requests from localhost, logs
// only warnings and errors, and requires less free disk space.
func applyDevDefaults(c *Config) {
	c.Dev = true
	c.HTTP.Origins = []string{"http://localhost", "http://localhost:*", "http://127.0.0.1", "http://127.0.0.1:*"}
	for _, port := range [...]string{"3000", "4200", "5173", "8000", "8765"} { // common development ports, listed explicitly so that their pages can also use passkeys
		c.HTTP.Origins = append(c.HTTP.Origins, "http://localhost:"+port, "http://127.0.0.1:"+port)
	}
	c.Log.Level = "warn"
	c.Limits.MinFreeDisk = 64 << 20
}
