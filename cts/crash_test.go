package cts

import (
	"bufio"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"sojourn/cts/internal/state"
	"sojourn/cts/session"
	"sojourn/internal/testenv"
)

const (
	childDir   = "CTS_TEST_CHILD_DIR"
	childFirst = "CTS_TEST_CHILD_FIRST"
	childBoot  = "CTS_TEST_CHILD_BOOT"
)

// runChild is the main function of a child process that creates sessions and logs out every third one, until it is
// killed. It prints one line for each event: "+" and the ID after a creation, "?" before a logout, "-" after it.
func runChild(dir string) int {
	first, err := strconv.ParseUint(os.Getenv(childFirst), 10, 64)
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 2
	}
	c := Config{Dir: dir, Log: slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelWarn})), DiskMin: 64 << 20}
	if boot := os.Getenv(childBoot); boot != "" {
		c.bootID = func() (string, error) { return boot, nil }
	}
	s, err := Open(context.Background(), c)
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 2
	}
	var mu sync.Mutex
	next := first
	say := func(sign string, id session.ID) {
		mu.Lock()
		defer mu.Unlock()
		fmt.Printf("%s%x\n", sign, id[:])
	}
	var workers sync.WaitGroup
	for range 8 {
		workers.Go(func() {
			for {
				mu.Lock()
				next++
				n := next
				mu.Unlock()
				x := sampleSession(n, time.Now())
				if _, err := s.Create(context.Background(), session.CreateRequest{Session: x}); err != nil {
					fmt.Fprintln(os.Stderr, err)
					os.Exit(3)
				}
				say("+", x.ID)
				if n%3 != 0 {
					continue
				}
				say("?", x.ID)
				_, _, err := s.Delete(context.Background(), session.Logout, x.ID)
				if err == nil { // also revoke it, like a client-side session
					err = s.Revoke(context.Background(), session.Logout, session.Revocation{ID: x.ID, Until: x.MaxExpires()})
				}
				if err != nil {
					fmt.Fprintln(os.Stderr, err)
					os.Exit(3)
				}
				say("-", x.ID)
			}
		})
	}
	workers.Wait()
	return 0
}

// parseAcknowledged parses the output of a killed child, and records in alive which sessions must be valid or ended.
func parseAcknowledged(t *testing.T, out string, alive map[session.ID]bool) {
	t.Helper()
	for line := range strings.Lines(out) {
		if !strings.HasSuffix(line, "\n") || len(line) != 34 {
			continue // truncated by the kill
		}
		raw, err := hex.DecodeString(line[1:33])
		if err != nil {
			t.Fatal(err)
		}
		switch id := session.ID(raw); line[0] {
		case '+':
			alive[id] = true
		case '-':
			alive[id] = false
		default:
			delete(alive, id)
		}
	}
}

// runAndKillChild runs a child process until it has printed the given number of lines, and kills it with SIGKILL.
func runAndKillChild(t *testing.T, dir, boot string, first, lines int, frozen func()) string {
	t.Helper()
	cmd := exec.Command(os.Args[0]) //nolint:gosec,noctx // runs the test binary itself
	cmd.Env = append(os.Environ(), childDir+"="+dir, childFirst+"="+strconv.Itoa(first), childBoot+"="+boot)
	cmd.Stderr = os.Stderr
	stdout, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	var out strings.Builder
	in := bufio.NewReader(stdout)
	for range lines {
		line, err := in.ReadString('\n')
		out.WriteString(line)
		if err != nil {
			t.Fatalf("the child exited early: %v, %v", err, cmd.Wait())
		}
	}
	if frozen != nil {
		freeze(t, cmd.Process)
		frozen()
	}
	if err := cmd.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	// The output that has not been read yet counts too. The child printed nothing after it was frozen.
	rest, err := io.ReadAll(in)
	if err != nil {
		t.Fatal(err)
	}
	out.Write(rest)
	var exit *exec.ExitError
	if err := cmd.Wait(); err != nil && !errors.As(err, &exit) {
		t.Fatal(err)
	}
	return out.String()
}

