package config

import "time"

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

func (l Limits) validate(v *validator) {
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
			v.addProblem(x.key, "%s is less than the minimum, %s", x.value, x.from)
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
			v.addProblem(x.key, "%s is not between 10ms and 1h", x.value)
		}
	}
	if l.NoticeTime < 0 || l.NoticeTime > l.HandoverTime {
		v.addProblem("limits.noticeTime", "%s is not between 0s and limits.handoverTime, %s", l.NoticeTime, l.HandoverTime)
	}
	v.checkMin("limits.connections", l.Connections, 1)
	v.checkMin("limits.streams", l.Streams, 1)
	v.checkMin("limits.requests", l.Requests, 2)
	v.checkMin("limits.reserved", l.Reserved, 1)
	if l.Reserved >= l.Requests {
		v.addProblem("limits.reserved", "reserving %d of %d requests leaves none for new logins: use less than limits.requests", l.Reserved, l.Requests)
	}
	v.checkMin("limits.hashWorkers", l.HashWorkers, 0)
	v.checkMin("limits.hashQueue", l.HashQueue, 1)
	v.checkMin("limits.journeys", l.Journeys, 1)
	v.checkMin("limits.sessions", l.Sessions, 1)
}
