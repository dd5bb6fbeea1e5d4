package cts

import (
	"math"
	"runtime/debug"
	"runtime/metrics"
	"time"

	"sojourn/cts/internal/memory"
)

const (
	// leastGarbage is how much there may be before it is collected, whatever lives.
	leastGarbage = 48 << 20
	// calmInterval is how often it is looked whether a flood of writes is over: so many
	// commands, with no interval of so few between them.
	calmInterval  = 3 * time.Second
	floodCommands = 20_000
	calmCommands  = 300
)

// hotSessions is how many sessions are kept in memory: as many as are wanted, if they take
// no more than a quarter of what the runtime may use.
func hotSessions(wanted int, limit int64) int {
	return min(wanted, max(1, int(limit/4/memory.SessionBytes)))
}

// watchMemory keeps the process as small as what it holds.
func (s *Store) watchMemory() {
	look, calm := time.NewTicker(time.Second), time.NewTicker(calmInterval)
	defer look.Stop()
	defer calm.Stop()
	var garbage collector
	defer garbage.end()
	var writes flood
	for {
		select {
		case <-s.ctx.Done():
			return
		case <-look.C:
			garbage.pace(s.bytes())
			if err := s.fsm.Release(); err != nil {
				s.config.Log.Debug("cannot release the memory of cached tables", "err", err)
			}
		case <-calm.C:
			if writes.over(s.fsm.Work().Commands) {
				debug.FreeOSMemory() // the runtime would keep what it took for the next one
			}
		}
	}
}

// collector has garbage collected as early as if there were no sessions in memory. The
// runtime lets as much come together as lives, since looking at what lives is its work;
// but in sessions there is nothing to look at. How much it lets is one setting of the
// process.
type collector struct {
	usual int // how much there may be without sessions, in percent of what lives; 0 while it is so
}

func (c *collector) pace(sessions uint64) {
	now := []metrics.Sample{{Name: "/gc/heap/live:bytes"}, {Name: "/gc/gogc:percent"}}
	metrics.Read(now)
	percent := now[1].Value.Uint64()
	if percent == 0 || percent > math.MaxInt32 || c.usual == 0 && sessions < leastGarbage {
		return // the operator has said otherwise, or there is next to nothing
	}
	if c.usual == 0 {
		c.usual = int(percent)
	}
	want := garbagePercent(c.usual, now[0].Value.Uint64(), sessions)
	if was := int(percent); 5*want < 4*was || 5*was < 4*want {
		debug.SetGCPercent(want)
	}
}

func (c *collector) end() {
	if c.usual != 0 {
		debug.SetGCPercent(c.usual)
	}
}

// garbagePercent is how much garbage there may be in percent of what lives, if it is usual
// percent without sessions.
func garbagePercent(usual int, live, sessions uint64) int {
	live = max(live, sessions, 1)                                // it is what lived at the last collection
	room := max((live-sessions)*uint64(usual)/100, leastGarbage) //nolint:gosec // positive
	return min(usual, int(100*room/live))                        //nolint:gosec // small
}

// flood is a time of many writes.
type flood struct {
	before uint64 // commands until the last look
	came   uint64 // commands of this flood
}

// over reports whether one has come to its end, given how many commands there were until now.
func (f *flood) over(commands uint64) bool {
	lately := commands - f.before
	f.before = commands
	if lately > calmCommands {
		f.came += lately
		return false
	}
	over := f.came >= floodCommands
	f.came = 0
	return over
}
