package e2e

import (
	"testing"
	"time"

	"sojourn/internal/testenv"
)

// TestRestartWithManySessions measures the time from exec to the ready line with many stored sessions, after
// SIGKILL and after a graceful shutdown. No session may be lost. The target is one second for 100,000 sessions
// (-full). CI uses a tenth of the sessions, and allows one second or, on a slow machine, four times the startup
// time of a member without sessions.
func TestRestartWithManySessions(t *testing.T) {
	testenv.SkipUnlessLong(t, "measures starts with ten thousand sessions")
	const users, limit = 50, time.Second
	n := pick(100_000, 10_000, 2_000)
	p := newMemberEnv(t)
	m := p.start(t)
	c := m.client(t)
	importUsers(t, c, "user", users)
	begun := time.Now()
	tokens := makeSessions(t, c, "user", users, n)
	t.Logf("%d sessions in %v", n, time.Since(begun).Round(time.Millisecond))

	empty := newMemberEnv(t)
	fastest, allowed := time.Hour, limit
	for _, end := range []struct {
		name string
		stop func(*member, *testing.T)
	}{
		{"kill -9", (*member).kill},
		{"kill -9 with nothing new", (*member).kill},
		{"SIGTERM", (*member).terminate},
		{"SIGTERM with nothing new", (*member).terminate},
	} {
		other := empty.start(t)
		allowed = max(allowed, 4*other.startupTime)
		other.terminate(t)
		stopping := time.Now()
		end.stop(m, t)
		stopped := time.Since(stopping)
		m = p.start(t)
		t.Logf("after %s (which took %v): %v from exec to ready", end.name, stopped.Round(time.Millisecond), m.startupTime.Round(time.Millisecond))
		fastest = min(fastest, m.startupTime)
		if m.startupTime > limit && *full {
			t.Errorf("ready after %v with %d sessions, want at most %v", m.startupTime, n, limit)
		}
		if bad := countInvalid(t, m.client(t), tokens); bad > 0 {
			t.Fatalf("after %s: %d of %d acknowledged sessions are lost", end.name, bad, n)
		}
	}
	// A busy machine may cause one slow start, but not four.
	if fastest > allowed {
		t.Errorf("ready after %v at best with %d sessions, want at most %v", fastest, n, allowed)
	}
}
