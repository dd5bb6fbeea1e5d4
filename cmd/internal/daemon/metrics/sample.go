package metrics

import (
	"sync"
	"time"

	"sojourn/actors"
	"sojourn/actors/effect"
	"sojourn/cts"
	"sojourn/cts/grant"
	"sojourn/cts/sessions"
	"sojourn/http/logbook"
	"sojourn/http/outbound"
	"sojourn/http/server"
	"sojourn/internal/mail/smtp"
	"sojourn/internal/users/ldap"
	"sojourn/internal/users/userstore"
)

// Sample is what the parts of a member say of themselves at one time.
type Sample struct {
	// Version is that of the program.
	Version  string
	Members  Members
	Store    cts.Metrics
	Work     cts.WorkStats
	Sessions sessions.Metrics
	Grants   grant.Metrics
	Journeys actors.Metrics
	Logins   Logins
	// ByJourney has the logins that ended, Median what one takes; nil where nobody has logged in
	// lately.
	ByJourney []logbook.Count
	Median    *float64
	Hashing   userstore.HashPoolMetrics
	Checks    userstore.EmbeddedMetrics
	Server    server.Metrics
	Requests  []server.RouteStats
	Webhooks  outbound.WebhookMetrics
	Mail      smtp.Metrics
	// AuditLost counts lines of the audit that nobody wrote down; nil where there is none.
	AuditLost *int64
	// Directories are those that hold users, by the realm that they are configured for.
	Directories map[string]ldap.Metrics
	// Certificates run out at these times; their keys are those of the configuration.
	Certificates map[string]time.Time
	// Meters are the measurements of Meter and Timer nodes by their keys, of which as many
	// were lost as MetersLost says.
	Meters     map[string]effect.Measurement
	MetersLost int64
}

// Members counts the members of the cluster, as this one sees them.
type Members struct {
	Alive, Dead, Left int
	Voting            int    // alive or not
	Views             uint64 // how often it was another set that was seen
}

// keepTime is for how long quantiles look back, and keepEvery how far apart the moments are
// at which that can begin.
const (
	keepTime  = 5 * time.Minute
	keepEvery = time.Minute
)

// past remembers how things stood at earlier looks: quantiles are those of the last minutes.
type past[T any] struct {
	mu   sync.Mutex
	at   []time.Time
	what []T
}

// since is how things stood at the beginning of the time that quantiles are about. It is the
// zero value when nobody has looked for so long.
func (p *past[T]) since(now time.Time, what T) (earlier T) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for len(p.at) > 0 && now.Sub(p.at[0]) > keepTime {
		p.at, p.what = p.at[1:], p.what[1:]
	}
	if n := len(p.at); n == 0 || now.Sub(p.at[n-1]) >= keepEvery {
		p.at, p.what = append(p.at, now), append(p.what, what)
	}
	if p.at[0].Equal(now) {
		return earlier
	}
	return p.what[0]
}
