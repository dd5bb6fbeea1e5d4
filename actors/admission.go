package actors

import (
	"errors"
	"sync"
	"time"

	"sojourn/cts/token"
	"sojourn/internal/unavailable"
)

// admission bounds the journeys that this member has begun to keep in the store, by
// counting those whose tokens have not expired. Ended ones count as well: they
// are still there, if only as a few bytes.
type admission struct {
	most int64

	mu    sync.Mutex
	all   int64
	until map[int64]int64 // how many expire, by the second of Unix time
}

// add counts one more; false when there are as many as there may be.
func (l *admission) add(expires time.Time) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.all >= l.most {
		return false
	}
	l.all++
	l.until[expires.Unix()]++
	return true
}

// remove takes back what add counted.
func (l *admission) remove(expires time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if second := expires.Unix(); l.until[second] > 0 {
		l.until[second]--
		l.all--
	}
}

// move counts a journey until another time. It may have begun at another member:
// then it is some other one's that is counted until then.
func (l *admission) move(from, to time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.until[from.Unix()] > 0 {
		l.until[from.Unix()]--
		l.until[to.Unix()]++
	}
}

// settle takes back what was counted of a token that is not there by this call. If
// it may be there, it counts.
func (l *admission) settle(p token.Put, won bool, err error) {
	away, ok := errors.AsType[*unavailable.Error](err)
	undone := err == nil || ok && !away.Unknown || errors.Is(err, token.ErrNotFound)
	if p.Seq == 0 && !won && undone {
		l.remove(p.Expires)
	}
}

// sweep uncounts what has expired.
func (l *admission) sweep(now time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for second, n := range l.until {
		if second <= now.Unix() {
			l.all -= n
			delete(l.until, second)
		}
	}
}

func (l *admission) count() int64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.all
}
