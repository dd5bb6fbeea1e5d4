package forwardauth_test

import (
	"net/url"
	"testing"

	"sojourn/cts/session"
	"sojourn/http/api"
	"sojourn/internal/realm"
	"sojourn/internal/users/factor"
	"sojourn/internal/users/identity"
)

func TestMFAPolicy(t *testing.T) {
	const password, both = "password=1", "password=1 totp=1"
	always, staff := realm.MFA{Mode: realm.MFAAlways}, realm.MFA{Groups: []string{"staff"}}
	for name, tt := range map[string]struct {
		policy             realm.MFA
		methods, loginPage string
		outage             bool
		status             int
		parameters         string
	}{
		"no policy reads no user": {methods: password, outage: true, status: 200},
		"two factors":             {policy: always, methods: both, status: 200},
		"the user cannot be read": {policy: staff, methods: password, outage: true, status: 503},
		"the realm":               {policy: always, methods: password, status: 302, parameters: "realm=%2Falpha&requireMfa=true"},
		"a session of 0.3.0":      {policy: always, status: 302, parameters: "realm=%2Falpha&requireMfa=true"},
		"the user's group":        {policy: staff, methods: password, status: 302, parameters: "realm=%2Falpha&requireMfa=true"},
		"another group":           {policy: realm.MFA{Groups: []string{"admins"}}, methods: password, status: 200},
		"enrolled":                {policy: realm.MFA{Mode: realm.MFAEnrolled}, methods: password, status: 302, parameters: "realm=%2Falpha&requireMfa=enrolled"},
		"a custom login page":     {policy: always, methods: password, loginPage: "http://own.example.test/", status: 302, parameters: "ForceAuth=true&realm=%2Falpha&requireMfa=true"},
	} {
		t.Run(name, func(t *testing.T) {
			s := newFixture(t)
			s.http = s.MountPage(api.AllRealms, s.guard().Serve)
			s.Realms["/alpha"].MFA, s.Realms["/alpha"].LoginPage = tt.policy, tt.loginPage
			s.Users.All["/alpha"] = map[string]identity.Identity{"ann": {Realm: "/alpha", Name: "ann", Attributes: map[string][]string{"isMemberOf": {"staff"}, string(factor.OATH): {"{}"}}}}
			token, _ := s.Login("/alpha", "ann", func(x *session.Session) {
				*x = x.WithProperties(map[string]string{session.PropertyMethods: tt.methods, session.PropertyAccount: "ann-1"})
			})
			if tt.outage {
				s.Users.Fail = identity.ErrUnavailable
			}
			// The session has this level. Asking for it again would end the login at once, and loop.
			out := s.request("/am/forward-auth?acr=0", append(forwardedHeaders("GET", acceptHTML), "Cookie", "iPlanetDirectoryPro="+string(token))...)
			to, err := url.Parse(out.Header().Get("Location"))
			if err != nil {
				t.Fatal(err)
			}
			parameters := to.Query()
			parameters.Del("goto")
			if out.Code != tt.status || parameters.Encode() != tt.parameters || (out.Header().Get("Remote-User") != "") != (tt.status == 200) {
				t.Errorf("%d %v, want %d with %s", out.Code, out.Header(), tt.status, tt.parameters)
			}
		})
	}
}

func TestGroupsAreCheckedBeforeMFA(t *testing.T) {
	s := newFixture(t)
	s.http = s.MountPage(api.AllRealms, s.guard().Serve)
	for query, want := range map[string]bool{"requireMfa=true": true, "requireMfa=true&group=staff": false} {
		out := s.request("/am/forward-auth?realm=/alpha&"+query, forwardedHeaders("GET", acceptHTML)...)
		to, err := url.Parse(out.Header().Get("Location"))
		if err != nil || out.Code != 302 || to.Query().Has("requireMfa") != want {
			t.Errorf("%s: %d %v, %v", query, out.Code, to, err)
		}
	}
}
