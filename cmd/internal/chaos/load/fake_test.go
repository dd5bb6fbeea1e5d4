package load

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"sojourn/cluster/simnet"
	"sojourn/http/wire"
)

// fakeCluster serves the load's requests from state that all its members share. It violates guarantees on demand.
type fakeCluster struct {
	members []*httptest.Server
	network *simnet.Network // nil means the real loopback network

	mu       sync.Mutex
	sessions map[string]bool   // true: live
	users    map[string]string // by session token, for multi-step logins
	tokens   map[string]string
	codes    map[string]bool // true: not yet redeemed
	logins   map[int]*fakeLogin
	created  int
	faults   fakeFaults
}

// fakeFaults selects the faults of a fakeCluster. Most affect only every tenth request.
type fakeFaults struct {
	lose             bool // an acknowledged session is not stored
	ignoreLogout     bool // a logout is acknowledged but not applied
	stale            bool // the last member never hears of logouts
	deny             bool // a valid session is reported as invalid
	deny401          bool // a correct login gets 401
	duplicateSession bool // a repeated step creates another session
	refuse           bool // 503 with Retry-After
	noRetryAfter     bool // 503 without Retry-After
	dropConnection   bool // the connection closes without a response
	keepAccessTokens bool // a logout does not revoke access tokens
	reusableCode     bool // an authorization code can be redeemed twice
	multiStep        multiStepFaults
	outage           func() bool
	requests         int
}

func (f *fakeFaults) triggers(fault bool) bool {
	f.requests++
	return fault && f.requests%10 == 0
}

func newFake(t *testing.T, members int, faults fakeFaults) *fakeCluster {
	t.Helper()
	return newFakeOn(t, nil, members, faults)
}

// newFakeOn starts the fake members on a simulated network, for tests in virtual time. Latencies then depend only
// on the members' behavior, however busy the machine is.
func newFakeOn(t *testing.T, network *simnet.Network, members int, faults fakeFaults) *fakeCluster {
	t.Helper()
	c := &fakeCluster{
		network: network, sessions: map[string]bool{}, users: map[string]string{}, tokens: map[string]string{}, codes: map[string]bool{}, logins: map[int]*fakeLogin{}, faults: faults,
	}
	for i := range members {
		s := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { c.serve(i, w, r) }))
		if network != nil {
			must(t, s.Listener.Close())
			var err error
			s.Listener, err = network.Host(fmt.Sprint("m", i)).Listen(80)
			must(t, err)
		}
		s.Start()
		t.Cleanup(s.Close)
		c.members = append(c.members, s)
	}
	return c
}

// dial returns the value for Config.Dial.
func (c *fakeCluster) dial() func(ctx context.Context, network, addr string) (net.Conn, error) {
	if c.network == nil {
		return nil
	}
	client := c.network.Host("client")
	return func(ctx context.Context, _, addr string) (net.Conn, error) { return client.Dial(ctx, addr) }
}

// inVirtualTime runs a test in a synctest bubble, with its own simulated network.
func inVirtualTime(t *testing.T, test func(t *testing.T, network *simnet.Network)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		test(t, simnet.New(1, simnet.Options{Latency: 200 * time.Microsecond}))
	})
}

// clearFaults turns off the faults that affect connections and availability.
func (c *fakeCluster) clearFaults() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.faults.refuse, c.faults.noRetryAfter, c.faults.dropConnection, c.faults.outage, c.faults.multiStep.late = false, false, false, nil, false
}

func (c *fakeCluster) baseURLs() []string {
	var all []string
	for _, m := range c.members {
		all = append(all, m.URL+"/am")
	}
	return all
}

func (c *fakeCluster) serve(member int, w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	unavailable := c.faults.outage != nil && c.faults.outage()
	switch {
	case r.Method == http.MethodPut:
		w.WriteHeader(http.StatusCreated)
		fmt.Fprint(w, "{}")
	case r.URL.Query().Get("_action") == "import":
		fmt.Fprintf(w, `{"created":%d,"replaced":0,"existing":0,"failed":0,"errors":[]}`, strings.Count(string(body), "\n"))
	case unavailable || c.faults.triggers(c.faults.refuse):
		w.Header().Set("Retry-After", "1")
		w.WriteHeader(http.StatusServiceUnavailable)
	case c.faults.triggers(c.faults.noRetryAfter):
		w.WriteHeader(http.StatusServiceUnavailable)
	case c.faults.triggers(c.faults.dropConnection):
		panic(http.ErrAbortHandler)
	case strings.Contains(r.URL.Path, "/oauth2/"):
		c.serveOAuth(w, r, string(body))
	case strings.HasSuffix(r.URL.Path, "/authenticate"):
		c.authenticate(w, r, body)
	default:
		c.session(member, w, r)
	}
}

