package telemetry

import (
	"sync"
	"time"
)

// most is how many matters are remembered; over it, all are forgotten.
const remembered = 1024

// Matters were logged a short time ago. The zero value has none.
type LogMinutely struct {
	mu   sync.Mutex
	last map[string]time.Time
}

// Due tells whether to log a matter: once a minute.
func (m *LogMinutely) Due(matter string) bool {
	now := time.Now()
	m.mu.Lock()
	defer m.mu.Unlock()
	if at, ok := m.last[matter]; ok && now.Sub(at) < time.Minute {
		return false
	}
	if m.last == nil || len(m.last) >= remembered {
		m.last = map[string]time.Time{}
	}
	m.last[matter] = now
	return true
}
