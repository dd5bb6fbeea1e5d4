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

// A cluster counts as healthy only after several consecutive checks without a problem. This excludes a restarted
// member that is still repairing its logins, and the moment before a member's failure is detected.
func TestWaitNeedsConsecutiveHealthyChecks(t *testing.T) {
	none, some, lag := int64(0), int64(3), uint64(0)
	well := wire.ClusterMember{ID: "11", Name: "m1", Voter: true, Leader: true, State: wire.MemberAlive, Lag: &lag, Outstanding: &none}
	dead, repairing, full := well, well, well
	dead.State, repairing.Outstanding, full.Disk = wire.MemberDead, &some, wire.DiskFull
	leaderless, unformed, skewed := well, well, well
	skewed.ClockSkewed = true
	leaderless.Leader, unformed.Leader, unformed.Voter = false, false, false
	busy, refused := &client.Error{Status: http.StatusServiceUnavailable}, &client.Error{Status: http.StatusUnauthorized}
	for _, tt := range []struct {
		name string
		asks []any // the member or error of each poll; the last one repeats
		took time.Duration
		says string // part of the expected error, or empty if the cluster becomes healthy
	}{
		{"well from the start", []any{well}, 4 * memberPollInterval, ""},
		{"restarted", []any{errors.New("refused"), busy, dead, repairing, well}, 8 * memberPollInterval, ""},
		{"dies a moment later", []any{well, well, dead, well}, 7 * memberPollInterval, ""},
		{"stays dead", []any{dead}, time.Minute, "after 1m0s: m1 (11): dead"},
		{"has a full disk", []any{full}, time.Minute, "the disk of m1 (11) is full"},
		{"has a wrong clock", []any{skewed}, time.Minute, "the clock of m1 (11) is wrong"},
		{"has no leader", []any{leaderless}, time.Minute, "after 1m0s: the cluster has no leader"},
		{"never forms", []any{unformed}, time.Minute, "after 1m0s: the members have not formed a cluster"},
		{"forms later", []any{unformed, leaderless, well}, 6 * memberPollInterval, ""},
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
	alive := wire.ClusterMember{Voter: true, Leader: true, State: wire.MemberAlive, Lag: &lag, Outstanding: &none, LastSeen: &now}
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

func TestWaitExplainsTimeoutOfHealthyCluster(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		leader := wire.ClusterMember{Voter: true, Leader: true, State: wire.MemberAlive, Lag: new(uint64), Outstanding: new(int64)}
		_, err := pollUntilHealthy(t.Context(), 3*memberPollInterval/2, func(context.Context) ([]wire.ClusterMember, error) {
			return []wire.ClusterMember{leader}, nil
		}, func(string) {})
		if want := "healthy in only 2 of the required 5 consecutive checks"; err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got error %v, want %q", err, want)
		}
	})
}
