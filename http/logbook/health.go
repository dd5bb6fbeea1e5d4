package logbook

import (
	"cmp"
	"hash/crc32"
	"slices"
	"strings"
	"time"
)

// HealthMinutes is the number of minutes, including the current one, that the counts of a Health cover.
const HealthMinutes = 5

// A journey is unhealthy if it has at least minIncidents server errors or denials in a row, or if that many server
// errors make up minErrorPercent of its errors and successes.
const (
	minIncidents    = 3
	minErrorPercent = 10
)

// Health compares the successful logins of a journey with those that ended in a server error, such as an exception
// in a script, or in a denial: at Failure, although no answer was wrong. A failure that the user has caused, such as
// a wrong password, is none of these.
type Health struct {
	Realm string `json:"realm"`
	// Journey is empty for the realm's login requests that were refused because of an outage, which includes a default
	// journey that cannot start.
	Journey   string `json:"journey"`
	Succeeded int    `json:"succeeded"`
	Errors    int    `json:"errors"`
	// LastSuccess, LatestErrors and LatestDenials cover the last hour. LastSuccess is comparable with Incident.Began.
	// The lists have the newest first.
	LastSuccess   time.Time  `json:"lastSuccess,omitzero"`
	LatestErrors  []Incident `json:"latestErrors,omitempty"`
	LatestDenials []Incident `json:"latestDenials,omitempty"`
	// Changed names the journey that was published last, of this one and its inner journeys, and ChangedAt is the time
	// of that. IgnoreBefore sets them.
	Changed   string    `json:"changed,omitempty"`
	ChangedAt time.Time `json:"changedAt,omitzero"`
	// IsDefault is true for the default journey of the realm.
	IsDefault bool `json:"isDefault,omitempty"`
}

// Incident is a login that ended in a server error or a denial.
type Incident struct {
	At time.Time `json:"at"`
	// Began is the latest time at which the login can have started, which determines the version that it ran.
	Began  time.Time `json:"began"`
	Reason string    `json:"reason"`
	// User is a checksum that tells users apart, in a denial of a user who has presented a valid credential.
	User uint32 `json:"user,omitempty"`
}

// NewIncident returns the incident of a login that has ended.
func NewIncident(l *Login) Incident {
	return Incident{At: l.Latest, Began: l.latestStart(), Reason: l.Reason}
}

// latestStart returns the latest time at which the login can have started, because Began is rounded down to a second.
func (l *Login) latestStart() time.Time {
	if limit := l.Began.Add(time.Second); !l.Began.IsZero() && limit.Before(l.Latest) {
		return limit
	}
	return l.Latest
}

// IsFailing reports whether there were several server errors since the last successful login.
func (h *Health) IsFailing() bool {
	return len(h.LatestErrors) == minIncidents && h.LatestErrors[minIncidents-1].At.After(h.LastSuccess)
}

// DeniesEveryone reports whether the default journey has admitted nobody, and has denied several users with valid
// credentials. Nobody can cause that by guessing. Other journeys are often meant for only a few users.
func (h *Health) DeniesEveryone() bool {
	denials, users := h.countDenials()
	return h.IsDefault && denials >= minIncidents && users > 1 && h.LastSuccess.IsZero()
}

// IsDenying reports whether there were several denials since the last successful login. A journey that has admitted
// someone may well deny others, so it must then have denied several users with valid credentials.
func (h *Health) IsDenying() bool {
	denials, users := h.countDenials()
	return denials >= minIncidents && (users > 1 || h.LastSuccess.IsZero())
}

// countDenials counts the denials since the last successful login, and their users with valid credentials.
func (h *Health) countDenials() (denials, users int) {
	verified := map[uint32]bool{}
	for _, denial := range h.LatestDenials {
		if denial.At.After(h.LastSuccess) {
			denials++
			verified[denial.User] = true
		}
	}
	delete(verified, 0)
	return denials, len(verified)
}

