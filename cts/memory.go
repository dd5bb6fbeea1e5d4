package cts

import (
	"math"
	"runtime/debug"
	"runtime/metrics"
	"time"

	"sojourn/cts/internal/memory"
)

const (
	// minGCHeadroom is how many bytes of garbage may always accumulate before a garbage collection,
	// however small the live heap is.
	minGCHeadroom = 48 << 20
	// burstCheckInterval is how often the store checks whether a burst of writes has ended, so that
	// it can return memory to the OS. A burst counts once it has reached minBurstCommands raft
	// commands. It has ended when at most maxQuietCommands arrive between two checks.
	burstCheckInterval = 3 * time.Second
	minBurstCommands   = 20_000
	maxQuietCommands   = 300
)

// sessionCacheSize returns the capacity of the session cache: the configured number of sessions,
// reduced if necessary to fit in a quarter of memoryLimit bytes.
func sessionCacheSize(configured int, memoryLimit int64) int {
	return min(configured, max(1, int(memoryLimit/4/memory.BytesPerSession)))
}

// watchMemory limits the process's memory use until the store closes. It tunes the garbage
// collector, releases Badger's memory-mapped pages, and returns memory to the OS after write
// bursts.
func (s *Store) watchMemory() {
	gcTicker, burstTicker := time.NewTicker(time.Second), time.NewTicker(burstCheckInterval)
	defer gcTicker.Stop()
	defer burstTicker.Stop()
	var tuner gcTuner
	defer tuner.reset()
	var bursts burstDetector
	for {
		select {
		case <-s.ctx.Done():
			return
		case <-gcTicker.C:
			tuner.adjust(s.cacheBytes() + uint64(s.index.Load().FilterBytes())) //nolint:gosec // a size is never negative
			if err := s.fsm.ReleaseMappedPages(); err != nil {
				s.config.Log.Debug("cannot release the memory of cached tables", "err", err)
			}
		case <-burstTicker.C:
			if bursts.burstEnded(s.fsm.Stats().Commands) {
				debug.FreeOSMemory() // the Go runtime would otherwise retain the memory that the burst used
			}
		}
	}
}

// gcTuner lowers the process-wide GOGC setting so that garbage is collected as early as it would be
// without the session cache. Go lets garbage grow in proportion to the live heap to amortize the
// cost of scanning, but cached sessions have no pointers to scan. The revocation list's Bloom filter
// has none either, and counts as part of the cache.
type gcTuner struct {
	basePercent int // the original GOGC value; 0 until the tuner takes over
}

// adjust updates GOGC for a session cache of cacheBytes bytes. It skips changes of less than about
// 20 percent.
func (t *gcTuner) adjust(cacheBytes uint64) {
	samples := []metrics.Sample{{Name: "/gc/heap/live:bytes"}, {Name: "/gc/gogc:percent"}}
	metrics.Read(samples)
	percent := samples[1].Value.Uint64()
	if percent == 0 || percent > math.MaxInt32 || t.basePercent == 0 && cacheBytes < minGCHeadroom {
		return // the operator has disabled GOGC pacing, or the cache is too small to matter
	}
	if t.basePercent == 0 {
		t.basePercent = int(percent)
	}
	want := computeGCPercent(t.basePercent, samples[0].Value.Uint64(), cacheBytes)
	if current := int(percent); 5*want < 4*current || 5*current < 4*want {
		debug.SetGCPercent(want)
	}
}

func (t *gcTuner) reset() {
	if t.basePercent != 0 {
		debug.SetGCPercent(t.basePercent)
	}
}

// computeGCPercent returns the GOGC value that allows as much garbage as basePercent would if the
// live heap did not include the session cache. The result is at most basePercent.
func computeGCPercent(basePercent int, liveBytes, cacheBytes uint64) int {
	liveBytes = max(liveBytes, cacheBytes, 1)                                      // liveBytes dates from the last collection and may be too low
	headroom := max((liveBytes-cacheBytes)*uint64(basePercent)/100, minGCHeadroom) //nolint:gosec // basePercent is positive
	return min(basePercent, int(100*headroom/liveBytes))                           //nolint:gosec // the percentage is small
}

// burstDetector detects the end of a burst of writes.
type burstDetector struct {
	lastTotal     uint64 // total number of applied commands at the previous check
	burstCommands uint64 // number of commands in the current burst
}

// burstEnded reports whether a write burst has ended since the previous call. totalCommands is the
// number of commands applied so far.
func (d *burstDetector) burstEnded(totalCommands uint64) bool {
	recent := totalCommands - d.lastTotal
	d.lastTotal = totalCommands
	if recent > maxQuietCommands {
		d.burstCommands += recent
		return false
	}
	ended := d.burstCommands >= minBurstCommands
	d.burstCommands = 0
	return ended
}
