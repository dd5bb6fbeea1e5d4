package e2e

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"testing"

	"sojourn/actors/node"
	"sojourn/http/client"
	"sojourn/http/wire"
)

const (
	sessionCookie    = "iPlanetDirectoryPro"
	rememberMeCookie = "session-jwt"
)

// userAgent is one browser of a user. It is not safe for concurrent use.
type userAgent struct {
	cluster *testCluster
	user    *testUser
	route   *loadBalancer
	cookies map[string]string
	// reason is the Sojourn-Reason header of the latest response. repeated is true if its request had to
	// be sent more than once.
	reason   string
	repeated bool
}

// newAgent returns a browser without cookies. See routeTo for members.
func (c *testCluster) newAgent(u *testUser, members ...int) *userAgent {
	return &userAgent{cluster: c, user: u, route: c.routeTo(members...), cookies: map[string]string{}}
}

// cloneAt returns a browser with a copy of the cookies. See routeTo for members.
func (a *userAgent) cloneAt(members ...int) *userAgent {
	clone := a.cluster.newAgent(a.user, members...)
	clone.cookies = maps.Clone(a.cookies)
	return clone
}

// reopenAt is cloneAt without the session cookie, as after a restart of the browser.
func (a *userAgent) reopenAt(members ...int) *userAgent {
	clone := a.cloneAt(members...)
	delete(clone.cookies, sessionCookie)
	return clone
}

// RoundTrip implements http.RoundTripper. It sends and stores cookies.
func (a *userAgent) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	for name, value := range a.cookies {
		r.AddCookie(&http.Cookie{Name: name, Value: value})
	}
	turn := a.route.turn.Load()
	response, err := a.route.RoundTrip(r)
	if err != nil {
		return nil, err
	}
	a.reason, a.repeated = response.Header.Get(wire.ReasonHeader), a.route.turn.Load() > turn+1
	for _, cookie := range response.Cookies() {
		if a.cookies[cookie.Name] = cookie.Value; cookie.MaxAge < 0 {
			delete(a.cookies, cookie.Name)
		}
	}
	return response, nil
}

func (a *userAgent) newClient(t *testing.T) *client.Client {
	t.Helper()
	c, err := client.New(client.Config{Base: publicBase, Transport: a})
	must(t, err)
	return c
}

// postJSON sends a request with the browser's cookies, and returns the response's status.
func (a *userAgent) postJSON(t *testing.T, target string, body any) int {
	t.Helper()
	encoded, err := json.Marshal(body)
	must(t, err)
	r, err := http.NewRequestWithContext(t.Context(), http.MethodPost, target, bytes.NewReader(encoded))
	must(t, err)
	r.Header = http.Header{"Content-Type": {"application/json"}, "Accept-Api-Version": {"resource=1.0, protocol=1.0"}}
	response, err := a.RoundTrip(r)
	must(t, err)
	must(t, response.Body.Close())
	return response.StatusCode
}

// hasValidSession reports whether a member accepts the browser's session.
func (a *userAgent) hasValidSession(t *testing.T, at int) bool {
	t.Helper()
	if a.cookies[sessionCookie] == "" {
		t.Fatalf("%s has no session cookie", a.user.name)
	}
	result, err := a.cluster.newAgent(a.user, at).newClient(t).Validate(t.Context(), wire.TokenID(a.cookies[sessionCookie]))
	must(t, err)
	return result.Valid
}

// loginRun is one run of a journey in a browser.
type loginRun struct {
	agent *userAgent
	// name is the journey's name, for messages.
	name string
	// step is what the server waits for, and nil once the run has ended. refusal is set if it has failed.
	step    *wire.Step
	refusal *client.Error
	// answered lists the prompts that were answered since the run last stopped.
	answered []prompt
}

func (a *userAgent) startJourney(t *testing.T, name string) *loginRun {
	t.Helper()
	return a.startWithQuery(t, name, nil)
}

// openLink resumes a suspended journey.
func (a *userAgent) openLink(t *testing.T, id string) *loginRun {
	t.Helper()
	return a.startWithQuery(t, "", url.Values{"suspendedId": {id}})
}

