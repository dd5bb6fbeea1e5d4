package telemetry

import (
	"sync"
	"time"

	"sojourn/internal/cache"
)

// maxMinutelyKeys is how many keys a LogMinutely tracks. An evicted key may be logged again
// before its minute is over.
const maxMinutelyKeys = 1024

// LogMinutely rate-limits log messages to one per key per minute. The zero value is ready to use.
type LogMinutely struct {
	mu         sync.Mutex
	lastLogged cache.Map[string, time.Time]
}

// ShouldLog reports whether the caller should log the message for key now. It returns true once a
// minute for each key.
func (m *LogMinutely) ShouldLog(key string) bool {
	now := time.Now()
	m.mu.Lock()
	defer m.mu.Unlock()
	if at, ok := m.lastLogged[key]; ok && now.Sub(at) < time.Minute {
		return false
	}
	m.lastLogged.Put(key, now, maxMinutelyKeys)
	return true
}
