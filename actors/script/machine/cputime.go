package machine

import (
	"sync"
	"time"
)

// WatchCPUTime calls onLimit once a process's CPU time reaches the given limit, counted from this
// call and regardless of elapsed time. The function cpuTime must return the total CPU time of that
// process. onLimit is never called after the returned function stop has returned.
func WatchCPUTime(cpuTime func() time.Duration, limit time.Duration, onLimit func()) (stop func()) {
	var mu sync.Mutex
	start, done := cpuTime(), false
	var timer *time.Timer
	check := func() {
		mu.Lock()
		defer mu.Unlock()
		if done {
			return
		}
		if remaining := limit - (cpuTime() - start); remaining > 0 {
			timer.Reset(max(remaining, time.Millisecond))
			return
		}
		done = true
		onLimit()
	}
	mu.Lock() // the timer may fire before the variable timer is assigned
	defer mu.Unlock()
	timer = time.AfterFunc(limit, check)
	return func() {
		mu.Lock()
		defer mu.Unlock()
		done = true
		timer.Stop()
	}
}
