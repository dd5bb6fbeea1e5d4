package machine

import (
	"time"
	_ "time/tzdata" // scripts show times where their readers are, on machines that have no zones
)

// zone says of a time zone how many seconds its clocks are ahead of UTC at a time in milliseconds,
// what it is called then, and what it is called always. It is nil for one that is unknown.
func zone(name string, at float64) any {
	place, err := time.LoadLocation(name)
	if err != nil || name == "" {
		return nil
	}
	short, offset := time.UnixMilli(int64(at)).In(place).Zone()
	if name == "Local" && place.String() == "Local" && short == "UTC" {
		return []any{offset, short, "UTC"}
	}
	return []any{offset, short, place.String()}
}

// loadLocalZone makes Go and the engine read the local time zone now, because a worker cannot
// open files once it runs scripts. Other zones are embedded.
func (m *Machine) loadLocalZone() error {
	_, _ = time.Now().Zone()
	_, err := m.engine.eval(bindingsFile, "new Date(0).getTimezoneOffset()")
	return err
}
