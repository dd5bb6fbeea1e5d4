package config

import (
	"net/url"
	"strings"
	"time"
)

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

func (m Metrics) validate(v *validator) {
	if m.User == "" || strings.Contains(m.User, ":") {
		v.addProblem("metrics.user", "%q is not valid for HTTP basic authentication: use a name without a colon", m.User)
	}
	switch {
	case m.Addr == "" && m.WithoutPassword:
		v.addProblem("metrics.withoutPassword", "applies only to metrics.addr: set that too")
	case m.Addr == "":
	case v.checkHostPort("metrics.addr", m.Addr) && m.PasswordFile == "" && !m.WithoutPassword:
		v.addProblem("metrics.addr", "set metrics.passwordFile, or set metrics.withoutPassword if anyone who can reach %s may read the metrics", m.Addr)
	}
}

func (a Audit) validate(v *validator) {
	if a.MaxFileMiB < 1 {
		v.addProblem("audit.size", "%d MiB is too small: use at least 1", a.MaxFileMiB)
	}
	if a.MaxRotatedFiles < 0 {
		v.addProblem("audit.keep", "%d is negative: use 0 or more", a.MaxRotatedFiles)
	}
	if u, err := url.Parse(a.Syslog); a.Syslog != "" && a.Syslog != "local" && (err != nil || u.Host == "" || u.Scheme != "udp" && u.Scheme != "tcp") {
		v.addProblem("audit.syslog", "%q is not a syslog destination: use local, or a URL such as udp://logs.example.com:514", a.Syslog)
	}
}