func (c *fakeCluster) authenticate(w http.ResponseWriter, r *http.Request, body []byte) {
	asked := ""
	reply, err := wire.DecodeReply(body)
	if err == nil && reply.Step != nil {
		asked = string(reply.Step.AuthID)
	}
	if tree := r.URL.Query().Get("authIndexValue"); isMultiStep(tree, asked) {
		c.serveMultiStep(w, tree, reply.Step)
		return
	}
	c.created++
	switch {
	case c.faults.triggers(c.faults.deny401):
		w.WriteHeader(http.StatusUnauthorized)
		fmt.Fprint(w, `{"code":401,"reason":"Unauthorized","message":"Login failure"}`)
		return
	case asked == "" && r.Header.Get("X-OpenAM-Username") == "":
		fmt.Fprintf(w, `{"authId":"journey %d","callbacks":[`+
			`{"type":"NameCallback","output":[{"name":"prompt","value":"User Name"}],"input":[{"name":"IDToken1","value":""}]},`+
			`{"type":"PasswordCallback","output":[{"name":"prompt","value":"Password"}],"input":[{"name":"IDToken2","value":""}]}]}`, c.created)
		return
	case asked == "":
		asked = fmt.Sprint("zero page ", c.created)
	}
	token, again := c.tokens[asked]
	if !again || c.faults.duplicateSession {
		token = fmt.Sprint("token ", c.created)
		c.tokens[asked] = token
		if !c.faults.triggers(c.faults.lose) {
			c.sessions[token] = true
		}
	}
	_, _ = w.Write(wire.AppendSuccess(nil, wire.Success{TokenID: wire.TokenID(token), SuccessURL: "/", Realm: "/"}))
}

func (c *fakeCluster) session(member int, w http.ResponseWriter, r *http.Request) {
	token := r.Header.Get("iPlanetDirectoryPro")
	live := c.sessions[token]
	if r.URL.Query().Get("_action") == "logout" {
		if !c.faults.triggers(c.faults.ignoreLogout) {
			c.sessions[token] = false
		}
		result := "Token has expired"
		if live {
			result = "Successfully logged out"
		}
		fmt.Fprintf(w, `{"result":%q}`, result)
		return
	}
	if _, known := c.sessions[token]; known && c.faults.stale && member == len(c.members)-1 {
		live = true
	}
	if c.faults.triggers(c.faults.deny) && r.URL.Query().Get("refresh") == "" {
		live = false
	}
	_, _ = w.Write(wire.AppendValidation(nil, wire.Validation{Valid: live, SessionUID: "uid", UID: c.users[token], Realm: "/"}))
}

// serveOAuth serves the OAuth endpoints. An access token is valid as long as its session is.
func (c *fakeCluster) serveOAuth(w http.ResponseWriter, r *http.Request, body string) {
	form, _ := url.ParseQuery(body)
	switch {
	case strings.HasSuffix(r.URL.Path, "/authorize"):
		cookie, _ := r.Cookie("iPlanetDirectoryPro")
		c.created++
		code := fmt.Sprint(c.created, " of ", cookie.Value)
		c.codes[code] = true
		w.Header().Set("Location", "https://app.example.com/?code="+url.QueryEscape(code))
		w.WriteHeader(http.StatusFound)
	case strings.HasSuffix(r.URL.Path, "/access_token"):
		code := form.Get("code")
		if !c.codes[code] && !c.faults.reusableCode {
			w.WriteHeader(http.StatusBadRequest)
			fmt.Fprint(w, `{"error":"invalid_grant"}`)
			return
		}
		c.codes[code] = false
		_, session, _ := strings.Cut(code, " of ")
		fmt.Fprintf(w, `{"access_token":%q}`, session)
	default:
		live, known := c.sessions[form.Get("token")]
		fmt.Fprintf(w, `{"active":%t}`, live || known && c.faults.keepAccessTokens)
	}
}

// outageBetween returns a function that reports whether the time since this call is between from and to.
func outageBetween(from, to time.Duration) func() bool {
	begun := time.Now()
	return func() bool { at := time.Since(begun); return from <= at && at < to }
}

// startFrozenMember starts a member that accepts connections but never responds, and returns its URL.
func (c *fakeCluster) startFrozenMember(t *testing.T) string {
	t.Helper()
	host := c.network.Host("frozen")
	listener, err := host.Listen(80)
	must(t, err)
	t.Cleanup(func() { must(t, listener.Close()) })
	return "http://" + host.Addr(80) + "/am"
}
