package e2e

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"sojourn/http/client"
	"sojourn/http/wire"
	"sojourn/internal/testenv"
)

// TestFullDisk fills a member's file system in two stages. Below the free space limit, the member stores nothing
// new: logins get 503, and everything else works. On a completely full disk, logouts also get 503, but sessions
// stay valid and the process keeps running. When space is freed, logins work again and no data is lost.
func TestFullDisk(t *testing.T) {
	testenv.SkipUnlessLong(t, "fills a disk")
	if os.Geteuid() != 0 {
		t.Skip("needs root to mount a small file system")
	}
	disk := smallDisk(t, "320m")
	p := newMemberEnvIn(t, disk)
	m := p.start(t, "--set", "limits.requestTime=2s")
	c := m.client(t)
	importUsers(t, c, "user", 10)
	tokens := makeSessions(t, c, "user", 10, 200)
	low, full := tokens[:50], tokens[50:100] // to be logged out on a nearly full disk, and on a full disk
	alive := tokens[100:]

	begun := time.Now()
	logOffset := len(m.log.String())

	// The harness sets limits.minFreeDisk to 64 MiB. The member treats half of that as full.
	fillDiskLeaving(t, disk, 48<<20)
	eventually(t, 30*time.Second, "logins are refused when space is low", func() bool { return loginRefused(t, c) })
	for i, token := range low {
		if ended, err := c.Logout(t.Context(), token); err != nil || !ended {
			t.Fatalf("logout %d with little space: %v, %v", i, ended, err)
		}
	}
	if bad := countInvalid(t, c, tokens[50:]); bad > 0 {
		t.Fatalf("with low disk space, %d of %d sessions are not valid", bad, len(tokens[50:]))
	}

	fillDiskLeaving(t, disk, 0)
	eventually(t, 30*time.Second, "logouts are refused when there is no space", func() bool {
		_, err := c.Logout(t.Context(), full[0])
		return isUnavailable(t, err)
	})
	fillDiskLeaving(t, disk, 0) // the member has deleted its ballast file in the meantime
	if !loginRefused(t, c) {
		t.Error("a login on a full disk was not refused")
	}
	if !client.IsStatus(c.Ready(t.Context()), 503) {
		t.Error("the readiness check did not return 503 on a full disk")
	}
	must(t, c.Live(t.Context()))
	if bad := countInvalid(t, c, alive); bad > 0 {
		t.Fatalf("on a full disk %d of %d sessions are not valid", bad, len(alive))
	}
	if back := len(low) - countInvalid(t, c, low); back > 0 {
		t.Fatalf("on a full disk %d ended sessions are valid", back)
	}
	if m.hasExited() {
		t.Fatalf("the process exited on a full disk\n%s", m.log)
	}
	// Rejected requests are logged at a limited rate, because the log may be on the same disk.
	lines, seconds := strings.Count(m.log.String()[logOffset:], "request refused"), int(time.Since(begun)/time.Second)
	if lines == 0 || lines > seconds+2 {
		t.Errorf("%d log lines about refused requests in %d seconds, want at least one and at most about one per second\n%s", lines, seconds, m.log)
	}

	must(t, os.Remove(filepath.Join(disk, "filler")))
	eventually(t, 30*time.Second, "logins work again", func() bool { return !loginRefused(t, c) })
	for i, token := range full {
		if _, err := c.Logout(t.Context(), token); err != nil {
			t.Fatalf("logout %d after space was freed: %v", i, err)
		}
	}
	more := makeSessions(t, c, "user", 10, 100)
	for _, stop := range []func(*member, *testing.T){(*member).kill, (*member).terminate} {
		stop(m, t)
		m = p.start(t)
		c = m.client(t)
		if bad := countInvalid(t, c, alive) + countInvalid(t, c, more); bad > 0 {
			t.Fatalf("after a restart %d of %d sessions are lost", bad, len(alive)+len(more))
		}
		if back := len(low) + len(full) - countInvalid(t, c, low) - countInvalid(t, c, full); back > 0 {
			t.Fatalf("after a restart %d ended sessions are valid", back)
		}
	}
}

// TestDiskFillsUnderLoad fills the file system completely while logins run. Whichever write is interrupted, the
// process must keep running, every login must succeed or get 503, and no acknowledged session may be lost.
func TestDiskFillsUnderLoad(t *testing.T) {
	testenv.SkipUnlessLong(t, "fills a disk")
	if os.Geteuid() != 0 {
		t.Skip("needs root to mount a small file system")
	}
	disk := smallDisk(t, "320m")
	p := newMemberEnvIn(t, disk)
	m := p.start(t, "--set", "limits.requestTime=2s")
	c := m.client(t)
	importUsers(t, c, "user", 8)
	var tokens []wire.TokenID
	acknowledged := make(chan wire.TokenID)
	refusals := make(chan struct{}, 8)
	for i := range cap(refusals) {
		go func() {
			defer func() { refusals <- struct{}{} }()
			for {
				reply, err := c.Start(t.Context(), client.Journey{Tree: "Login", Username: fmt.Sprint("user", i), Password: cheapPassword})
				if err != nil {
					isUnavailable(t, err)
					return
				}
				acknowledged <- reply.Success.TokenID
			}
		}()
	}
	for ended := 0; ended < cap(refusals); {
		select {
		case token := <-acknowledged:
			if tokens = append(tokens, token); len(tokens) == 200 {
				fillDiskLeaving(t, disk, 0)
			}
		case <-refusals:
			ended++
		}
	}
	if bad := countInvalid(t, c, tokens); bad > 0 {
		t.Fatalf("on a full disk %d of %d sessions are not valid", bad, len(tokens))
	}
	m.kill(t)
	must(t, os.Remove(filepath.Join(disk, "filler")))
	m = p.start(t)
	c = m.client(t)
	if bad := countInvalid(t, c, tokens); bad > 0 {
		t.Fatalf("after a restart %d of %d sessions are lost", bad, len(tokens))
	}
	login(t, c, "user0", cheapPassword)
	t.Logf("%d logins were acknowledged, 200 of them before the disk was full", len(tokens))
}

// loginRefused tries to log in and reports whether the login got 503, as it does when disk space is low. Any other
// error fails the test.
func loginRefused(t *testing.T, c *client.Client) bool {
	t.Helper()
	_, err := c.Start(t.Context(), client.Journey{Tree: "Login", Username: "user0", Password: cheapPassword})
	return isUnavailable(t, err)
}

// isUnavailable reports whether err is a 503 with Retry-After. It returns false for nil, and fails the test for
// any other error.
func isUnavailable(t *testing.T, err error) bool {
	t.Helper()
	if err == nil {
		return false
	}
	var refused *client.Error
	if !errors.As(err, &refused) || refused.Status != 503 || refused.RetryAfter <= 0 {
		t.Errorf("want 503 with Retry-After, got %v", err)
	}
	return true
}
