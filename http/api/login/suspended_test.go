package login_test

import (
	"context"
	"net/http"
	"strings"
	"testing"
	"time"

	"sojourn/actors/callback"
	"sojourn/actors/journey"
	"sojourn/actors/node"
	"sojourn/internal/unavailable"
)

// The link of a suspended login resumes it. The authIndex parameters are ignored, because the login knows its
// journey. An unknown ID (401) is distinguished from an unavailable store (503).
func TestSuspendedID(t *testing.T) {
	const id = "AAAAAAAAAAAAAAAAAAAAAAAAAAA"
	const path = "/am/json/realms/root/realms/alpha/authenticate?suspendedId=" + id + "&authIndexType=service&authIndexValue=Any&x=1"
	for name, tc := range map[string]struct {
		reply journey.Reply
		err   error
		code  int
		want  string
	}{
		"goes on": {reply: stepReply(), code: http.StatusOK, want: `"NameCallback"`},
		"opens nothing": {
			err: journey.ErrCannotResume, code: http.StatusUnauthorized,
			want: "SuspendedAuthSessionException: Token not found. It may have expired.",
		},
		"store away": {
			err: &unavailable.Error{Reason: "no leader", RetryAfter: time.Second}, code: http.StatusServiceUnavailable,
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := newFixture(t)
			calls := 0
			s.journeys.resumeSuspended = func(_ context.Context, r journey.ResumeSuspendedRequest) (journey.Reply, error) {
				calls++
				if r.ID != id || r.Realm != "/alpha" || len(r.Request.Parameters) != 1 || r.Request.Parameters["x"][0] != "1" {
					t.Errorf("asked for %q in %s with %v", string(r.ID), r.Realm, r.Request.Parameters)
				}
				return tc.reply, tc.err
			}
			w := s.do(s.request(path, "{}"))
			if w.Code != tc.code || !strings.Contains(w.Body.String(), tc.want) || calls != 1 {
				t.Errorf("%d calls, %d %s", calls, w.Code, w.Body)
			}
			if strings.Contains(s.log.String(), id) {
				t.Error("the suspendedId appears in the log")
			}
		})
	}
}

// When new logins are rejected, suspended logins are not looked up either, because a made-up ID costs as much as a
// new login. The link stays valid.
func TestSuspendedIDDuringOverload(t *testing.T) {
	s := newFixture(t)
	s.loginConfig.AdmitLogin = func(context.Context) bool { return false }
	calls := 0
	s.journeys.resumeSuspended = func(context.Context, journey.ResumeSuspendedRequest) (journey.Reply, error) {
		calls++
		return stepReply(), nil
	}
	w := s.do(s.request(start+"?suspendedId=AAAAAAAAAAAAAAAAAAAAAAAAAAA", "{}"))
	if w.Code != http.StatusServiceUnavailable || w.Header().Get("Retry-After") != "1" || calls != 0 {
		t.Errorf("%d calls, %d %s", calls, w.Code, w.Body)
	}
}

// A step that suspends the login is returned like any other step, including the cookie that it sets.
func TestSuspendedStep(t *testing.T) {
	s := newFixture(t)
	held := journey.Reply{Realm: "/", Ref: ref(), Ask: &journey.Ask{
		Callbacks: []callback.Callback{callback.NewSuspendedText("Look")},
		Cookies:   []node.Cookie{{Name: "sojourn-resume-01", Value: "v", SameSite: "lax", HTTPOnly: true, MaxAge: time.Minute}},
	}}
	s.setReply(held, nil)
	w := s.do(s.request(start, "{}"))
	const want = `"callbacks":[{"type":"SuspendedTextOutputCallback","output":[{"name":"message","value":"Look"},{"name":"messageType","value":"0"}]}]`
	if w.Code != http.StatusOK || !strings.Contains(w.Body.String(), want) || !strings.HasPrefix(w.Body.String(), `{"authId":`) {
		t.Errorf("%d %s", w.Code, w.Body)
	}
	var set string
	for _, line := range w.Header()["Set-Cookie"] {
		if strings.HasPrefix(line, "sojourn-resume-01=v") {
			set = line
		}
	}
	for _, part := range []string{"HttpOnly", "SameSite=Lax", "Max-Age=60", "Path=/"} {
		if !strings.Contains(strings.ToLower(set), strings.ToLower(part)) {
			t.Errorf("the cookie is %q", set)
		}
	}
}
