package sim

import (
	"fmt"
	"io"
	"net/http"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"sojourn/actors/callback"
	"sojourn/cluster/simnet"
	"sojourn/cmd/internal/config"
	"sojourn/http/client"
	"sojourn/http/wire"
	"sojourn/internal/testenv"
)

const (
	hookPort  = 9000
	hookTree  = "Hooked"
	hookTime  = 5 * time.Second // until a webhook has been called
	idleLimit = time.Minute     // idle timeout of the realm's sessions
	lifeLimit = 2 * time.Minute
	sweepTime = 3 * time.Minute // until a timeout is detected; expiry has a resolution of minutes
)

// receiver is the webhook endpoint, on a host of the simulated network.
type receiver struct {
	mu     sync.Mutex
	calls  []string
	server http.Server
}

func receive(t *testing.T, host *simnet.Host) *receiver {
	t.Helper()
	l, err := host.Listen(hookPort)
	must(t, err)
	r := &receiver{}
	r.server.Handler = http.HandlerFunc(func(_ http.ResponseWriter, q *http.Request) {
		body, err := io.ReadAll(q.Body)
		if err != nil {
			t.Error(err)
		}
		r.mu.Lock()
		defer r.mu.Unlock()
		r.calls = append(r.calls, q.URL.Path+" "+string(body))
	})
	go func() { _ = r.server.Serve(l) }()
	return r
}

// since returns the calls after the first n.
func (r *receiver) since(n int) []string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.calls[n:])
}

// TestWebhooks checks that a session's webhook is called exactly once, with the reason, however the session ends
// and whichever of three members receives the request.
func TestWebhooks(t *testing.T) {
	testenv.SkipUnlessSlow(t, "simulates a cluster for a long time, or many clusters")
	testenv.SkipInRaceRun(t, "the goroutines are those of TestSimulatedFaults")
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		network := simnet.New(1, simnet.Options{Latency: 200 * time.Microsecond, Jitter: 300 * time.Microsecond})
		hooks := network.Host("hooks")
		r := receive(t, hooks)
		c := newCluster(t, network, 3, dir)
		c.edit = func(settings *config.Config) { settings.Webhooks.Hosts = []string{hooks.Addr(hookPort)} }
		defer func() {
			if err := c.forAllMembers((*member).close); err != nil {
				t.Error(err)
			}
			must(t, r.server.Close())
			time.Sleep(probeTime)
		}()
		c.startAll()
		demo, err := c.members[0].running.Seed(t.Context())
		must(t, err)
		h := &webhookFixture{loginDriver: newLoginDriver(t, c, demo), receiver: r}
		h.prepare(t, "http://"+hooks.Addr(hookPort))

		h.want(t, "LOGOUT", func() {
			ended, err := h.clientAt(1).Logout(t.Context(), h.session(t, 0))
			if err != nil || !ended {
				t.Errorf("logout: got %t, %v; want success", ended, err)
			}
		})
		h.want(t, "UPGRADE", func() {
			h.upgradeSession(t, 2, h.session(t, 1))
		})
		must(t, h.clientAt(0).LogoutByUser(t.Context(), "/", demo.User)) // ends the session that the upgrade created
		time.Sleep(hookTime)
		h.want(t, "DESTROY", func() {
			h.session(t, 2)
			time.Sleep(applyTime) // a member lists only the sessions that it has applied
			all, err := h.clientAt(1).SessionsOf(t.Context(), "/", demo.User)
			if err != nil || len(all) != 1 {
				t.Fatalf("got %d sessions, %v; want 1", len(all), err)
			}
			_, err = h.clientAt(0).LogoutByHandle(t.Context(), all[0].Handle)
			must(t, err)
		})
		h.want(t, "IDLE_TIMEOUT", func() {
			h.session(t, 0)
			time.Sleep(idleLimit + sweepTime)
		})
		h.want(t, "MAX_TIMEOUT", func() {
			token := h.session(t, 0)
			for end := time.Now().Add(lifeLimit - time.Second); time.Now().Before(end); time.Sleep(idleLimit / 3) {
				if _, err := h.clientAt(1).Validate(t.Context(), token); err != nil {
					t.Error(err)
				}
			}
			time.Sleep(sweepTime)
		})
		// For a client-side session, the member that handles the logout calls the webhook.
		must(t, h.clientAt(0).PutSettings(t.Context(), "/", "authentication", []byte(`{"general":{"statelessSessionsEnabled":true}}`)))
		h.want(t, "LOGOUT", func() {
			ended, err := h.clientAt(1).Logout(t.Context(), h.session(t, 0))
			if err != nil || !ended {
				t.Errorf("logout of a client-side session: %t, %v", ended, err)
			}
		})
	})
}

