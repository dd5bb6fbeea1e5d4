package telemetry

import (
	"sync"
	"time"

	"sojourn/internal/cache"
)

// maxKeysPerHour limits how many distinct keys a LogOnce admits per hour, because remote clients
// can invent any number of them.
const maxKeysPerHour = 100

// maxOnceKeys is how many keys a LogOnce remembers. An evicted key may be logged again.
const maxOnceKeys = 1024

// LogOnce deduplicates log messages by key, so that each is logged once. The zero value is ready to
// use.
type LogOnce struct {
	mu          sync.Mutex
	logged      cache.Map[string, struct{}]
	windowStart time.Time
	windowCount int // keys admitted since windowStart
}

// ShouldLog reports whether the caller should log the message for key, which is true only the first
// time that key is seen. At most maxKeysPerHour new keys are logged per hour; further keys get
// false until the hour is over.
func (o *LogOnce) ShouldLog(key string) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	if _, known := o.logged[key]; known {
		return false
	}
	if now := time.Now(); now.Sub(o.windowStart) >= time.Hour {
		o.windowStart, o.windowCount = now, 0
	}
	if o.windowCount >= maxKeysPerHour {
		return false
	}
	o.windowCount++
	o.logged.Put(key, struct{}{}, maxOnceKeys)
	return true
}
