package machine

import (
	"time"
	_ "time/tzdata" // lets scripts format local times on hosts without a time zone database
)

// lookupTimeZone returns a time zone's UTC offset in seconds, its abbreviation and its full name at
// the given time, as a three-element slice. It returns nil if the zone is unknown.
func lookupTimeZone(name string, unixMillis float64) any {
	location, err := time.LoadLocation(name)
	if err != nil || name == "" {
		return nil
	}
	abbreviation, offset := time.UnixMilli(int64(unixMillis)).In(location).Zone()
	if name == "Local" && location.String() == "Local" && abbreviation == "UTC" {
		return []any{offset, abbreviation, "UTC"}
	}
	return []any{offset, abbreviation, location.String()}
}

// loadLocalZone makes Go and the engine read the local time zone now, because a worker cannot
// open files once it runs scripts. Other zones are embedded.
func (m *Machine) loadLocalZone() error {
	_, _ = time.Now().Zone()
	_, err := m.engine.eval(bindingsFile, "new Date(0).getTimezoneOffset()")
	return err
}
