package config

import (
	"strings"
	"time"

	"sojourn/cmd/internal/secret"
)

// Config is what one process needs to know. The YAML keys are the field names
// with a small first letter; a key's environment variable is SOJOURN_ and the
// key in capitals with "_" between words: http.path is SOJOURN_HTTP_PATH. Lists
// of texts are separated by commas there; the ldap list stands in the file only.
type Config struct {
	// Name is how the member calls itself in listings and logs. Default: the
	// host's name.
	Name string `yaml:"name"`
	// Data is the folder that holds everything the member keeps. Required,
	// but with --dev it defaults to a temporary folder, removed at the end.
	Data string `yaml:"data"`
	// SecretFile holds the cluster secret, as "sojourn keys new" writes it.
	SecretFile string `yaml:"secretFile"`
	// SecretShared accepts a secret file that others on the machine may read,
	// as some platforms mount it. Default false.
	SecretShared bool `yaml:"secretShared"`
	// Secret is the cluster secret itself. It is taken from SOJOURN_SECRET
	// alone, for platforms that hand secrets over in the environment.
	Secret secret.Text `yaml:"-" layer:"env"`
	// RealmsDir is a folder of realms in frodo's JSON, or as "realms export --to"
	// writes them, that takes the place of the stored ones. Changes in it hold
	// within seconds; the API then refuses to write them. Users stay in the
	// store. Default: none.
	RealmsDir string `yaml:"realmsDir"`
	// CA names a file (PEM) with authorities of your own, which this program believes as it
	// does the system's, wherever it calls others over TLS: directories, mail servers, webhooks,
	// what scripts and nodes call, keys of applications, the collector of traces. caFile of a
	// directory or the mail server takes the place of both there. It is read at the start.
	// Default: none.
	CA string `yaml:"ca"`
	// UserSuffix is the distinguished name under which AM's universal ids
	// stand: "id=demo,ou=user,<suffix>". Default ou=am-config.
	UserSuffix string `yaml:"userSuffix"`

	HTTP       HTTP       `yaml:"http"`
	Cookie     Cookie     `yaml:"cookie"`
	Cluster    Cluster    `yaml:"cluster"`
	Journeys   Journeys   `yaml:"journeys"`
	Encryption Encryption `yaml:"encryption"`
	Webhooks   Webhooks   `yaml:"webhooks"`
	Scripts    Scripts    `yaml:"scripts"`
	Migration  Migration  `yaml:"migration"`
	Mail       Mail       `yaml:"mail"`
	Argon2     Argon2     `yaml:"argon2"`
	Limits     Limits     `yaml:"limits"`
	Log        Log        `yaml:"log"`
	Audit      Audit      `yaml:"audit"`
	Metrics    Metrics    `yaml:"metrics"`
	Traces     Traces     `yaml:"traces"`
	Logins     Logins     `yaml:"logins"`
	LDAP       []LDAP     `yaml:"ldap"`

	// Dev is set by "sojourn serve --dev" and nothing else: loopback only, a
	// demo user, sample journeys, a secret of its own.
	Dev bool `yaml:"-" layer:"flag"`
}

// HTTP is the client side of the member.
type HTTP struct {
	// Addr is the address to listen on; port 0 lets the kernel choose.
	// Default 127.0.0.1:8080.
	Addr string `yaml:"addr"`
	// Path is the deployment path that comes before /json. Default /am.
	Path string `yaml:"path"`
	// TLSCert and TLSKey name PEM files. Both or neither; without them the
	// member speaks plain HTTP. Default: none.
	TLSCert string `yaml:"tlsCert"`
	TLSKey  string `yaml:"tlsKey"`
	// PublicURL is how clients reach the cluster, "https://login.example.com".
	// Links that leave the server start with it, never with a request header.
	// Mail servers are greeted with its host. Default: made from Addr.
	PublicURL string `yaml:"publicURL"`
	// HSTS is for how long browsers that came by https come by nothing else to the
	// host (Strict-Transport-Security); 0s does not say so. Default 8760h, a year.
	HSTS time.Duration `yaml:"hsts"`
	// Origins are the web origins whose pages may call the API with
	// credentials, "https://app.example.com", or "capacitor://localhost" for an
	// app in a web view. Default: none.
	Origins []string `yaml:"origins"`
	// Proxies are the addresses or networks (CIDR) of reverse proxies. Only a
	// request from one of them has its X-Forwarded-For believed, or Forwarded
	// where that is absent: a proxy that writes Forwarded alone must take the
	// other out of what its clients send. Default: none.
	Proxies []string `yaml:"proxies"`
	// TrustTransactionID takes X-ForgeRock-TransactionId of a request as its
	// transaction id (AM's TrustTransactionHeader). Default false.
	TrustTransactionID bool `yaml:"trustTransactionID"`
}

