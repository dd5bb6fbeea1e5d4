package telemetry

import (
	"sync"
	"time"
)

// atMost is how many matters are logged once in an hour, for anybody can make them up.
const atMost = 100

// Once are matters that are logged once. The zero value has none.
type LogOnce struct {
	mu    sync.Mutex
	told  map[string]struct{}
	since time.Time
}

// First tells whether to log a matter: when it comes for the first time. Only when
// too many others came between is it told again.
func (o *LogOnce) First(matter string) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	if _, known := o.told[matter]; known {
		return false
	}
	if now := time.Now(); len(o.told) == 0 || len(o.told) >= atMost && now.Sub(o.since) >= time.Hour {
		o.told, o.since = map[string]struct{}{}, now
	}
	if len(o.told) >= atMost {
		return false
	}
	o.told[matter] = struct{}{}
	return true
}
