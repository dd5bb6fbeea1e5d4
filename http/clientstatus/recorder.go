package clientstatus

import (
	"slices"
	"strings"
	"sync"
	"time"

	"sojourn/internal/cache"
)

// Limits of a Recorder, which keep it below about 20 MB. When the number of clients exceeds its limit,
// a random client's record is dropped.
const (
	maxClients           = 20_000
	maxClientsWithErrors = 1_000
	maxTextBytes         = 500
)

// Key identifies an OAuth client. StableID distinguishes it from a deleted client with the same ID.
type Key struct {
	Realm    string `json:"realm"`
	ID       string `json:"id"`
	StableID string `json:"stableId"`
}

// clone returns a copy of k that does not refer to the memory of a request.
func (k Key) clone() Key {
	return Key{strings.Clone(k.Realm), strings.Clone(k.ID), strings.Clone(k.StableID)}
}

// Recorder records the requests that one member serves. It is safe for concurrent use. Callers must
// record only clients that exist, because anyone can invent client IDs.
type Recorder struct {
	mu        sync.Mutex
	started   time.Time
	isChanged bool // since the last snapshot
	usage     cache.Map[Key, *usage]
	errors    cache.Map[Key, []Error]
}

// usage holds the successful requests of a client.
type usage struct {
	Activity // without errors, and with Logins ending on day

	day int64
}

// NewRecorder returns a Recorder that starts to record at now.
func NewRecorder(now time.Time) *Recorder { return &Recorder{started: now, isChanged: true} }

// usageOf returns a client's record for a change, and creates it if necessary. The caller must hold r.mu.
func (r *Recorder) usageOf(key Key) *usage {
	r.isChanged = true
	u := r.usage[key]
	if u == nil {
		u = new(usage)
		r.usage.Put(key.clone(), u, maxClients)
	}
	return u
}

// advanceTo shifts the login counts so that they end on the day of now. It ignores an earlier day.
func (u *usage) advanceTo(now time.Time) {
	const secondsPerDay = 24 * 60 * 60
	if day := now.Unix() / secondsPerDay; day > u.day {
		kept := copy(u.Logins[:], u.Logins[min(day-u.day, Days):])
		clear(u.Logins[kept:])
		u.day = day
	}
}

// RecordSuccess records a successful request. isLogin is true if the request has issued a new grant.
func (r *Recorder) RecordSuccess(key Key, isLogin bool, now time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	u := r.usageOf(key)
	u.LastSuccess = now
	if isLogin {
		u.advanceTo(now)
		u.Logins[Days-1]++
	}
}

// RecordSecret records whether a client has used its old or its new secret, while both are valid after
// a rotation.
func (r *Recorder) RecordSecret(key Key, isOld bool, now time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if u := r.usageOf(key); isOld {
		u.LastOldSecret = now
	} else {
		u.LastCurrentSecret = now
	}
}

// RecordRefusal records a refused request.
func (r *Recorder) RecordRefusal(key Key, refusal Refusal, now time.Time) {
	for _, text := range []*string{&refusal.Endpoint, &refusal.GrantType, &refusal.Code, &refusal.Reason, &refusal.RedirectURI} {
		*text = copyShortened(*text)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.errors.Put(key.clone(), addError(r.errors[key], Error{Refusal: refusal, Count: 1, First: now, Last: now}), maxClientsWithErrors)
}

// copyShortened returns a copy of the start of text as valid UTF-8, with "…" if it is cut off.
func copyShortened(text string) string {
	if len(text) > maxTextBytes {
		text = text[:maxTextBytes] + "…"
	}
	return strings.Clone(strings.ToValidUTF8(text, "?"))
}

// A Report holds the activity of the clients that were asked for, in the same order.
type Report struct {
	Clients []Activity `json:"clients"`
	Coverage
}

// Report returns what this member has recorded about the given clients.
func (r *Recorder) Report(keys []Key, now time.Time) Report {
	r.mu.Lock()
	defer r.mu.Unlock()
	report := Report{Clients: make([]Activity, len(keys)), Coverage: Coverage{Since: r.started}}
	for i, key := range keys {
		if u := r.usage[key]; u != nil {
			u.advanceTo(now)
			report.Clients[i] = u.Activity
		}
		report.Clients[i].Errors = slices.Clone(r.errors[key])
	}
	return report
}

// Add merges another member's report about the same clients into r.
func (r *Report) Add(other Report) {
	r.Since = latest(r.Since, other.Since)
	for i := range min(len(r.Clients), len(other.Clients)) {
		r.Clients[i].Add(other.Clients[i])
	}
}
