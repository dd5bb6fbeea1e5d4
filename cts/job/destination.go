package job

import (
	"context"
	"crypto/sha256"
	"maps"
	"time"

	"sojourn/cts/token"
	"sojourn/internal/codec"
)

const (
	// rateMarker is the first byte of a token that holds a destination's rate instead of a job.
	rateMarker = 0x81
	// rateRetention is how long a rate is stored after its last change. An outage can look like a rate limit.
	rateRetention = time.Hour
)

// storedRate is the token that holds the rate of a destination.
type storedRate struct {
	rate
	destination string
}

func (r *storedRate) serialize(c *codec.Codec) {
	c.Serialize(&r.destination, &r.interval, &r.sample, &r.since)
}

func decodeRate(t token.Token) (storedRate, bool) {
	if t.Kind != token.Job || len(t.Body) == 0 || t.Body[0] != rateMarker {
		return storedRate{}, false
	}
	var r storedRate
	c := codec.NewDecoder(t.Body[1:], errMalformed)
	r.serialize(&c)
	return r, c.Finish() == nil
}

// saveRate replaces the stored rate of a destination. It makes one attempt, because the next job repeats it.
func (q *Queue) saveRate(ctx context.Context, destination string, r rate) {
	if r.sample > 0 {
		q.config.Log.Warn("a destination seems to limit its rate: jobs that are not urgent are slowed to fit", "destination", destination, "acceptedPerMinute", r.sample)
	}
	c := codec.NewEncoder([]byte{rateMarker}, errMalformed)
	(&storedRate{rate: r, destination: destination}).serialize(&c)
	sum := sha256.Sum256([]byte("rate of " + destination))
	put := token.Put{Kind: token.Job, ID: token.ID(sum[:]), Expires: q.config.Now().Add(rateRetention).UTC(), Body: c.Bytes()}
	if stored, swapped, err := q.config.Store.PutToken(ctx, put); err == nil && !swapped {
		put.Seq = stored.Seq
		_, _, _ = q.config.Store.PutToken(ctx, put)
	}
}

// destination is the pace that lanes share.
type destination struct {
	pace
	stored   rate
	storedAt time.Time
	lanes    int
}

// destinations holds those that have jobs or a pace.
type destinations struct {
	byName    map[string]*destination
	lastSweep time.Time
}

// get returns the named destination, which it creates if necessary.
func (all *destinations) get(name string) *destination {
	if d := all.byName[name]; d != nil {
		if d.stored != (rate{}) && time.Since(d.storedAt) > rateRetention {
			d.stored = rate{}
			d.rate = rate{}
		}
		return d
	}
	if now := time.Now(); now.Sub(all.lastSweep) > quotaWindow {
		all.lastSweep = now
		maps.DeleteFunc(all.byName, func(_ string, d *destination) bool { return d.lanes == 0 && d.isBlank(now) })
	}
	all.byName[name] = &destination{}
	return all.byName[name]
}

// adopt makes a rate that any member has stored the one in force.
func (all *destinations) adopt(r storedRate) {
	d := all.get(r.destination)
	d.stored = r.rate
	d.storedAt = time.Now()
	d.rate = r.rate
}
