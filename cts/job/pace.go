package job

import (
	"slices"
	"time"
)

const (
	// The pause after a refusal doubles with each further one in a row.
	firstPause = time.Second
	maxPause   = 30 * time.Second

	// quotaWindow is the time over which a destination's rate limit is measured. A refusal after fewer than
	// minSample jobs in it probably has another cause.
	quotaWindow = time.Minute
	minSample   = 16
	// minRefusals is the number of refusals in it that count as a limit, rather than a passing fault.
	minRefusals = 3
	// One refusal is enough after minSample jobs within burstTime, because a new leader would not know of that burst.
	burstTime = 5 * time.Second
	maxSample = 1024
	// pacedShare is the part of the measured rate that paced jobs get. The rest is left to urgent ones.
	pacedShare = 0.7
	// Each success shortens the learned interval by 1/recoverySteps, because a limit can also be lifted.
	recoverySteps      = 512
	minLearnedInterval = 10 * time.Millisecond
	maxLearnedInterval = 4 * time.Second
)

// rate is what the cluster has learned about a destination's rate limit. It is stored, so that a new leader or
// the next batch does not use up the quota again.
type rate struct {
	interval time.Duration // between the starts of paced attempts
	// While the destination refuses jobs, sample is the number that it had accepted since the time since.
	sample int
	since  time.Time
}

// differsFrom reports whether r is worth a write, given the stored rate.
func (r rate) differsFrom(stored rate) bool {
	return r.sample != stored.sample || (r.interval-stored.interval).Abs() > stored.interval/8
}

// pace spaces the attempts at one destination. The zero value allows any rate.
type pace struct {
	rate
	next       time.Time              // no paced attempt starts earlier
	quietUntil time.Time              // the end of the pause after a refusal
	pause      time.Duration          // zero unless the last attempt was refused
	refused    [minRefusals]time.Time // when the latest refusals came, oldest first
	accepted   []time.Time            // when the latest jobs were done, on any member
}

func (p *pace) recordStart(now time.Time, minInterval time.Duration) {
	p.next = now.Add(max(p.interval, p.pause, minInterval))
}

func (p *pace) recordDone(now time.Time) {
	p.accepted = append(p.recentlyAccepted(now), now)
}

func (p *pace) recentlyAccepted(now time.Time) []time.Time {
	first, _ := slices.BinarySearchFunc(p.accepted, now.Add(-quotaWindow), time.Time.Compare)
	return p.accepted[max(first, len(p.accepted)-maxSample):]
}

// recordSuccess ends a series of refusals. Only now is it known for how long the sample had to last.
func (p *pace) recordSuccess(started, now time.Time) {
	if !started.After(p.refused[minRefusals-1]) {
		return // the destination may have accepted this job before it began to refuse
	}
	p.pause = 0
	interval := p.interval - p.interval/recoverySteps
	if p.sample > 0 {
		measured := float64(min(now.Sub(p.since), quotaWindow)) / float64(p.sample) / pacedShare
		interval = max(interval, min(time.Duration(measured), maxLearnedInterval))
	}
	if interval < minLearnedInterval {
		interval = 0
	}
	p.rate = rate{interval: interval}
}

func (p *pace) recordRefusal(now time.Time) {
	if now.Before(p.quietUntil) {
		return // attempts that ran together count as one
	}
	p.refused = [minRefusals]time.Time(append(p.refused[1:], now))
	if recent := p.recentlyAccepted(now); p.sample == 0 && len(recent) >= minSample &&
		(now.Sub(p.refused[0]) < quotaWindow || now.Sub(recent[len(recent)-minSample]) < burstTime) {
		p.sample = len(recent)
		p.since = recent[0]
	}
	p.pause = min(max(2*p.pause, firstPause), maxPause)
	p.keepQuiet(now.Add(p.pause))
}

// keepQuiet holds back all jobs but urgent ones until the given time.
func (p *pace) keepQuiet(until time.Time) {
	p.quietUntil = latest(p.quietUntil, until)
	p.next = latest(p.next, until)
}

// isSlowed reports whether attempts at the destination are scarce.
func (p *pace) isSlowed() bool { return p.pause > 0 || p.interval > 0 }

// isBlank reports whether p no longer affects any attempt.
func (p *pace) isBlank(now time.Time) bool {
	return p.rate == rate{} && len(p.recentlyAccepted(now)) == 0 && now.After(p.next)
}
