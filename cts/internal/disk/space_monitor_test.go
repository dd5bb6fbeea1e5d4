package disk_test

import (
	"bytes"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"sojourn/cts/internal/disk"
)

func guard(t *testing.T, ballast uint64, free func() (uint64, error)) (*disk.SpaceMonitor, string) {
	t.Helper()
	dir := t.TempDir()
	g, err := disk.NewSpaceMonitor(disk.SpaceMonitorOptions{
		Dir: dir, MinFree: 1000, BallastSize: ballast, Log: slog.New(slog.NewTextHandler(t.Output(), nil)),
		FreeSpace: func(string) (uint64, error) { return free() },
	})
	if err != nil {
		t.Fatal(err)
	}
	return g, filepath.Join(dir, "ballast")
}

func TestFreeSpaceLevels(t *testing.T) {
	var free uint64
	var fault error
	g, _ := guard(t, 0, func() (uint64, error) { return free, fault })
	for _, step := range []struct {
		free  uint64
		fault error
		want  disk.Level
	}{
		{5000, nil, disk.Plenty},
		{1000, nil, disk.Plenty},
		{999, nil, disk.Low},
		{500, nil, disk.Low},
		{499, nil, disk.Full},
		{2000, nil, disk.Plenty},
		{2000, errors.New("stale file handle"), disk.Full},
	} {
		free, fault = step.free, step.fault
		if got := g.Refresh(); got != step.want || g.Level() != step.want {
			t.Errorf("%d free (%v): %v, want %v", step.free, step.fault, got, step.want)
		}
	}
}

// If free space cannot be determined, the monitor logs the error once, although it checks ten times a second.
func TestFreeSpaceErrorIsLoggedOnce(t *testing.T) {
	var said bytes.Buffer
	gone := errors.New("no such folder")
	g, err := disk.NewSpaceMonitor(disk.SpaceMonitorOptions{
		Dir: t.TempDir(), MinFree: 1000, Log: slog.New(slog.NewTextHandler(&said, nil)), FreeSpace: func(string) (uint64, error) { return 5000, gone },
	})
	if err != nil {
		t.Fatal(err)
	}
	for range 10 {
		g.Refresh()
	}
	if n := strings.Count(said.String(), "cannot determine free disk space"); n != 1 {
		t.Errorf("the error was logged %d times, want 1:\n%s", n, said.String())
	}
	gone = nil
	g.Refresh()
	gone = errors.New("gone again")
	g.Refresh()
	if n := strings.Count(said.String(), "cannot determine free disk space"); n != 2 {
		t.Errorf("the error was logged %d times after a recovery and a second failure, want 2:\n%s", n, said.String())
	}
}

func TestBallast(t *testing.T) {
	free := uint64(1 << 20)
	g, path := guard(t, 4096, func() (uint64, error) { return free, nil })
	there := func() bool { _, err := os.Stat(path); return err == nil }
	g.RestoreBallast()
	if info, err := os.Stat(path); err != nil || info.Size() != 4096 {
		t.Fatalf("the ballast file is %v, %v; want 4096 bytes", info, err)
	}
	free = 700
	if g.Refresh(); !there() {
		t.Error("the ballast file was deleted before the disk was full")
	}
	free = 100
	if g.Refresh(); there() {
		t.Error("the ballast file was not deleted on a full disk")
	}
	free = 1500
	g.Refresh()
	if g.RestoreBallast(); there() {
		t.Error("the ballast file was restored with less than twice the minimum free space")
	}
	free = 1 << 20
	g.Refresh()
	if g.RestoreBallast(); !there() {
		t.Error("the ballast file was not restored after space was freed")
	}
}

func TestWaitForSpace(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		start := time.Now()
		g, _ := guard(t, 0, func() (uint64, error) {
			if time.Since(start) < time.Hour {
				return 0, nil
			}
			return 5000, nil
		})
		if !g.WaitForSpace(nil) || time.Since(start) < time.Hour {
			t.Error("WaitForSpace did not wait until space was freed")
		}
		start = time.Now()
		stop := make(chan struct{})
		time.AfterFunc(time.Minute, func() { close(stop) })
		if g.WaitForSpace(stop) {
			t.Error("WaitForSpace returned true after it was stopped")
		}
	})
}
