package config

import (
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