// Encrypted reports whether clients come by https: where PublicURL says so, or, without
// one, where the member speaks TLS.
func (h HTTP) Encrypted() bool {
	if h.PublicURL != "" {
		return strings.HasPrefix(strings.ToLower(h.PublicURL), "https://")
	}
	return h.TLSCert != ""
}

// Cookie settings, with AM's names and defaults (am-contract section 4.3).
type Cookie struct {
	// Name of the session cookie. Default iPlanetDirectoryPro.
	Name string `yaml:"name"`
	// Secure and HTTPOnly are the attributes. Secure is true by default where
	// clients come by https, by what HTTP says, else false; HTTPOnly is true.
	Secure   bool `yaml:"secure"`
	HTTPOnly bool `yaml:"httpOnly"`
	// SameSite is off, lax, strict or none. Default off: no attribute.
	SameSite string `yaml:"sameSite"`
	// Domains get one cookie each. Default: none, the host alone.
	Domains []string `yaml:"domains"`
	// LBName and LBValue are the load balancer cookie. Nothing here needs
	// stickiness; clients expect the cookie. Defaults amlbcookie and 01.
	LBName  string `yaml:"lbName"`
	LBValue string `yaml:"lbValue"`
}

// Cluster is the side that faces other members. All of them share the cluster
// secret.
type Cluster struct {
	// Addr is the HOST:PORT to listen on for other members, TCP and UDP; port 0
	// lets the kernel choose. Default: none, a member alone.
	Addr string `yaml:"addr"`
	// Advertise is the HOST:PORT under which other members reach this one; port
	// 0 stands for the one that is bound. Default: Addr, which then must not be
	// "every address" (0.0.0.0, [::]).
	Advertise string `yaml:"advertise"`
	// Join lists members to meet, HOST:PORT each; this one may be among them,
	// so that all members can have the same list. They are tried again for as
	// long as they are absent. Default: none.
	Join []string `yaml:"join"`
	// Expect is how many members found a new cluster together, 1 to 9. Two
	// groups that cannot see each other must not both be as many: when Join
	// names the planned members, it must be more than half of them. 1 without
	// Join founds a cluster at once; 1 with Join founds none and waits for one
	// that is there. A folder that belongs to a cluster founds none either.
	// Default 1.
	Expect int `yaml:"expect"`
	// Slow multiplies all timings between members, 1 to 10, for hosts or
	// networks that stall: a lost member is then noticed that much later. The
	// same for all members. Default 1.
	Slow int `yaml:"slow"`
	// TLSCert, TLSKey and TLSCA name PEM files of the operator's own PKI: this
	// member's certificate, which serves both sides of a connection, its key,
	// and the authorities whose certificates are let in. All or none; without
	// them the certificates are derived from the secret. Default: none.
	TLSCert string `yaml:"tlsCert"`
	TLSKey  string `yaml:"tlsKey"`
	TLSCA   string `yaml:"tlsCA"`
}

// Journeys is what holds for those of every realm that does not say otherwise.
type Journeys struct {
	// Replicas is how many members hold a journey in memory: 1, 3 or 5, and never
	// more than there are. With 1 a journey is lost with its member and begins
	// again, as with AM; 3 outlive one member, 5 outlive two. The same for all
	// members; a realm's service "sojourn" can say otherwise. Default 3.
	Replicas int `yaml:"replicas"`
}