// checkAcknowledged compares a store with what was acknowledged.
func checkAcknowledged(t *testing.T, s *Store, alive map[session.ID]bool) {
	t.Helper()
	lost, risen := 0, 0
	for id, want := range alive {
		_, err := s.Session(t.Context(), id, 0)
		denied, deniedErr := s.IsRevoked(t.Context(), session.Session{ID: id})
		if deniedErr != nil {
			t.Fatal(deniedErr)
		}
		switch {
		case want && (err != nil || denied):
			lost++
		case !want && (!errors.Is(err, session.ErrNotFound) || !denied):
			risen++
		}
	}
	if lost > 0 || risen > 0 {
		t.Fatalf("of %d acknowledged sessions, %d were lost and %d are valid after their logout", len(alive), lost, risen)
	}
}

func TestKill9(t *testing.T) {
	rounds := 6
	if !testenv.Long() {
		rounds = 2
	}
	dir := filepath.Join(t.TempDir(), "cts")
	alive := map[session.ID]bool{}
	for round := range rounds {
		parseAcknowledged(t, runAndKillChild(t, dir, "", round*1_000_000, 2000+500*round, nil), alive)
		if round%3 == 1 {
			continue // the next child gets the data directory as this kill left it
		}
		s, err := Open(t.Context(), testConfig(t, dir))
		if err != nil {
			t.Fatalf("round %d: %v", round, err)
		}
		checkAcknowledged(t, s, alive)
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
	}
	t.Logf("%d rounds, %d sessions", rounds, len(alive))
}

func mount(t *testing.T, kind, options, source, dir string) {
	t.Helper()
	if os.Geteuid() != 0 {
		t.Skip("needs root to mount")
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	sh(t, "mount", "-t", kind, "-o", options, source, dir)
	t.Cleanup(func() { sh(t, "umount", dir) })
}

func sh(t *testing.T, name string, args ...string) {
	t.Helper()
	if out, err := exec.Command(name, args...).CombinedOutput(); err != nil { //nolint:gosec,noctx // our own arguments
		t.Fatalf("%s %q: %v: %s", name, args, err, out)
	}
}

// A power failure loses unflushed data in an order that the kernel chooses. To simulate this, the test runs on a
// disk image, freezes the process, flushes only Badger's newest memtable file, and copies the image. The copy must
// contain every acknowledged session.
func TestPowerCut(t *testing.T) {
	testenv.SkipUnlessLong(t, "takes several seconds per round")
	for round := range 3 {
		t.Run(strconv.Itoa(round), func(t *testing.T) {
			base := t.TempDir()
			image, copied := filepath.Join(base, "image"), filepath.Join(base, "copy")
			sh(t, "truncate", "-s", "1G", image)
			sh(t, "mkfs.ext4", "-q", image)
			disk := filepath.Join(base, "disk")
			mount(t, "ext4", "loop,noatime", image, disk)
			dir := filepath.Join(disk, "cts")
			lines := 9000 + 9000*round
			alive := map[session.ID]bool{}
			parseAcknowledged(t, runAndKillChild(t, dir, "before", 1, lines, func() {
				tables, err := filepath.Glob(filepath.Join(dir, state.StateDir, "*.mem"))
				if err != nil || len(tables) == 0 {
					t.Fatal(tables, err)
				}
				sh(t, "sync", slices.Max(tables))
				sh(t, "cp", "--sparse=always", image, copied)
			}), alive)

			after := filepath.Join(base, "after")
			mount(t, "ext4", "loop,noatime", copied, after)
			c := testConfig(t, filepath.Join(after, "cts"))
			c.bootID = func() (string, error) { return "after", nil }
			s, err := Open(t.Context(), c)
			if err != nil {
				t.Fatal(err)
			}
			defer func() {
				if err := s.Close(); err != nil {
					t.Error(err)
				}
			}()
			checkAcknowledged(t, s, alive)
			m := s.Metrics()
			t.Logf("%d acknowledged, applied %d of %d", len(alive), m.Applied, m.LastIndex)
		})
	}
}
