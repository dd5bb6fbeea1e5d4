// Package ctstest provides stores and a fake clock for the tests of other packages.
package ctstest

import (
	"log/slog"
	"sync/atomic"
	"testing"
	"time"

	"sojourn/cts"
)

// Open returns an empty single-member store that is closed when the test ends. It overrides Dir,
// Log and DiskMin in c.
func Open(t testing.TB, c cts.Config) *cts.Store {
	t.Helper()
	c.Dir, c.Log, c.DiskMin = t.TempDir(), slog.New(slog.NewTextHandler(t.Output(), nil)), 4<<20
	s, err := cts.Open(t.Context(), c)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := s.Close(); err != nil {
			t.Error(err)
		}
	})
	return s
}

// Clock is a fake clock that tests advance manually.
type Clock struct{ nanos atomic.Int64 }

// NewClock returns a fake clock set to t.
func NewClock(t time.Time) *Clock {
	c := &Clock{}
	c.nanos.Store(t.UnixNano())
	return c
}

// Now returns the fake clock's current time.
func (c *Clock) Now() time.Time { return time.Unix(0, c.nanos.Load()).UTC() }

// Advance moves the fake clock forward by d.
func (c *Clock) Advance(d time.Duration) { c.nanos.Add(int64(d)) }
