package daemon

import (
	"encoding/base64"
	"log/slog"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
)

// BenchmarkLoginsBesideALoop measures sequential logins, half of which run a script. It measures them on an idle
// member, and while another client repeatedly runs a script that is stuck in a function where QuickJS does not
// check the time limit. It reports the 99th percentile in milliseconds.
func BenchmarkLoginsBesideALoop(b *testing.B) {
	c := testConfig(b, nil)
	c.Log = slog.New(slog.DiscardHandler)
	m := start(b, c, nil)
	put := func(path, body string) {
		headers := append(m.operatorHeader(), "Accept-API-Version", "protocol=2.0,resource=1.0", "X-Requested-With", "test")
		if status, text := m.request(b, http.MethodPut, "/json/realms/root/"+path, strings.NewReader(body), headers...); status/100 != 2 {
			b.Fatalf("%s: %d %s", path, status, text)
		}
	}
	const config = "realm-config/authentication/authenticationtrees/"
	put(config+"nodes/UsernameCollectorNode/5e771265-0000-4000-8000-000000000040", `{}`)
	// journey stores a journey that runs a script and asks for a username. It returns a function that starts a
	// login.
	journey := func(name, script, text string) func() {
		node := strings.Replace(script, "0000", "0001", 1)
		put("scripts/"+script, `{"name":"`+name+`","language":"JAVASCRIPT","context":"AUTHENTICATION_TREE_DECISION_NODE","script":"`+
			base64.StdEncoding.EncodeToString([]byte(text))+`"}`)
		put(config+"nodes/ScriptedDecisionNode/"+node, `{"script":"`+script+`","outcomes":["true"],"inputs":["*"],"outputs":["*"]}`)
		put(config+"trees/"+name, `{"entryNodeId":"`+node+`","nodes":{
			"`+node+`":{"nodeType":"ScriptedDecisionNode","displayName":"script","connections":{"true":"5e771265-0000-4000-8000-000000000040"}},
			"5e771265-0000-4000-8000-000000000040":{"nodeType":"UsernameCollectorNode","displayName":"name","connections":{"outcome":"`+success+`"}}}}`)
		return func() {
			status, text := m.request(b, http.MethodPost, "/json/realms/root/authenticate?authIndexType=service&authIndexValue="+name, nil)
			if asks := strings.Contains(text, "NameCallback"); asks != (name == "Quick") {
				b.Errorf("%s: %d %s", name, status, text)
			}
		}
	}
	loop := journey("Loop", "5e771265-0000-4000-8000-000000000041", "new Array(4294967295).indexOf(1)")
	quick := journey("Quick", "5e771265-0000-4000-8000-000000000042", `outcome = "true"`)

	var calm, beside []time.Duration
	slowest := func() time.Duration {
		all := make([]time.Duration, 100)
		for i := range all {
			begun := time.Now()
			if i%2 == 0 {
				quick()
			} else if status, text := m.login(b, m.demo.Password); status != http.StatusOK {
				b.Fatalf("%d %s", status, text)
			}
			all[i] = time.Since(begun)
		}
		slices.Sort(all)
		return all[98]
	}
	for b.Loop() {
		calm = append(calm, slowest())
		stop := make(chan struct{})
		var looping sync.WaitGroup
		looping.Go(func() {
			for {
				select {
				case <-stop:
					return
				default:
					loop()
				}
			}
		})
		beside = append(beside, slowest())
		close(stop)
		looping.Wait()
	}
	for name, all := range map[string][]time.Duration{"calm": calm, "beside": beside} {
		slices.Sort(all)
		b.ReportMetric(float64(all[len(all)/2].Microseconds())/1000, name+"-ms")
		b.ReportMetric(float64(all[len(all)-1].Microseconds())/1000, name+"-most-ms")
	}
}
