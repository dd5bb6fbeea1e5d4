package e2e

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"sojourn/cmd/internal/chaos/load"
	"sojourn/http/client"
	"sojourn/http/wire"
	"sojourn/internal/testenv"
)

// readSID returns the sid claim of a JWT, which identifies one session at one application.
func readSID(token string) string {
	var claims struct{ SID string }
	if parts := strings.Split(token, "."); len(parts) == 3 {
		payload, _ := base64.RawURLEncoding.DecodeString(parts[1])
		_ = json.Unmarshal(payload, &claims)
	}
	return claims.SID
}

// logoutReceiver records when the first logout token for each sid was accepted. The path /flaky responds
// slowly, and fails the first request for each sid.
type logoutReceiver struct {
	accepted, failed sync.Map
	duplicates       atomic.Int64
}

func (l *logoutReceiver) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	sid := readSID(r.PostFormValue("logout_token"))
	if r.URL.Path == "/flaky" {
		time.Sleep(100 * time.Millisecond)
		if _, seen := l.failed.LoadOrStore(sid, true); !seen {
			w.WriteHeader(http.StatusServiceUnavailable)
			return
		}
	}
	if _, seen := l.accepted.LoadOrStore(sid, time.Now()); seen {
		l.duplicates.Add(1)
	}
}

// ssoSession is a session with its sid at each application, and the time at which its logout was first sent.
type ssoSession struct {
	token     wire.TokenID
	sids      []string
	loggedOut time.Time
}

// signInEverywhere logs user0 in at a member, and then in to each application.
func (o *oauthCluster) signInEverywhere(c *client.Client, base string, apps []*load.App) (sess ssoSession, err error) {
	err = retryUntilSuccess(func() error { sess.token, err = o.login(c); return err })
	for i := 0; i < len(apps) && err == nil; i++ {
		err = retryUntilSuccess(func() error {
			code, err := apps[i].RequestCode(o.Context(), base, sess.token)
			if err != nil {
				return err
			}
			tokens, err := apps[i].RedeemCode(o.Context(), base, code)
			if err == nil {
				sess.sids = append(sess.sids, readSID(tokens.ID))
			}
			return err
		})
	}
	return sess, err
}

// retryUntilSuccess repeats a request for up to two minutes, and returns its last error.
func retryUntilSuccess(request func() error) error {
	for deadline := time.Now().Add(2 * time.Minute); ; time.Sleep(20 * time.Millisecond) {
		if err := request(); err == nil || time.Now().After(deadline) {
			return err
		}
	}
}

// killAndRestart kills the leader or a follower with signal 9, and starts it again.
func (o *oauthCluster) killAndRestart(operators []*client.Client, leader bool) {
	victim := -1
	eventually(o.T, time.Minute, "the cluster has a leader", func() bool {
		members, _ := operators[0].Members(o.Context())
		for i := range operators {
			if slices.ContainsFunc(members, func(m wire.ClusterMember) bool { return m.Leader == leader && m.Name == o.Name(i) }) {
				victim = i
			}
		}
		return victim >= 0
	})
	must(o.T, o.Kill(victim))
	must(o.T, o.Restart(o.Context(), victim))
	must(o.T, o.WaitReady(o.Context(), victim))
}

// A thousand sessions with three applications each are logged out while members are killed. Every
// application gets its logout token. The test logs the delay at the two healthy applications.
func TestBackchannelLogoutOutlivesMembers(t *testing.T) {
	testenv.SkipUnlessLong(t, "kills members during 1,000 logouts; sim.TestLogoutNotificationOutlivesTheLeader is the short form")
	const logouts, interval = 1000, 15 * time.Millisecond
	receiver := &logoutReceiver{}
	server := httptest.NewServer(receiver)
	defer server.Close()
	s := newOAuthCluster(t, "", "--set", "webhooks.hosts=127.0.0.1")
	operators := []*client.Client{s.client(0), s.client(1), s.client(2)}
	var apps []*load.App
	for _, id := range []string{"wiki", "shop", "flaky"} {
		app := &load.App{ID: id, HTTP: s.HTTP}
		must(t, app.Register(t.Context(), operators[0]))
		must(t, operators[0].ChangeOAuthClient(t.Context(), "/", id, fmt.Appendf(nil, `{"coreOpenIDClientConfig":{"backchannel_logout_uri":"%s/%s"}}`, server.URL, id), 0))
		apps = append(apps, app)
	}
	sessions := make([]ssoSession, logouts)
	var logins, ends errgroup.Group
	logins.SetLimit(12)
	for i := range sessions {
		logins.Go(func() (err error) {
			sessions[i], err = s.signInEverywhere(operators[i%3], s.BaseURL(i%3), apps)
			return err
		})
	}
	must(t, logins.Wait())

	var started atomic.Int64
	ends.Go(func() error {
		for i := range sessions {
			time.Sleep(interval)
			started.Add(1)
			ends.Go(func() error {
				sessions[i].loggedOut = time.Now()
				member := i
				return retryUntilSuccess(func() error {
					member++
					_, err := operators[member%3].Logout(t.Context(), sessions[i].token)
					return err
				})
			})
		}
		return nil
	})
	for i, leader := range []bool{true, false, true} {
		eventually(t, 2*time.Minute, "the logouts proceed", func() bool { return started.Load() > int64(i+1)*logouts/5 })
		s.killAndRestart(operators, leader)
	}
	must(t, ends.Wait())

	var delays []time.Duration
	for _, sess := range sessions {
		for app, sid := range sess.sids {
			var at any
			eventually(t, 2*time.Minute, apps[app].ID+" gets its logout token", func() (ok bool) { at, ok = receiver.accepted.Load(sid); return ok })
			if apps[app].ID != "flaky" {
				delays = append(delays, at.(time.Time).Sub(sess.loggedOut))
			}
		}
	}
	slices.Sort(delays)
	t.Logf("from the first logout request to a healthy application: median %s, 99th percentile %s, maximum %s; %d duplicates",
		delays[len(delays)/2], delays[len(delays)*99/100], delays[len(delays)-1], receiver.duplicates.Load())
}
