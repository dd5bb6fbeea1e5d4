package logbook

import (
	"cmp"
	"slices"
	"time"
)

// HealthMinutes is the number of minutes, including the current one, that the counts of a Health cover.
const HealthMinutes = 5

// A journey is unhealthy if it has at least minErrors server errors, and they have occurred in a row or make up
// minErrorPercent of its errors and successes.
const (
	minErrors       = 3
	minErrorPercent = 10
)

// Health compares the successful logins of a journey with those that ended in a server error, such as an exception
// in a script. A failure that the user has caused, such as a wrong password, is neither.
type Health struct {
	Realm string `json:"realm"`
	// Journey is empty for the realm's login requests that were refused because of an outage, which includes a default
	// journey that cannot start.
	Journey   string `json:"journey"`
	Succeeded int    `json:"succeeded"`
	Errors    int    `json:"errors"`
	// LastSuccess and LatestErrors cover the last hour. LatestErrors has the newest first.
	LastSuccess  time.Time     `json:"lastSuccess,omitzero"`
	LatestErrors []ServerError `json:"latestErrors,omitempty"`
}

// ServerError is the time and reason of a login that the server could not complete.
type ServerError struct {
	At     time.Time `json:"at"`
	Reason string    `json:"reason"`
}

// IsFailing reports whether there were several server errors since the last successful login.
func (h *Health) IsFailing() bool {
	return len(h.LatestErrors) == minErrors && h.LatestErrors[minErrors-1].At.After(h.LastSuccess)
}

func (h *Health) hasFrequentErrors() bool {
	return h.Errors >= minErrors && 100*h.Errors >= minErrorPercent*(h.Errors+h.Succeeded)
}

func (h *Health) add(other Health) {
	h.Succeeded += other.Succeeded
	h.Errors += other.Errors
	if other.LastSuccess.After(h.LastSuccess) {
		h.LastSuccess = other.LastSuccess
	}
	if len(other.LatestErrors) > 0 {
		all := slices.Concat(other.LatestErrors, h.LatestErrors)
		slices.SortStableFunc(all, func(a, b ServerError) int { return b.At.Compare(a.At) })
		h.LatestErrors = all[:min(len(all), minErrors)]
	}
}

// healthByJourney sums up Health values.
type healthByJourney map[groupKey]*Health

func (m healthByJourney) add(key groupKey, h Health) {
	if m[key] == nil {
		m[key] = &Health{Realm: key.realm, Journey: key.name}
	}
	m[key].add(h)
}

// list returns up to MaxJourneys sums, with the most errors first.
func (m healthByJourney) list() (all []Health) {
	for _, h := range m {
		all = append(all, *h)
	}
	slices.SortFunc(all, func(a, b Health) int {
		return cmp.Or(cmp.Compare(b.Errors, a.Errors), cmp.Compare(a.Realm, b.Realm), cmp.Compare(a.Journey, b.Journey))
	})
	return all[:min(len(all), MaxJourneys)]
}

// Unhealthy returns the journeys that are failing, followed by those with frequent server errors. The outages of a
// realm are compared with the successes of all its journeys.
func (f *Figures) Unhealthy() []Health {
	var failing, erratic []Health
	for _, h := range f.Health {
		if h.Journey == "" {
			for _, other := range f.Health {
				if other.Realm == h.Realm && other.Journey != "" {
					h.add(Health{Succeeded: other.Succeeded, LastSuccess: other.LastSuccess})
				}
			}
		}
		if h.IsFailing() {
			failing = append(failing, h)
		} else if h.hasFrequentErrors() {
			erratic = append(erratic, h)
		}
	}
	return append(failing, erratic...)
}

// CountServerError counts a server error for the health of a journey, or for an empty name an outage in a realm.
func (t *Tally) CountServerError(realmPath, journey string, e ServerError) {
	t.totalsFor(e.At, groupKey{realm: realmPath, name: journey}).health.add(Health{Errors: 1, LatestErrors: []ServerError{e}})
}

// health returns the health of the journeys of a realm and its subrealms. It omits outages before the last
// HealthMinutes, because most pass by themselves.
func (t *Tally) health(now time.Time, realmPath string) []Health {
	sums := healthByJourney{}
	for _, bucket := range t.minutes {
		age := now.Unix()/60 - bucket.minute
		for key, totals := range bucket.journeys {
			switch h := totals.health; {
			case age < 0 || age >= Hour || key.realm == "" || !isWithinRealm(key.realm, realmPath):
			case age < HealthMinutes:
				sums.add(key, h)
			case key.name != "":
				sums.add(key, Health{LastSuccess: h.LastSuccess, LatestErrors: h.LatestErrors})
			}
		}
	}
	return sums.list()
}
