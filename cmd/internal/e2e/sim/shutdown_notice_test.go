package sim

import (
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"sojourn/cluster/simnet"
	"sojourn/cmd/internal/config"
	"sojourn/internal/testenv"
)

// TestMemberServesDuringShutdownNotice checks that an idle member that shuts down keeps serving for the notice time, so that a load
// balancer can see that it is not ready. Its responses close their connections during that time.
func TestMemberServesDuringShutdownNotice(t *testing.T) {
	testenv.SkipUnlessSlow(t, "simulates a cluster of whole members")
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		const notice = 3 * time.Second
		c := newCluster(t, simnet.New(1, simnet.Options{Latency: time.Millisecond}), minMembers, dir)
		c.edit = func(s *config.Config) { s.Limits.HandoverTime, s.Limits.NoticeTime = 10*time.Second, notice }
		for _, m := range c.members {
			must(t, m.start())
		}
		for _, m := range c.members {
			must(t, m.ready(t.Context()))
			defer func() { must(t, m.close()) }()
		}
		transport := &http.Transport{DialContext: c.dial}
		defer transport.CloseIdleConnections()
		ask := func(path string) (status int, last bool, err error) {
			request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, c.baseURLs()[0]+path, nil)
			must(t, err)
			answer, err := transport.RoundTrip(request)
			if err != nil {
				return 0, false, err
			}
			return answer.StatusCode, answer.Close, answer.Body.Close()
		}
		if status, last, err := ask("/json/health/ready"); status != http.StatusOK || last || err != nil {
			t.Fatalf("readiness before the shutdown: status %d, connection closed %t, %v; want 200 and an open connection", status, last, err)
		}
		begun := time.Now()
		c.members[0].stop()
		var err error
		for err == nil {
			time.Sleep(100 * time.Millisecond)
			var status int
			var last bool
			if status, last, err = ask("/json/health/ready"); err == nil && (status != http.StatusServiceUnavailable || !last) {
				t.Errorf("readiness %v into the shutdown: status %d, connection closed %t; want 503 and a closed connection", time.Since(begun), status, last)
			}
			if status, _, failed := ask("/json/serverinfo/*"); err == nil && status != http.StatusOK {
				err = failed
				if failed == nil {
					t.Errorf("serverinfo %v into the shutdown: status %d, want 200", time.Since(begun), status)
				}
			}
		}
		if took := time.Since(begun); took < notice || took > notice+time.Second {
			t.Errorf("the member kept serving for %v, want the notice time and at most 1 s more", took)
		}
	})
}
