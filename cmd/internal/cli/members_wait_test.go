package cli

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"sojourn/http/client"
	"sojourn/http/wire"
)

// A cluster is whole when nothing has been lacking for a while: not before a restarted
// member has given its journeys, and not in the moment before a death is noticed.
func TestUntilWhole(t *testing.T) {
	none, some, lag := int64(0), int64(3), uint64(0)
	well := wire.ClusterMember{ID: "11", Name: "m1", State: wire.MemberAlive, Lag: &lag, Outstanding: &none}
	dead, repairing, full := well, well, well
	dead.State, repairing.Outstanding, full.Disk = wire.MemberDead, &some, wire.DiskFull
	busy, refused := &client.Error{Status: http.StatusServiceUnavailable}, &client.Error{Status: http.StatusUnauthorized}
	for _, tt := range []struct {
		name string
		asks []any // members or errors, the last again and again
		took time.Duration
		says string // empty: it is whole
	}{
		{"well from the start", []any{well}, 4 * memberPollInterval, ""},
		{"restarted", []any{errors.New("refused"), busy, dead, repairing, well}, 8 * memberPollInterval, ""},
		{"dies a moment later", []any{well, well, dead, well}, 7 * memberPollInterval, ""},
		{"stays dead", []any{dead}, time.Minute, "after 1m0s: m1 (11): dead"},
		{"has a full disk", []any{full}, time.Minute, "the disk of m1 (11) is full"},
		{"never answers", []any{busy}, time.Minute, "after 1m0s: 503"},
		{"another cluster", []any{refused}, 0, "401"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				begun, asked := time.Now(), 0
				_, err := pollUntilHealthy(t.Context(), time.Minute, func(context.Context) ([]wire.ClusterMember, error) {
					next := tt.asks[min(asked, len(tt.asks)-1)]
					asked++
					if err, failed := next.(error); failed {
						return nil, err
					}
					return []wire.ClusterMember{next.(wire.ClusterMember)}, nil
				}, func(string) {})
				if (err == nil) != (tt.says == "") || err != nil && !strings.Contains(err.Error(), tt.says) {
					t.Errorf("error %v, want %q", err, tt.says)
				}
				if took := time.Since(begun); took != tt.took {
					t.Errorf("it took %s, want %s", took, tt.took)
				}
			})
		})
	}
}

func TestWaitSkipsNonVoterThatIsGone(t *testing.T) {
	none, lag, now := int64(0), uint64(0), time.Now()
	alive := wire.ClusterMember{State: wire.MemberAlive, Lag: &lag, Outstanding: &none, LastSeen: &now}
	for _, c := range []struct {
		voter bool
		down  time.Duration
		waits bool
	}{{false, time.Second, true}, {false, nonVoterRestartTime, false}, {true, time.Hour, true}} {
		seen := now.Add(-c.down)
		problems := describeMemberProblems([]wire.ClusterMember{alive, {State: wire.MemberLeft, Voter: c.voter, LastSeen: &seen}})
		if (problems != "") != c.waits {
			t.Errorf("%+v: the problems are %q", c, problems)
		}
	}
}
