package login_test

import (
	"io"
	"log/slog"
	"net/http"
	"strings"
	"testing"

	"sojourn/actors/journey"
	"sojourn/http/api"
)

// discard is the cheapest ResponseWriter: what remains is the handler's cost.
type discard struct {
	header http.Header
	status int
	bytes  int
}

func (d *discard) Header() http.Header         { return d.header }
func (d *discard) WriteHeader(status int)      { d.status = status }
func (d *discard) Write(b []byte) (int, error) { d.bytes += len(b); return len(b), nil }

func benchmark(b *testing.B, reply journey.Reply, body string, status int, edits ...func(*http.Request)) {
	b.Helper()
	s := newFixture(b)
	s.loginConfig.Sealer = newSealer(b, 1)
	s.api.Log = slog.New(slog.DiscardHandler)
	s.setReply(reply, nil)
	h, err := api.New(s.api, s.loginConfig)
	if err != nil {
		b.Fatal(err)
	}
	r := s.request(start, body, edits...)
	reader := strings.NewReader(body)
	if body != "" {
		r.Body = io.NopCloser(reader)
	}
	w := &discard{header: http.Header{}}
	b.ReportAllocs()
	for b.Loop() {
		clear(w.header)
		reader.Reset(body)
		h.ServeHTTP(w, r)
		if w.status != status {
			b.Fatalf("status %d", w.status)
		}
	}
}

func BenchmarkStart(b *testing.B) { benchmark(b, stepReply(), "", http.StatusOK) }

func BenchmarkSuccess(b *testing.B) {
	body := `{"authId":"` + string(signAuthID(b, ref())) + `","callbacks":[` +
		`{"type":"NameCallback","output":[{"name":"prompt","value":"User Name"}],"input":[{"name":"IDToken1","value":"bjensen"}],"_id":0},` +
		`{"type":"PasswordCallback","output":[{"name":"prompt","value":"Password"}],"input":[{"name":"IDToken2","value":"hunter2"}],"_id":1}],` +
		`"stage":"UsernamePassword","status":200,"ok":true}`
	benchmark(b, doneReply(journey.Done{Success: true, URL: "/am/console"}), body, http.StatusOK)
}

// BenchmarkStep measures one step of a login that is stored in memory. BenchmarkCarried measures one step of a
// client-side login with a state of typical size.
func BenchmarkStep(b *testing.B) { benchmarkStep(b, ref()) }

func BenchmarkCarried(b *testing.B) { benchmarkStep(b, clientSideRef(strings.Repeat("state ", 100))) }

func benchmarkStep(b *testing.B, r journey.Ref) {
	b.Helper()
	s := newFixture(b)
	s.loginConfig.Sealer = newSealer(b, 1)
	reply := stepReply()
	reply.Ref = r
	s.setReply(reply, nil)
	text := authIDIn(b, s.do(s.request(start, "")).Body.Bytes())
	benchmark(b, reply, `{"authId":"`+text+`"}`, http.StatusOK)
}

func BenchmarkFailure(b *testing.B) {
	benchmark(b, doneReply(journey.Done{}), "", http.StatusUnauthorized)
}

// BenchmarkBrowserStep is a step with the headers that a browser sends, all of which are
// searched for credentials of other realms.
func BenchmarkBrowserStep(b *testing.B) {
	benchmark(b, stepReply(), `{"authId":"`+string(signAuthID(b, ref()))+`"}`, http.StatusOK,
		header("User-Agent", "Mozilla/5.0 (X11; Linux x86_64) AppleWebKit/537.36 (KHTML, like Gecko) Chrome/140.0.0.0 Safari/537.36"),
		header("Sec-Ch-Ua", `"Chromium";v="140", "Not=A?Brand";v="24", "Google Chrome";v="140"`),
		header("Accept", "application/json"),
		header("Accept-Encoding", "gzip, deflate, br, zstd"),
		header("Origin", "https://login.example.com"),
		header("Referer", "https://login.example.com/am/XUI/?realm=%2Falpha&goto=https%3A%2F%2Fapp.example.com%2Fhome"),
		header("Cookie", "amlbcookie=01; _ga=GA1.2.1234567890.1772359200; _ga_ABCDEFGHIJ=GS2.1.s1772359200$o1$g0$t1772359200"),
	)
}
