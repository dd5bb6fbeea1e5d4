package e2e

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"sojourn/http/client"
	"sojourn/internal/testenv"
)

// called is an HTTP server that scripts call. It counts its successful responses by path and visit ID.
type called struct {
	mu       sync.Mutex
	answered map[string]int
}

func (c *called) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var body struct{ Visit string }
	raw, _ := io.ReadAll(r.Body)
	if json.Unmarshal(raw, &body) != nil {
		http.Error(w, "no JSON", http.StatusBadRequest)
		return
	}
	time.Sleep(10 * time.Millisecond) // simulate latency, so that members are killed during calls
	if after := r.URL.Query().Get("after"); r.URL.Path == "/second" && after != body.Visit {
		http.Error(w, "the first call's answer was lost", http.StatusBadRequest)
		return
	}
	c.mu.Lock()
	c.answered[r.URL.Path+" "+body.Visit]++
	c.mu.Unlock()
	fmt.Fprintf(w, `{"ticket":%q}`, body.Visit)
}

// TestScriptFaults kills members with SIGKILL while journey scripts make two HTTP calls, the second of which needs
// the response to the first. No completed call may be repeated, and every successful login must have made both.
func TestScriptFaults(t *testing.T) {
	testenv.SkipUnlessSlow(t, "kills real members")
	logins := pick(3000, 400, 40)
	minKills := int64(pick(1, 1, 0)) // logins continue until this many members have been killed
	const people = 8
	server := &called{answered: map[string]int{}}
	at := httptest.NewServer(server)
	t.Cleanup(at.Close)
	t.Setenv("ESV_CALLED", at.URL)
	settings := []string{"--set", "scripts.hosts=" + at.Listener.Addr().String(), "--set", longTimeoutFlag}
	members := bootstrapCluster(t, 3, settings...)
	importUsers(t, members[0].client(t), "user", people)
	members[0].importJourneys(t, "calls.json")

	done := make(chan struct{})
	var killer, group sync.WaitGroup
	var kills atomic.Int64
	lb := newRoundRobin(t, members)
	killer.Go(func() {
		for i := 0; ; i++ {
			select {
			case <-done:
				return
			case <-time.After(time.Second):
			}
			m, other := members[i%len(members)], members[(i+1)%len(members)]
			m.kill(t)
			kills.Add(1)
			members[i%len(members)] = m.env.start(t, append([]string{"--name", m.Name, "--http", m.HTTP, "--cluster", m.Cluster, "--join", other.Cluster}, settings...)...)
		}
	})
	var next, in, out atomic.Int64
	for worker := range people {
		group.Go(func() {
			for (next.Add(1) <= int64(logins) || kills.Load() < minKills) && !t.Failed() {
				reply, err := lb.start(t.Context(), "Calls")
				if err == nil && reply.Step != nil {
					reply, err = lb.next(t.Context(), *reply.Step, fmt.Sprint("user", worker))
				}
				switch {
				case err == nil && reply.Success != nil:
					in.Add(1)
				case client.IsStatus(err, http.StatusUnauthorized):
					out.Add(1) // the outcome of one of the login's calls is unknown
				default:
					t.Errorf("a login: %+v, %v", reply, err)
				}
			}
		})
	}
	group.Wait()
	close(done)
	killer.Wait()
	if in.Load() <= out.Load() {
		t.Errorf("%d logins succeeded and %d got 401, want most to succeed", in.Load(), out.Load())
	}
	both := 0
	for call, n := range server.answered {
		if n > 1 {
			t.Errorf("the call %s was made %d times, want once", call, n)
		}
		if call[:2] == "/s" {
			both++
		}
	}
	if both < int(in.Load()) {
		t.Errorf("%d logins succeeded, but only %d completed both calls", in.Load(), both)
	}
	t.Logf("%d logins, %d of which failed because a call's response was lost; %d kills, %d completed calls", in.Load()+out.Load(), out.Load(), kills.Load(), len(server.answered))
}
