package job

import "time"

const (
	// The pause after a refusal doubles with each further one in a row.
	firstPause = time.Second
	maxPause   = 30 * time.Second
	// The learned interval doubles with each series of refusals, and each success shortens it by
	// 1/recoverySteps, so that it settles near the destination's rate limit.
	firstLearnedInterval = 500 * time.Millisecond
	maxLearnedInterval   = 10 * time.Second
	recoverySteps        = 32
)

// pace spaces the attempts at one destination. The zero value allows any rate.
type pace struct {
	next       time.Time     // no paced attempt starts earlier
	quietUntil time.Time     // the end of the pause after a refusal
	interval   time.Duration // learned from refusals
	pause      time.Duration // zero unless the last attempt was refused
}

func (p *pace) recordStart(now time.Time, minInterval time.Duration) {
	p.next = now.Add(max(p.interval, p.pause, minInterval))
}

func (p *pace) recordSuccess() {
	p.pause = 0
	p.interval -= p.interval / recoverySteps
}

func (p *pace) recordRefusal(now time.Time) {
	if now.Before(p.quietUntil) {
		return // attempts that ran together count as one
	}
	if p.pause == 0 {
		p.interval = min(max(2*p.interval, firstLearnedInterval), maxLearnedInterval)
	}
	p.pause = min(max(2*p.pause, firstPause), maxPause)
	p.keepQuiet(now.Add(p.pause))
}

// keepQuiet holds back all jobs but urgent ones until the given time.
func (p *pace) keepQuiet(until time.Time) {
	p.quietUntil = latest(p.quietUntil, until)
	p.next = latest(p.next, until)
}