func (a *userAgent) startWithQuery(t *testing.T, name string, query url.Values) *loginRun {
	t.Helper()
	run := &loginRun{agent: a, name: cmp.Or(name, "emailed link")}
	reply, err := a.newClient(t).Start(t.Context(), client.Journey{Realm: a.user.realm, Tree: name, Query: query})
	run.storeReply(t, reply, err)
	return run
}

// logIn runs a journey, and requires success after exactly the given prompts.
func (a *userAgent) logIn(t *testing.T, journey string, want ...prompt) *userAgent {
	t.Helper()
	a.startJourney(t, journey).requireSuccess(t, want...)
	return a
}

// requestResetLink runs ResetPassword until it has sent its link.
func (a *userAgent) requestResetLink(t *testing.T) string {
	t.Helper()
	a.startJourney(t, "ResetPassword").advanceTo(t, promptOpenLink)
	return a.cluster.mailbox.takeLink(t, a.user.email)
}

func (r *loginRun) storeReply(t *testing.T, reply wire.Reply, err error) {
	t.Helper()
	r.step = reply.Step
	if refusal, ok := errors.AsType[*client.Error](err); ok && refusal.Status == http.StatusUnauthorized {
		r.refusal = refusal
	} else if err != nil {
		t.Fatalf("%v: %v", r, err)
	}
}

func (r *loginRun) String() string {
	text := fmt.Sprintf("%s of %s after %q", r.name, r.agent.user.name, r.answered)
	if r.refusal != nil {
		text += fmt.Sprintf(" (%v, reason %q)", r.refusal, r.agent.reason)
	}
	return text
}

// moveTo sends the run's further requests to other members. See routeTo.
func (r *loginRun) moveTo(members ...int) *loginRun {
	r.agent.route = r.agent.cluster.routeTo(members...)
	return r
}

// answerUntil answers prompts until the run ends or shows the prompt stop.
func (r *loginRun) answerUntil(t *testing.T, stop prompt) {
	t.Helper()
	const maxPrompts = 12
	for r.answered = nil; r.step != nil; {
		asked := classifyStep(t, r.step)
		if asked == stop {
			return
		}
		if r.answered = append(r.answered, asked); len(r.answered) > maxPrompts {
			t.Fatalf("%v does not end", r)
		}
		r.agent.fillStep(t, asked, r.step)
		eventually(t, readyLimit, "the server has the phone's response", func() bool {
			reply, err := r.agent.newClient(t).Next(t.Context(), r.agent.user.realm, *r.step)
			r.storeReply(t, reply, err)
			polls := asked == promptPush || asked == promptAddPhone
			return !polls || r.step == nil || classifyStep(t, r.step) != asked
		})
	}
}

// advanceTo leaves the run waiting at a prompt.
func (r *loginRun) advanceTo(t *testing.T, stop prompt) *loginRun {
	t.Helper()
	if r.answerUntil(t, stop); r.step == nil {
		t.Fatalf("%v has ended without the prompt %q", r, stop)
	}
	return r
}

// finish answers all prompts, and reports whether the run has succeeded.
func (r *loginRun) finish(t *testing.T) bool {
	t.Helper()
	r.answerUntil(t, "")
	return r.refusal == nil
}

// requireSuccess finishes the run, and requires success after exactly the given prompts.
func (r *loginRun) requireSuccess(t *testing.T, want ...prompt) {
	t.Helper()
	if !r.finish(t) || !slices.Equal(r.answered, want) {
		t.Fatalf("%v: want success after %q", r, want)
	}
}

// requireRevoked finishes the run, and requires that it fails because it was revoked, or because it
// needs a session and that was revoked.
func (r *loginRun) requireRevoked(t *testing.T) {
	t.Helper()
	if r.finish(t) {
		t.Errorf("%v has succeeded, want it revoked", r)
	} else if reason := node.Reason(r.agent.reason); reason != node.Revoked && reason != node.LoginRequired {
		t.Errorf("%v has failed for another reason than its revocation", r)
	}
}
