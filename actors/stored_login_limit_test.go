package actors

import (
	"testing"
	"testing/synctest"
)

// TestStoredLoginLimitCountsUncertainWrites: a write counts toward the limit of stored logins if its outcome is unknown, but not if it
// certainly failed.
func TestStoredLoginLimitCountsUncertainWrites(t *testing.T) {
	for name, unknown := range map[string]bool{"not stored": false, "maybe stored": true} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				for _, tc := range []struct {
					in   storeCase
					tree string
					done int // calls before the outage
					kept int64
				}{
					{ctsLoginStore(), "Steps", 1, 0}, // the read succeeds
					{ctsLoginStore(), "Mail", 2, 1},  // the read and the write of the login's token succeed
					{clientLoginStore(), "Steps", 0, 0},
					{clientLoginStore(), "Mail", 1, 1}, // the write of the allowlist entry succeeds
				} {
					c, _ := newSuspendCluster(t, tc.in, 1)
					m := c.members[0]
					tc.in.configureAllowlist(m, true)
					first := m.start(t, tc.tree)
					m.tokens.inject(func() storeFault {
						tc.done--
						return storeFault{before: tc.done < 0 && !unknown, after: tc.done < 0 && unknown}
					})
					_, err := m.answer(t, first.Ref, "demo")
					wantUnavailable(t, err)
					if got, want := m.Metrics().Stored, tc.kept+int64(oneIf(unknown)); got != want {
						t.Errorf("%s, %s: %d entries count as stored, want %d", tc.in.name, tc.tree, got, want)
					}
					c.close()
				}
			})
		})
	}
}