// webhookFixture creates sessions that have a logout webhook.
type webhookFixture struct {
	*loginDriver
	receiver *receiver
}

func (w *webhookFixture) clientAt(i int) *client.Client { return w.clients[i] }

// prepare stores the webhook, the journey that registers it, and short session timeouts.
func (w *webhookFixture) prepare(t *testing.T, url string) {
	t.Helper()
	must(t, w.clientAt(0).PutWebhook(t.Context(), "/", "ends", fmt.Appendf(nil,
		`{"url":"%s/ended","body":"${WebhookEventType} ${UserId} ${AMCtxId} ${nothing}","headers":{"Content-Type":"text/plain"}}`, url)))
	must(t, w.clientAt(1).PutSettings(t.Context(), "/", "session", fmt.Appendf(nil,
		`{"dynamic":{"maxSessionTime":%d,"maxIdleTime":%d},"general":{"latestAccessTimeUpdateFrequency":1}}`,
		int(lifeLimit/time.Minute), int(idleLimit/time.Minute))))
	publish(t.Context(), t, w.clientAt(2), hookTree, 1, map[int]nodeSpec{
		1: {"UsernameCollectorNode", map[string]any{}, map[string]string{"outcome": nodeID(2)}},
		2: {"PasswordCollectorNode", map[string]any{}, map[string]string{"outcome": nodeID(3)}},
		3: {"DataStoreDecisionNode", map[string]any{}, map[string]string{"true": nodeID(4), "false": treeFailure}},
		4: {"RegisterLogoutWebhookNode", map[string]any{"webhookName": "ends"}, map[string]string{"outcome": treeSuccess}},
	})
}

// session logs in at a member.
func (w *webhookFixture) session(t *testing.T, at int) wire.TokenID {
	t.Helper()
	s, err := w.clientAt(at).Login(t.Context(), client.Journey{Tree: hookTree}, w.answer)
	must(t, err)
	return s.TokenID
}

// upgradeSession upgrades a session by logging in again.
func (w *webhookFixture) upgradeSession(t *testing.T, at int, token wire.TokenID) {
	t.Helper()
	_, err := w.clientAt(at).Login(t.Context(), client.Journey{Tree: hookTree, ForceAuth: true, Session: token}, w.answer)
	must(t, err)
}

func (w *webhookFixture) answer(step *wire.Step) error {
	for i, asks := range step.Callbacks {
		value := w.demo.User
		if asks.Type == callback.Type("PasswordCallback") {
			value = w.demo.Password
		}
		step.Callbacks[i].Input[0].Value = value
	}
	return nil
}

// want checks that f causes exactly one webhook call, with the given reason.
func (w *webhookFixture) want(t *testing.T, reason string, f func()) {
	t.Helper()
	before := len(w.receiver.since(0))
	f()
	time.Sleep(hookTime)
	calls := w.receiver.since(before)
	var why, who, context, rest string
	if len(calls) == 1 {
		_, _ = fmt.Sscanf(calls[0], "/ended %s %s %s %s", &why, &who, &context, &rest)
	}
	if why != reason || who != w.demo.User || context == "" || rest != "${nothing}" {
		t.Errorf("want one webhook call with reason %s, got %q", reason, calls)
	}
}
