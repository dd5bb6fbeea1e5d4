package clock

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"sojourn/cluster/placement"
)

// machine has a wall clock and a boot clock that can each be moved against Go's monotonic clock.
type machine struct {
	*Guard
	wallShift, bootShift atomic.Int64
}

func newMachine() *machine {
	m, start := &machine{}, time.Now()
	m.Guard = NewGuard(
		func() time.Time { return time.Now().Add(time.Duration(m.wallShift.Load())) },
		func() time.Duration { return time.Since(start) + time.Duration(m.bootShift.Load()) })
	return m
}

func confirmedMachine() *machine {
	m := newMachine()
	m.publish(state{anchor: m.sample(), confirmed: true})
	return m
}

func TestJumpIsNoticedAtThePointOfUse(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := confirmedMachine()
		for jump, want := range map[time.Duration]error{time.Hour: ErrPending, -time.Hour: ErrPending, time.Minute: nil, 0: nil} {
			time.Sleep(time.Hour) // like a paused process
			m.wallShift.Store(int64(jump))
			if err := m.Err(); !errors.Is(err, want) || !m.Now().Equal(time.Now()) {
				t.Errorf("after a jump of %v: error %v, time off by %v", jump, err, time.Until(m.Now()))
			}
		}
	})
}

func TestSuspendIsNoJump(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := confirmedMachine()
		m.wallShift.Store(int64(time.Hour))
		m.bootShift.Store(int64(time.Hour))
		if err := m.Err(); err != nil || time.Until(m.Now()) != time.Hour {
			t.Errorf("error %v, time advanced by %v", err, time.Until(m.Now()))
		}
	})
}

// A virtual machine can be frozen together with all its clocks, which only a comparison reveals.
func TestFrozenClockIsOutvotedAndRecovers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m, peer := newMachine(), confirmedMachine()
		var members []placement.Member
		for _, id := range []string{"a", "b", "c"} {
			members = append(members, placement.Member{ID: placement.MemberID(id), Store: id, Protocol: placement.Protocol})
		}
		var log strings.Builder
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		go m.Run(ctx, Cluster{
			Self: "a", Slow: 1, Log: slog.New(slog.NewTextHandler(&log, nil)), OnChange: func(Status) {},
			View:   func() placement.View { return placement.NewView(1, members...) },
			Voters: func() []string { return []string{"a", "b", "c"} },
			Call:   func(context.Context, placement.Member) ([]byte, error) { return peer.Report(), nil },
		})
		expect := func(want Status, logged string) {
			t.Helper()
			time.Sleep(compareInterval)
			synctest.Wait()
			if got := m.Status(); got != want || (m.Err() != nil) != want.Skewed || !m.Now().Equal(peer.Now()) || !strings.Contains(log.String(), logged) {
				t.Fatalf("status %+v, want %+v; error %v; log %q", got, want, m.Err(), log.String())
			}
		}
		expect(Status{}, "")
		peer.wallShift.Store(int64(time.Hour))
		peer.bootShift.Store(int64(time.Hour))
		expect(Status{Skewed: true, Offset: -time.Hour}, "is 1h0m0s behind the clocks of most members")
		m.wallShift.Store(int64(time.Hour))
		expect(Status{}, "agrees with the other members again")
	})
}

func BenchmarkClock(b *testing.B) {
	start := time.Now()
	g := NewGuard(time.Now, func() time.Duration { return time.Since(start) })
	for name, read := range map[string]func() time.Time{"time.Now": time.Now, "Guard.Now": g.Now} {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				read()
			}
		})
	}
}
