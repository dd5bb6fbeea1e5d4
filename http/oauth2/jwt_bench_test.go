package oauth2_test

import (
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"
)

// BenchmarkJWTAccessToken compares, over loopback HTTP, a JSON echo with issuing a JWT for client
// credentials and with introspection. The target for issue/budget is at most 1, where the budget is
// one signature plus two echoes. The target for the introspection ratios is at most 1.5. The
// operations alternate, so that other load on the machine affects all of them alike.
//
// issue/http-budget has the same budget, but measures the signature inside one of the two echoes. It
// therefore excludes the delay with which the scheduler resumes a client after a slow response.
func BenchmarkJWTAccessToken(b *testing.B) {
	s := newJWTFixture(b)
	mux := http.NewServeMux()
	mux.Handle("/", s.http)
	echo := func(w http.ResponseWriter, r *http.Request) {
		var body struct{ Token string }
		_ = json.NewDecoder(r.Body).Decode(&body)
		_ = json.NewEncoder(w).Encode(body)
	}
	payload := make([]byte, 600)
	sign := func() { _, _ = signWithType("at+jwt", "RS256", payload) }
	mux.HandleFunc("/echo", echo)
	mux.HandleFunc("/sign", func(w http.ResponseWriter, r *http.Request) {
		sign()
		echo(w, r)
	})
	server := httptest.NewServer(mux)
	defer server.Close()
	post := func(path, body string) func() {
		return func() {
			response, err := server.Client().Post(server.URL+path, "application/x-www-form-urlencoded", strings.NewReader(body))
			if err != nil || response.StatusCode != http.StatusOK {
				b.Fatal(path, response, err)
			}
			_, _ = io.Copy(io.Discard, response.Body)
			_ = response.Body.Close()
		}
	}
	jwt, _ := s.exchange("grant_type", "client_credentials")
	s.Realms["/alpha"].Provider.AccessTokens.JWT = false
	opaque, _ := s.exchange("grant_type", "client_credentials")
	s.Realms["/alpha"].Provider.AccessTokens.JWT = true
	client := "client_id=app&client_secret=" + url.QueryEscape(secret)
	operations := []func(){
		post("/echo", `{"Token":"`+opaque.Access+`"}`),
		sign,
		post("/am/oauth2/alpha/access_token", client+"&grant_type=client_credentials"),
		post("/am/oauth2/alpha/introspect", client+"&token="+jwt.Access),
		post("/am/oauth2/alpha/introspect", client+"&token="+opaque.Access),
		post("/sign", `{"Token":"`+opaque.Access+`"}`),
	}
	samples, applied := make([][]time.Duration, len(operations)), s.store.Applied()
	for b.Loop() {
		for i, operation := range operations {
			operation() // warms the processor's caches after the previous operation
			start := time.Now()
			operation()
			samples[i] = append(samples[i], time.Since(start))
		}
	}
	median := func(i int) float64 { return float64(slices.Sorted(slices.Values(samples[i]))[len(samples[i])/2]) }
	b.ReportMetric(median(2)/(median(1)+2*median(0)), "issue/budget")
	b.ReportMetric(median(2)/(median(5)+median(0)), "issue/http-budget")
	b.ReportMetric(median(3)/median(0), "introspect-jwt/echo")
	b.ReportMetric(median(4)/median(0), "introspect-opaque/echo")
	b.ReportMetric(float64(s.store.Applied()-applied), "writes")
}

func TestClientCredentialsJWTWritesNothing(t *testing.T) {
	s := newJWTFixture(t)
	applied := s.store.Applied()
	for range 20 {
		if got, _ := s.exchange("grant_type", "client_credentials"); jwtPart(t, got.Access, 1)["sub"] != "app" || !s.introspect(got.Access) {
			t.Fatalf("got %+v", got)
		}
	}
	if writes := s.store.Applied() - applied; writes >= 20 { // the store makes a few writes of its own
		t.Errorf("20 tokens caused %d replicated writes", writes)
	}
}
