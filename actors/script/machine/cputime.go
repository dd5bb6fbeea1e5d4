package machine

import (
	"sync"
	"time"
)

// Watch calls f once a process has computed for so long, however long that takes: processor is
// how long it has computed since it began. Once stop has returned f is not called any more.
func Watch(processor func() time.Duration, limit time.Duration, f func()) (stop func()) {
	var mu sync.Mutex
	began, over := processor(), false
	var timer *time.Timer
	look := func() {
		mu.Lock()
		defer mu.Unlock()
		if over {
			return
		}
		if left := limit - (processor() - began); left > 0 {
			timer.Reset(max(left, time.Millisecond))
			return
		}
		over = true
		f()
	}
	mu.Lock() // on a busy machine the timer may fire before it is in its place
	defer mu.Unlock()
	timer = time.AfterFunc(limit, look)
	return func() {
		mu.Lock()
		defer mu.Unlock()
		over = true
		timer.Stop()
	}
}
