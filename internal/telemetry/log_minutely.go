package telemetry

import (
	"sync"
	"time"
)

// maxMinutelyKeys is how many keys a LogMinutely tracks. When the limit is reached, all keys are
// forgotten.
const maxMinutelyKeys = 1024

// LogMinutely rate-limits log messages to one per key per minute. The zero value is ready to use.
type LogMinutely struct {
	mu         sync.Mutex
	lastLogged map[string]time.Time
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
	if m.lastLogged == nil || len(m.lastLogged) >= maxMinutelyKeys {
		m.lastLogged = map[string]time.Time{}
	}
	m.lastLogged[key] = now
	return true
}
