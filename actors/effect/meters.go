package effect

import (
	"maps"
	"sync"
	"time"
)

// Meter records the metrics of Meter and Timer nodes. Journey authors choose the keys, so an
// implementation must limit how many keys it stores.
type Meter interface {
	Count(key string)
	Observe(key string, d time.Duration)
}

// Meters is an in-memory Meter that stores an event count and a total duration for each key. The
// zero value is ready to use.
type Meters struct {
	mu      sync.Mutex
	byKey   map[string]Measurement
	dropped int64
}

// Measurement holds the event count and total duration of one key. Total is zero for a key that is
// only counted.
type Measurement struct {
	Count int64
	Total time.Duration
}

// maxMeterKeys limits the number of keys in Meters. Events for further keys are only counted as
// dropped.
const maxMeterKeys = 1000

// Count records one event for key.
func (m *Meters) Count(key string) { m.add(key, 0) }

// Observe records one event of duration d for key.
func (m *Meters) Observe(key string, d time.Duration) { m.add(key, d) }

// add records one event of duration d for key. If the key is new and maxMeterKeys is reached, the
// event is only counted as dropped.
func (m *Meters) add(key string, d time.Duration) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.byKey == nil {
		m.byKey = map[string]Measurement{}
	}
	measurement, ok := m.byKey[key]
	if !ok && len(m.byKey) >= maxMeterKeys {
		m.dropped++
		return
	}
	measurement.Count++
	measurement.Total += d
	m.byKey[key] = measurement
}

// Metrics returns a copy of all measurements, and the number of events that were dropped because of
// the limit on keys.
func (m *Meters) Metrics() (byKey map[string]Measurement, dropped int64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return maps.Clone(m.byKey), m.dropped
}
