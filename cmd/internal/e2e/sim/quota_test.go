package sim

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"sojourn/cluster/simnet"
	"sojourn/http/client"
	"sojourn/http/wire"
	"sojourn/internal/testenv"
)

// Parameters of the session quota test.
const (
	quotaMembers = 5
	quotaLimit   = 5
	quotaClass   = "org.forgerock.openam.session.service."
	atLimit      = "You have reached your session limit."
	lookPause    = 100 * time.Microsecond // between two polls of a member
	apart        = 4 * time.Second        // between sessions that are created in sequence
	touchTime    = 10 * time.Second       // until a session's last access time is stored
)

// TestQuota runs many concurrent logins of one user at five members, with a quota of five sessions. No member may
// ever list more than five sessions, and each evicted session must be invalid at all members. The remaining
// sessions must be the ones that PingAM's quota action leaves.
func TestQuota(t *testing.T) {
	testenv.SkipUnlessSlow(t, "simulates a cluster for a long time, or many clusters")
	testenv.SkipInRaceRun(t, "the goroutines are those of TestSimulatedFaults")
	logins := 500
	if !testenv.Long() {
		logins = 60
	}
	for _, tt := range []struct {
		action string
		// alive is the number of sessions that remain, and refused is the number of logins that fail because of
		// the session limit.
		alive, refused int
	}{
		{"DestroyNextExpiringAction", quotaLimit, 0},
		{"DestroyOldestAction", quotaLimit, 0},
		{"DestroyAllAction", -1, 0}, // between one and the limit, depending on the last eviction
		{"DenyAccessAction", quotaLimit, logins - quotaLimit},
	} {
		t.Run(tt.action, func(t *testing.T) {
			dir := t.TempDir()
			synctest.Test(t, func(t *testing.T) {
				q := newQuota(t, dir, tt.action)
				defer q.close()
				q.loginConcurrently(logins)
				q.checkCounts(tt.alive, tt.refused)
				q.checkEvictionOrder(tt.action)
			})
		})
	}
}

// quotaFixture holds one test run: a cluster, and the responses that its clients received.
type quotaFixture struct {
	t *testing.T
	*loginDriver
	cluster *cluster

	mu        sync.Mutex
	tokens    []wire.TokenID
	refused   int
	polls     int
	maxListed int // the most sessions that a member listed at once
}

func newQuota(t *testing.T, dir, action string) *quotaFixture {
	t.Helper()
	network := simnet.New(1, simnet.Options{Latency: 200 * time.Microsecond, Jitter: 300 * time.Microsecond})
	c := newCluster(t, network, quotaMembers, dir)
	c.startAll()
	demo, err := c.members[0].running.Seed(t.Context())
	must(t, err)
	q := &quotaFixture{t: t, loginDriver: newLoginDriver(t, c, demo), cluster: c}
	q.setLimit(action)
	return q
}

// setLimit sets the realm's quota.
func (q *quotaFixture) setLimit(action string) {
	q.t.Helper()
	must(q.t, q.clients[0].PutSettings(q.t.Context(), "/", "session", fmt.Appendf(nil,
		`{"dynamic":{"quotaLimit":%d},"general":{"latestAccessTimeUpdateFrequency":0},"quotas":{"iplanet-am-session-enable-session-constraint":"ON","behaviourWhenQuotaExhausted":%q}}`,
		quotaLimit, quotaClass+action)))
}

func (q *quotaFixture) close() {
	if err := q.cluster.forAllMembers((*member).close); err != nil {
		q.t.Error(err)
	}
	time.Sleep(probeTime)
}

// login logs in as the demo user with a single request, which it retries at other members if necessary.
func (q *quotaFixture) login(at int) (wire.TokenID, error) {
	ctx, cancel := context.WithTimeout(q.t.Context(), guessTime)
	defer cancel()
	reply, err := q.tryMembers(ctx, at, func(ctx context.Context, c *client.Client) (wire.Reply, error) {
		return c.Start(ctx, client.Journey{Tree: q.demo.Journey, Username: q.demo.User, Password: wire.Password(q.demo.Password)})
	})
	if err != nil {
		return "", err
	}
	if reply.Success == nil {
		return "", errors.New("a login that asks for more")
	}
	return reply.Success.TokenID, nil
}

