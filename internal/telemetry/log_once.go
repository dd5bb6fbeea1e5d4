package telemetry

import (
	"sync"
	"time"
)

// maxKeysPerHour limits how many distinct keys a LogOnce admits per hour, because remote clients
// can invent any number of them.
const maxKeysPerHour = 100

// LogOnce deduplicates log messages by key, so that each is logged once. The zero value is ready to
// use.
type LogOnce struct {
	mu          sync.Mutex
	logged      map[string]struct{}
	windowStart time.Time
}

// ShouldLog reports whether key is new and should be logged. After maxKeysPerHour distinct keys, it
// returns false until the hour is over, and then forgets all keys.
func (o *LogOnce) ShouldLog(key string) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	if _, known := o.logged[key]; known {
		return false
	}
	if now := time.Now(); len(o.logged) == 0 || len(o.logged) >= maxKeysPerHour && now.Sub(o.windowStart) >= time.Hour {
		o.logged, o.windowStart = map[string]struct{}{}, now
	}
	if len(o.logged) >= maxKeysPerHour {
		return false
	}
	o.logged[key] = struct{}{}
	return true
}
