package forwardauth_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"sojourn/http/api"
	"sojourn/internal/policy"
	"sojourn/internal/realm"
)

// recentLogin has one policy, which requires a login within the last minute.
type recentLogin struct{}

func (recentLogin) PolicySet(_ context.Context, r realm.Name, _ string) (*policy.Set, error) {
	const body = `{"active":true,"resources":["*"],"actionValues":{"GET":true},"subject":{"type":"AuthenticatedUsers"},"condition":{"type":"Session","maxSessionTime":1}}`
	p, err := policy.Decode(realm.Document{Realm: r, Body: []byte(body)}, time.LoadLocation)
	return policy.NewSet([]*policy.Policy{p}), err
}

func (recentLogin) ChooseAdvice(_ context.Context, _ realm.Name, advices []policy.Advice) (policy.Advice, error) {
	return advices[0], nil
}

func TestSessionAdviceForcesALogin(t *testing.T) {
	s := newFixture(t)
	guard := s.guard()
	guard.Policies = recentLogin{}
	s.http = s.MountPage(api.AllRealms, guard.Serve)
	token, _ := s.Login("/alpha", "ann")
	s.Now = s.Now.Add(2 * time.Minute)
	out := s.request("/am/forward-auth?realm=/alpha&policySet=p", append(forwardedHeaders("GET", acceptHTML), "Cookie", "iPlanetDirectoryPro="+string(token))...)
	if !strings.Contains(out.Header().Get("Location"), "ForceAuth=true") {
		t.Errorf("got %d %v", out.Code, out.Header())
	}
}