// Encryption at rest of the data folder.
type Encryption struct {
	// Enabled encrypts with a key derived from the cluster secret. Default
	// false. It cannot be changed for a data folder that exists.
	Enabled bool `yaml:"enabled"`
	// KeyFile holds 32 random bytes in base64 to use instead of the derived
	// key. Default: none.
	KeyFile string `yaml:"keyFile"`
}

// Webhooks are calls of this member to others, which administrators of realms
// configure: a realm's logout webhooks.
type Webhooks struct {
	// Hosts, "name" or "name:port" each, may be called without TLS, and at
	// addresses of this machine and of its link. All others are called over TLS
	// alone and at no such address, so that an administrator of a realm cannot
	// reach what only this machine should. Default: none.
	Hosts []string `yaml:"hosts"`
}

// Scripts are those of journeys' nodes.
type Scripts struct {
	// Hosts are the servers that scripts may call, nodes that a journey tells of one, and identity providers:
	// "name" or "name:port", "*.example.com" for all below a name, "*" for all. This machine,
	// its link and cloud metadata need an entry of their own, without a star. Default: none.
	Hosts []string `yaml:"hosts"`
	// Values is a folder with one file for each variable and secret that scripts ask for,
	// and each placeholder of a node: esv.mail.host, scripted.node.key. Those with esv. or
	// am. may stand in the environment instead, as ESV_MAIL_HOST. Default: none.
	Values string `yaml:"values"`
}

// Migration lets sessions go on here that an AM keeps with its clients: its
// tokens are taken until a date. The same for all members.
type Migration struct {
	// Until is the day, "2027-01-31", or the instant in RFC 3339, at which the
	// last of them ends. Default: none, no token of an AM is taken.
	Until string `yaml:"until"`
	// Signing and Encryption are AM's statelessSigningType and
	// statelessEncryptionType: a token with any other is refused. Defaults HS256
	// and DIRECT, AM's own.
	Signing    string `yaml:"signing"`
	Encryption string `yaml:"encryption"`
	// SigningKeys and EncryptionKeys name files of at most four keys each, any of
	// which will do. To verify HS256 and its like: the secret as AM exports
	// it, in base64 or as a text; for RS256 and ES256 and its like: the public key or a
	// certificate, PEM. To decrypt DIRECT and AES_KEYWRAP: the secret in base64;
	// for RSA: the private key, PEM. Default: none.
	SigningKeys    []string `yaml:"signingKeys"`
	EncryptionKeys []string `yaml:"encryptionKeys"`
	// Realms renames AM's realms, "/customers=/alpha" each; others keep their
	// names. Default: none.
	Realms []string `yaml:"realms"`
}

// End is the instant that Until names: a day ends at midnight, UTC. It is zero
// for none.
func (m Migration) End() (time.Time, error) {
	if m.Until == "" {
		return time.Time{}, nil
	}
	if day, err := time.Parse(time.DateOnly, m.Until); err == nil {
		return day.AddDate(0, 0, 1), nil
	}
	return time.Parse(time.RFC3339, m.Until)
}

// Mail is the server that mails of journeys are sent through.
type Mail struct {
	// Host is the server's name. Default: none, and trees that send mail fail.
	Host string `yaml:"host"`
	// Port of the server. Default 0: 587, with tls "tls" 465, with "none" 25.
	Port int `yaml:"port"`
	// TLS protects the connection: "starttls", "tls" from the first byte on, or
	// "none", which only a server on this machine should be asked with.
	// Nothing is sent over less than is said here. Default starttls.
	TLS string `yaml:"tls"`
	// CAFile names the PEM file of the authorities of the server's certificate.
	// Default: the system's and those of ca.
	CAFile string `yaml:"caFile"`
	// User and PasswordFile are the account that sends. Default: none, the
	// server asks for none.
	User         string `yaml:"user"`
	PasswordFile string `yaml:"passwordFile"`
	// From is the sender of mails whose template names none, such as
	// "Accounts <no-reply@example.com>". Needed with a host.
	From string `yaml:"from"`
}