// loginConcurrently runs the logins concurrently, while it polls all members for the number of sessions.
func (q *quotaFixture) loginConcurrently(logins int) {
	q.t.Helper()
	over, stop := context.WithCancel(q.t.Context())
	var looking, group sync.WaitGroup
	for i := range q.clients {
		looking.Go(func() {
			for wait(over, lookPause) {
				q.pollSessions(over, i)
			}
		})
	}
	for i := range logins {
		group.Go(func() {
			token, err := q.login(i)
			q.mu.Lock()
			defer q.mu.Unlock()
			var said *client.Error
			switch {
			case err == nil:
				q.tokens = append(q.tokens, token)
			case errors.As(err, &said) && said.Status == http.StatusUnauthorized && said.Message == atLimit:
				q.refused++
			default:
				q.t.Errorf("a login failed for a reason other than the quota: %v", err)
			}
		})
	}
	group.Wait()
	stop()
	looking.Wait()
}

// pollSessions lists the user's sessions at one member, and records the highest count.
func (q *quotaFixture) pollSessions(ctx context.Context, at int) {
	all, err := q.clients[at].SessionsOf(ctx, "/", q.demo.User)
	if err != nil {
		return // the member is unavailable, or the test is over
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	q.polls++
	q.maxListed = max(q.maxListed, len(all))
}

// checkCounts checks the number of remaining sessions and of refused logins, using the tokens that clients received.
func (q *quotaFixture) checkCounts(alive, refused int) {
	q.t.Helper()
	left := q.valid(q.tokens)
	q.t.Logf("%d sessions created, %d logins refused; at most %d sessions in %d polls, %d left", len(q.tokens), q.refused, q.maxListed, q.polls, len(left))
	if q.maxListed > quotaLimit || len(left) > quotaLimit {
		q.t.Errorf("there were %d sessions at a time, and %d are left, under a quota of %d", q.maxListed, len(left), quotaLimit)
	}
	if q.polls < quotaMembers {
		q.t.Errorf("only %d polls of the session list succeeded", q.polls)
	}
	if alive >= 0 && len(left) != alive || len(left) == 0 {
		q.t.Errorf("%d sessions are left, want %d", len(left), alive)
	}
	if q.refused != refused {
		q.t.Errorf("%d logins were refused, want %d", q.refused, refused)
	}
}

// valid returns the tokens whose sessions are valid, and checks that all members agree.
func (q *quotaFixture) valid(tokens []wire.TokenID) (valid []wire.TokenID) {
	q.t.Helper()
	for i, token := range tokens {
		says := 0
		for _, c := range q.clients {
			v, err := c.Peek(q.t.Context(), token)
			if err != nil {
				q.t.Fatal(err)
			}
			if v.Valid {
				says++
			}
		}
		if says != 0 && says != len(q.clients) {
			q.t.Errorf("only %d of %d members report session %d as valid, want all or none", says, len(q.clients), i)
		}
		if says > 0 {
			valid = append(valid, token)
		}
	}
	return valid
}

// checkEvictionOrder fills the quota with sessions that differ in age and last access time, logs in once more, and checks
// which sessions remain.
func (q *quotaFixture) checkEvictionOrder(action string) {
	q.t.Helper()
	must(q.t, q.clients[0].LogoutByUser(q.t.Context(), "/", q.demo.User))
	var made []wire.TokenID
	for i := range quotaLimit {
		token, err := q.login(i)
		must(q.t, err)
		made = append(made, token)
		time.Sleep(apart)
	}
	// Use the oldest session now, so that the second oldest expires first. The idle timeout decides, because it is
	// shorter than any session's remaining lifetime.
	if _, err := q.clients[1].Validate(q.t.Context(), made[0]); err != nil {
		q.t.Fatal(err)
	}
	time.Sleep(touchTime)
	newest, err := q.login(1)
	want := map[string][]wire.TokenID{
		"DestroyNextExpiringAction": {made[0], made[2], made[3], made[4], newest},
		"DestroyOldestAction":       {made[1], made[2], made[3], made[4], newest},
		"DestroyAllAction":          {newest},
		"DenyAccessAction":          made,
	}[action]
	if denied := action == "DenyAccessAction"; denied != (err != nil) {
		q.t.Errorf("login beyond the quota: got %v, want an error only for DenyAccessAction", err)
	}
	if err == nil {
		made = append(made, newest)
	}
	if got := q.valid(made); !slices.Equal(got, want) {
		q.t.Errorf("sessions left after a login beyond the quota: got %v, want %v", places(got, made), places(want, made))
	}
}

// places returns the position of each token in the order of creation.
func places(tokens, made []wire.TokenID) (at []int) {
	for _, token := range tokens {
		at = append(at, slices.Index(made, token))
	}
	return at
}
