package forwardauth_test

import (
	"testing"

	"sojourn/cts/session"
	"sojourn/http/api"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

func TestGroupsHeaderIsCurrent(t *testing.T) {
	s := newFixture(t)
	s.http = s.MountPage(api.AllRealms, s.guard().Serve)
	s.Realms["/alpha"].ForwardHeaders = []realm.AttributeMapping{{Attribute: "groups", Property: "Remote-Groups"}}
	token, _ := s.Login("/alpha", "ann", func(*session.Session) {})
	headers := append(forwardedHeaders("GET", acceptHTML), "Cookie", "iPlanetDirectoryPro="+string(token))
	for want, attributes := range map[string]map[string][]string{
		"a%2C b,caf%C3%A9,staff": {"isMemberOf": {"staff", "a, b"}, "memberOf": {"café", "staff"}},
		"":                       {"mail": {"ann@example.com"}},
		"dev,ops,qa":             {"groups": {"dev,ops", "qa"}},
		"staff":                  {"groups": {"admins"}, "isMemberOf": {"staff"}},
	} {
		s.Users.All["/alpha"] = map[string]identity.Identity{"ann": {Realm: "/alpha", Name: "ann", Attributes: attributes}}
		if got := s.request("/am/forward-auth", headers...).Header()["Remote-Groups"]; len(got) != 1 || got[0] != want {
			t.Errorf("Remote-Groups: %q, want %q", got, want)
		}
	}
	s.Users.Fail = identity.ErrUnavailable
	if status := s.request("/am/forward-auth", headers...).Code; status != 503 {
		t.Errorf("status %d during an outage, want 503", status)
	}
}