// Argon2 is how this member computes argon2, which passwords are hashed with.
type Argon2 struct {
	// Without names kernels that are not used, "avx512" or "avx2": code for such
	// instructions of the processor, which computes the same hashes several times as
	// fast. One that computes others is found at the start and left out. Default: none.
	Without []string `yaml:"without"`
	// KeepImported leaves the password hashes that other systems have made as they are, for
	// who may go back to these. Default false: one without a work factor, or next to none, is
	// hashed again as it is imported, and each that is weaker than a new one is replaced
	// when its user logs in. The same for all members.
	KeepImported bool `yaml:"keepImported"`
}

// Limits is the table of everything that is bounded. Beyond a limit stands a
// clear refusal, never an unbounded queue.
type Limits struct {
	// Body bounds a request's body, AdminBody that of the configuration API and
	// of an import of users; more is answered 413. Bytes; KiB, MiB and GiB are understood. Defaults 256KiB and 8MiB.
	Body      Size `yaml:"body"`
	AdminBody Size `yaml:"adminBody"`
	// Header bounds a request's header lines together; more is answered 431.
	// Default 32KiB.
	Header Size `yaml:"header"`
	// HeaderTime is how long a client may take for the header lines, ReadTime
	// for the body, and WriteTime for the whole exchange until the answer is
	// taken; then the connection is cut. Defaults 5s, 15s, 30s.
	HeaderTime time.Duration `yaml:"headerTime"`
	ReadTime   time.Duration `yaml:"readTime"`
	WriteTime  time.Duration `yaml:"writeTime"`
	// IdleTime is how long a connection may wait for its next request. A load
	// balancer must give up its idle connections first, or now and then sends a
	// request on one that is being closed, and answers 502: most keep theirs for 60s.
	// Default 2m.
	IdleTime time.Duration `yaml:"idleTime"`
	// RequestTime is the deadline of the work for one request; later it is
	// answered 503. Default 10s.
	RequestTime time.Duration `yaml:"requestTime"`
	// DrainTime is how long a stopping member lets running requests end.
	// Default 15s.
	DrainTime time.Duration `yaml:"drainTime"`
	// HandoverTime is how long a stopping member may take before that to give
	// the journeys in its memory to other members; requests are still answered
	// meanwhile. A process manager must wait longer than both together before
	// it kills. Default 30s.
	HandoverTime time.Duration `yaml:"handoverTime"`
	// NoticeTime is how long a stopping member answers requests at least, once
	// health/ready says that it is not ready: as long as a load balancer may take to
	// see that. At most HandoverTime. Default 0s.
	NoticeTime time.Duration `yaml:"noticeTime"`
	// Connections open at one time. A further one takes the place of the one
	// idle longest; when all are at work it is answered 503. Default 20000.
	Connections int `yaml:"connections"`
	// Requests worked on at one time; one more is answered 503. Reserved of these
	// places are kept from requests that begin a journey, so that those who carry an
	// authId or a session go on when there is no place for newcomers: these are
	// answered 503 before anything is done for them. Less than Requests. Defaults
	// 2048 and 512.
	Requests int `yaml:"requests"`
	Reserved int `yaml:"reserved"`
	// Streams of notifications that are open at one time; one more is answered 503.
	// A quarter of them is for administrators and the operator. Default 1000.
	Streams int `yaml:"streams"`
	// HashWorkers check passwords at one time; 0 is one for each processor.
	// HashQueue is how many checks may wait; one more is answered 503 before
	// any work. Defaults 0 and 256.
	HashWorkers int `yaml:"hashWorkers"`
	HashQueue   int `yaml:"hashQueue"`
	// Journeys in memory at one time; one more is answered 503, those that are
	// there go on. Default 250000.
	Journeys int `yaml:"journeys"`
	// Sessions held in memory for reading; the others are read from disk. Fewer are,
	// where memory is limited and they would take more than a quarter of it.
	// Default 1000000.
	Sessions int `yaml:"sessions"`
	// MinFreeDisk is the free space under which nothing new is stored; under
	// half of it nothing is written. Both are answered 503.
	// Default 512MiB.
	MinFreeDisk Size `yaml:"minFreeDisk"`
}