// HasFrequentErrors reports whether server errors are a notable share of the recent logins.
func (h *Health) HasFrequentErrors() bool {
	return h.Errors >= minIncidents && 100*h.Errors >= minErrorPercent*(h.Errors+h.Succeeded)
}

// HasIncidents reports whether there are enough incidents for any verdict.
func (h *Health) HasIncidents() bool {
	return max(len(h.LatestErrors), len(h.LatestDenials)) >= minIncidents
}

// IgnoreBefore removes the logins that started before a journey, this one or an inner one, was last changed. They
// say nothing about the current version.
func (h *Health) IgnoreBefore(changed time.Time, journey string) {
	isEarlier := func(i Incident) bool { return i.Began.Before(changed) }
	if slices.ContainsFunc(h.LatestErrors, isEarlier) {
		h.LatestErrors = slices.DeleteFunc(slices.Clone(h.LatestErrors), isEarlier)
		h.Errors = min(h.Errors, len(h.LatestErrors))
	}
	h.LatestDenials = slices.DeleteFunc(slices.Clone(h.LatestDenials), isEarlier)
	if h.LastSuccess.Before(changed) {
		h.LastSuccess = time.Time{}
	}
	h.Changed = journey
	h.ChangedAt = changed
}

func (h *Health) add(other Health) {
	h.Succeeded += other.Succeeded
	h.Errors += other.Errors
	if other.LastSuccess.After(h.LastSuccess) {
		h.LastSuccess = other.LastSuccess
	}
	h.LatestErrors = mergeIncidents(h.LatestErrors, other.LatestErrors)
	h.LatestDenials = mergeIncidents(h.LatestDenials, other.LatestDenials)
}

// mergeIncidents returns the newest incidents of both lists. It limits those of each user, so that neither one user
// nor unverified logins displace the others.
func mergeIncidents(a, b []Incident) (newest []Incident) {
	if len(b) == 0 {
		return a
	}
	all := slices.Concat(b, a)
	slices.SortStableFunc(all, func(a, b Incident) int { return b.At.Compare(a.At) })
	perUser := map[uint32]int{}
	for _, incident := range all {
		if perUser[incident.User]++; perUser[incident.User] <= minIncidents && len(newest) < 3*minIncidents {
			newest = append(newest, incident)
		}
	}
	return newest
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

// Unhealthy returns the journeys that are failing or deny everyone, followed by those with frequent server errors or
// several denials. The outages of a realm are compared with the successes of all its journeys.
func (f *Figures) Unhealthy() []Health {
	var down, doubtful []Health
	for _, h := range f.Health {
		if h.Journey == "" {
			for _, other := range f.Health {
				if other.Realm == h.Realm && other.Journey != "" {
					h.add(Health{Succeeded: other.Succeeded, LastSuccess: other.LastSuccess})
				}
			}
		}
		if h.IsFailing() || h.DeniesEveryone() {
			down = append(down, h)
		} else if h.HasFrequentErrors() || h.IsDenying() {
			doubtful = append(doubtful, h)
		}
	}
	return append(down, doubtful...)
}

// CountServerError counts a server error for the health of a journey, or for an empty name an outage in a realm.
func (t *Tally) CountServerError(realmPath, journey string, e Incident) {
	t.totalsFor(e.At, groupKey{realm: realmPath, name: journey}).health.add(Health{Errors: 1, LatestErrors: []Incident{e}})
}

// CountDenial counts a login that has failed although no answer was wrong. isVerified is true if its user has
// presented a valid credential.
func (t *Tally) CountDenial(l *Login, isVerified bool) {
	denial := NewIncident(l)
	if isVerified {
		denial.User = crc32.ChecksumIEEE([]byte(strings.ToLower(l.User)))
	}
	t.totalsFor(l.Latest, groupKey{realm: l.Realm, name: l.Tree}).health.add(Health{LatestDenials: []Incident{denial}})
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
				sums.add(key, Health{LastSuccess: h.LastSuccess, LatestErrors: h.LatestErrors, LatestDenials: h.LatestDenials})
			}
		}
	}
	return sums.list()
}
