package logbook

import (
	"cmp"
	"slices"
	"time"
)

// Hour is the number of one-minute buckets in Figures.
const Hour = 60

// Figures summarizes the logins of the last hour.
type Figures struct {
	// Minutes holds the login counts for each minute of the last hour, oldest first.
	Minutes [Hour]Minute `json:"minutes"`
	// Reasons maps each failure reason to the number of logins that failed for it.
	Reasons reasonCounts `json:"reasons"`
	// Journeys holds the numbers of successful and failed logins for each journey, with the most
	// failures first. Members that run older releases do not report it.
	Journeys []Count `json:"journeys,omitempty"`
	// Health holds the recent server errors and successes of each journey. Members that run older releases do not
	// report it.
	Health []Health `json:"health,omitempty"`
	// Waiting is the number of logins that are currently waiting for user input.
	Waiting int `json:"waiting"`
}

// Minute holds the numbers of logins that succeeded and failed, usually within one minute.
type Minute struct {
	Succeeded int `json:"succeeded"`
	Failed    int `json:"failed"`
}

func (m *Minute) add(other Minute) {
	m.Succeeded += other.Succeeded
	m.Failed += other.Failed
}

// MaxReasons and MaxJourneys limit the distinct failure reasons and journeys in Figures. The rest
// are counted under the name Other.
const (
	MaxReasons  = 100
	MaxJourneys = 1000
	Other       = "for other reasons"
)

// reasonCounts maps a failure reason to its number of occurrences.
type reasonCounts map[string]int

// add adds the given number of failed logins to the count for a failure reason. Once there are
// MaxReasons distinct reasons, new ones are counted under the catch-all name Other.
func (r *reasonCounts) add(reason string, times int) {
	if *r == nil {
		*r = reasonCounts{}
	}
	distinct := len(*r)
	if _, hasOther := (*r)[Other]; hasOther {
		distinct--
	}
	if _, known := (*r)[reason]; !known && distinct >= MaxReasons {
		reason = Other
	}
	(*r)[reason] += times
}

// Add merges the login statistics of another member into f.
func (f *Figures) Add(other Figures) {
	for i, m := range other.Minutes {
		f.Minutes[i].add(m)
	}
	f.Waiting += other.Waiting
	for reason, times := range other.Reasons {
		f.Reasons.add(reason, times)
	}
	journeys := Counts{Most: MaxJourneys}
	for _, j := range slices.Concat(f.Journeys, other.Journeys) {
		journeys.Add(j)
	}
	f.Journeys = journeys.List(MaxJourneys + 1)
	health := healthByJourney{}
	for _, h := range slices.Concat(f.Health, other.Health) {
		health.add(groupKey{realm: h.Realm, name: h.Journey}, h)
	}
	f.Health = health.list()
}

// Most returns up to limit failure reasons with their counts, most frequent first.
func (f *Figures) Most(limit int) []Count {
	counts := Counts{Most: len(f.Reasons)}
	for reason, times := range f.Reasons {
		counts.Add(Count{Name: reason, Failed: times})
	}
	return counts.List(limit)
}

// Total returns the numbers of successful and failed logins for the whole hour.
func (f *Figures) Total() Minute {
	var total Minute
	for _, m := range f.Minutes {
		total.add(m)
	}
	return total
}

// Tally counts finished logins over the last hour, in a ring buffer of one-minute buckets.
type Tally struct {
	minutes [Hour]minuteBucket
}

type minuteBucket struct {
	minute   int64 // minutes since the Unix epoch
	journeys map[groupKey]*journeyTotals
}

type journeyTotals struct {
	Minute

	reasons reasonCounts
	health  Health
}

// totalsFor returns a journey's login counters for the minute of the given time. It first resets
// that minute's slot in the ring buffer if the slot holds older data. Once a minute has MaxJourneys
// journeys, further ones share the counters named Other.
func (t *Tally) totalsFor(now time.Time, journey groupKey) *journeyTotals {
	minute := now.Unix() / 60
	c := &t.minutes[minute%Hour]
	if c.minute != minute {
		*c = minuteBucket{minute: minute, journeys: map[groupKey]*journeyTotals{}}
	}
	if c.journeys[journey] == nil {
		if len(c.journeys) >= MaxJourneys {
			journey = groupKey{name: Other}
		}
		c.journeys[journey] = cmp.Or(c.journeys[journey], &journeyTotals{})
	}
	return c.journeys[journey]
}

// Ended counts a login that has succeeded or failed, in the minute of its last activity.
func (t *Tally) Ended(l *Login) {
	c := t.totalsFor(l.Latest, groupKey{l.Realm, l.Tree})
	if l.Outcome == Succeeded {
		c.Succeeded++
		c.health.add(Health{Succeeded: 1, LastSuccess: l.latestStart()})
		return
	}
	c.Failed++
	c.reasons.add(l.Reason, 1)
}

// Figures returns the login statistics of a realm and its subrealms for the hour up to the given
// time.
func (t *Tally) Figures(now time.Time, realmPath string) Figures {
	f := Figures{Health: t.health(now, realmPath)}
	last := now.Unix() / 60
	journeys := Counts{Most: MaxJourneys}
	for _, c := range t.minutes {
		age := last - c.minute
		if age < 0 || age >= Hour {
			continue
		}
		for key, e := range c.journeys {
			if e.Minute == (Minute{}) || !isWithinRealm(key.realm, realmPath) {
				continue
			}
			f.Minutes[Hour-1-age].add(e.Minute)
			journeys.Add(Count{key.realm, key.name, e.Succeeded, e.Failed})
			for reason, times := range e.reasons {
				f.Reasons.add(reason, times)
			}
		}
	}
	f.Journeys = journeys.List(MaxJourneys + 1)
	return f
}