// Log settings.
type Log struct {
	// Level is debug, info, warn or error. Default info.
	Level string `yaml:"level"`
	// Format is text or json. Default text.
	Format string `yaml:"format"`
	// Access adds a line for each request: who asked for what, and how long it took. Default
	// false.
	Access bool `yaml:"access"`
}

// Audit settings.
type Audit struct {
	// File takes one JSON line for each session that is made, ended or changed
	// at this member. It is appended to, and made with rights for its owner
	// alone. Default: none, the lines are in the log at level debug.
	File string `yaml:"file"`
	// Folder gets AM's four files, access.audit.json and so on, with a line for each request,
	// node of a journey, session and change of the configuration. Default: none.
	Folder string `yaml:"folder"`
	// Size is how many MiB a file of Folder may have before it is put aside, Keep how many of
	// these are kept. Default 100 and 10.
	Size int `yaml:"size"`
	Keep int `yaml:"keep"`
	// Output writes the same lines to the standard output. Default false.
	Output bool `yaml:"output"`
	// Syslog sends them to the system's log: local, udp://HOST:PORT or tcp://HOST:PORT.
	// Default: none.
	Syslog string `yaml:"syslog"`
}

// Metrics say who may read what this member counts.
type Metrics struct {
	// User and PasswordFile are what a request for metrics must bring. Default
	// prometheus and none: there are no metrics beside the API then, but for requests
	// of this machine with --dev.
	User         string `yaml:"user"`
	PasswordFile string `yaml:"passwordFile"`
	// Addr is a HOST:PORT that answers requests for metrics and nothing else.
	// Default: none.
	Addr string `yaml:"addr"`
	// WithoutPassword lets whoever reaches Addr read them. Default false.
	WithoutPassword bool `yaml:"withoutPassword"`
}

// Logins say what "sojourn logins" can tell of.
type Logins struct {
	// Keep is for how long a member remembers a login, Most how many that succeeded, how many
	// others, and how many requests with which none could begin. Each takes about 100 bytes of
	// the data folder, and of each kind no more is kept than fits into 200 bytes each. Default
	// 720h and 2000000.
	Keep time.Duration `yaml:"keep"`
	Most int           `yaml:"most"`
}

// Traces settings.
type Traces struct {
	// Collector takes spans by OTLP over HTTP, such as http://collector:4318. Default: none.
	Collector string `yaml:"collector"`
	// Share is how many of 100 requests begin a trace, of those that belong to none. Default 100.
	Share int `yaml:"share"`
}

// Default is the configuration of a member alone, but for the data folder and
// the secret, which have no default.
func Default() Config {
	return Config{
		UserSuffix: "ou=am-config",
		HTTP:       HTTP{Addr: "127.0.0.1:8080", Path: "/am", HSTS: 365 * 24 * time.Hour},
		Cookie: Cookie{
			Name:     "iPlanetDirectoryPro",
			HTTPOnly: true,
			SameSite: "off",
			LBName:   "amlbcookie",
			LBValue:  "01",
		},
		Migration: Migration{Signing: "HS256", Encryption: "DIRECT"},
		Cluster:   Cluster{Expect: 1, Slow: 1},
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
		Audit:   Audit{Size: 100, Keep: 10},
		Metrics: Metrics{User: "prometheus"},
		Traces:  Traces{Share: 100},
		Logins:  Logins{Keep: 30 * 24 * time.Hour, Most: 2_000_000},
	}
}

// dev changes what differs with --dev: the page of the client programs may
// call, and a laptop's disk may be fuller.
func dev(c *Config) {
	c.Dev = true
	c.HTTP.Origins = []string{"http://localhost", "http://localhost:*", "http://127.0.0.1", "http://127.0.0.1:*"}
	for _, port := range [...]string{"3000", "4200", "5173", "8000", "8765"} { // whose pages may use passkeys as well
		c.HTTP.Origins = append(c.HTTP.Origins, "http://localhost:"+port, "http://127.0.0.1:"+port)
	}
	c.Log.Level = "warn"
	c.Limits.MinFreeDisk = 64 << 20
}
