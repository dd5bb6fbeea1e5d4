package cts

import (
	"fmt"
	"os"
	"runtime/debug"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"sojourn/cts/session"
)

// BenchmarkHeldSessions compares the memory use and speed of a store with many sessions and a store with few.
func BenchmarkHeldSessions(b *testing.B) {
	for _, held := range []uint64{1_000, 1_000_000} {
		b.Run(fmt.Sprint(held), func(b *testing.B) {
			for b.Loop() {
				holdSessions(b, held)
			}
		})
	}
}

func holdSessions(b *testing.B, held uint64) {
	debug.FreeOSMemory() // left over from the previous run
	c, empty := testConfig(b, b.TempDir()), resident(b)
	s := openStore(b, c)
	createSessions(b, s, 0, held)
	time.Sleep(3 * burstCheckInterval) // until the memory of the write burst is released
	b.ReportMetric(float64(resident(b)-empty)/1e6, "MB")
	if err := s.Close(); err != nil {
		b.Fatal(err)
	}
	report := func(unit string, n uint64, do func()) {
		begun := time.Now()
		do()
		b.ReportMetric(float64(time.Since(begun).Microseconds())/float64(n), unit)
	}
	report("µs/start", 1, func() { s = openStore(b, c) })
	const some = 50_000
	report("µs/create", some, func() { createSessions(b, s, held, some) })
	for _, unit := range []string{"µs/first-read", "µs/read"} {
		report(unit, some, func() {
			for n := range uint64(some) {
				if _, err := s.Session(b.Context(), sampleSession(n*977%held, time.Now()).ID, 0); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}

// createSessions creates many sessions from 64 concurrent clients.
func createSessions(b *testing.B, s *Store, first, many uint64) {
	var next atomic.Uint64
	var clients sync.WaitGroup
	now := time.Now()
	for range 64 {
		clients.Go(func() {
			for n := next.Add(1); n <= many; n = next.Add(1) {
				if _, err := s.Create(b.Context(), session.CreateRequest{Session: sampleSession(first+n-1, now)}); err != nil {
					b.Error(err)
					return
				}
			}
		})
	}
	clients.Wait()
}

// resident returns the resident memory of this process, in bytes.
func resident(b *testing.B) int64 {
	var size, pages int64
	text, err := os.ReadFile("/proc/self/statm")
	if err == nil {
		_, err = fmt.Fscan(strings.NewReader(string(text)), &size, &pages)
	}
	if err != nil {
		b.Fatal(err)
	}
	return pages * int64(os.Getpagesize())
}
