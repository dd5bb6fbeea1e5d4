package forwardauth_test

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"sojourn/actors/account"
	"sojourn/cts/session"
	"sojourn/http/api"
	"sojourn/internal/users/identity"
)

func TestGroupRule(t *testing.T) {
	s := newFixture(t)
	guard, denials := s.guard(), 0
	guard.OnAccessDenied = func(*api.Request, string, string, string) { denials++ }
	guard.ShowAccessDenied = func(r *api.Request, _, _, _ string) { r.Writer.WriteHeader(http.StatusForbidden) }
	s.http = s.MountPage(api.AllRealms, guard.Serve)
	s.Users.All["/alpha"] = map[string]identity.Identity{"ann": {Realm: "/alpha", Name: "ann", Attributes: map[string][]string{"isMemberOf": {"staff", ""}}}}
	token, _ := s.Login("/alpha", "ann")
	headers := append(forwardedHeaders("GET", acceptHTML), "Cookie", "iPlanetDirectoryPro="+string(token))
	for path, want := range map[string]int{
		"?realm=/alpha&group=ops&group=STAFF":        200,
		"?realm=/alpha&group=ops":                    403,
		"?realm=/alpha&group=":                       403,
		"?group=staff":                               302, // a group with this name in the top-level realm is a different group
		"/nginx?realm=/alpha&group=ops":              403,
		"/envoy;realm=alpha;group=ops;group=staff/x": 200,
		"/envoy;realm=alpha;group=ops/x?group=staff": 403,
	} {
		denials = 0
		out := s.request("/am/forward-auth"+path, headers...)
		if out.Code != want || (denials == 1) != (want == 403) || (out.Header().Get("Remote-User") != "") != (want == 200) {
			t.Errorf("%s: status %d, want %d; %d denials; headers %v", path, out.Code, want, denials, out.Header())
		}
	}
	s.Users.Fail = identity.ErrUnavailable
	if status := s.request("/am/forward-auth?realm=/alpha&group=staff", headers...).Code; status != 503 {
		t.Errorf("status %d during an outage, want 503", status)
	}
}

func TestLDAPStateIsCachedForAMinute(t *testing.T) {
	s := newFixture(t)
	ann := identity.Identity{Realm: "/alpha", Name: "ann", InDirectory: true}
	token, _ := s.Login("/alpha", "ann", func(x *session.Session) { account.BindSession(ann, x.Properties) })
	check := func(when string, after time.Duration, rule string, want int) {
		t.Helper()
		s.Users.All["/alpha"] = map[string]identity.Identity{"ann": ann}
		s.Now = s.Now.Add(after)
		out := s.request("/am/forward-auth?realm=/alpha"+rule, "iPlanetDirectoryPro", string(token))
		if out.Code != want || want == 401 && !strings.Contains(out.Header().Get("Location"), "ForceAuth=true") {
			t.Errorf("%s: %d %v, want %d", when, out.Code, out.Header(), want)
		}
	}
	check("at first", 0, "", 200)
	ann = ann.JoinGroup("staff")
	check("just after joining a group", 0, "&group=staff", 200)
	s.Users.Fail = identity.ErrUnavailable
	check("early in an outage", 59*time.Second, "", 200)
	check("after a minute of the outage", time.Second, "", 503)
	s.Users.Fail = nil
	check("after the outage", 0, "", 200)
	ann.Status = identity.Inactive
	check("a minute after being disabled", time.Minute, "", 401)
}
