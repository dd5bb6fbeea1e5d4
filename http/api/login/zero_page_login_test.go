package login_test

import (
	"context"
	"reflect"
	"strings"
	"testing"

	"sojourn/actors/callback"
	"sojourn/actors/journey"
)

// Callbacks without an authId start a login and answer its first page. If admission control rejects new logins,
// the request fails before the callbacks are used.
func TestLoginInOneStep(t *testing.T) {
	const callbacks = `"callbacks":[{"type":"NameCallback","input":[{"name":"IDToken1","value":"gülçin"}]},` +
		`{"type":"PasswordCallback","input":[{"name":"IDToken2","value":"пароль"}]}]`
	want := []callback.Answer{{Type: callback.Name, Values: []any{"gülçin"}}, {Type: callback.Password, Values: []any{"пароль"}}}
	s := newFixture(t)
	var got journey.StartRequest
	s.journeys.start = func(_ context.Context, r journey.StartRequest) (journey.Reply, error) {
		got = r
		return doneReply(journey.Done{Success: true}), nil
	}
	for _, body := range []string{`{` + callbacks + `}`, `{"authId":"",` + callbacks + `}`, `{"authId":null,` + callbacks + `}`} {
		got = journey.StartRequest{}
		if w := s.do(s.request(start+"?authIndexType=service&authIndexValue=Login", body)); w.Code != 200 || !strings.Contains(w.Body.String(), "tokenId") {
			t.Errorf("%s: %d %s", body, w.Code, w.Body)
		}
		if !reflect.DeepEqual(got.Answers, want) || got.Tree != "Login" {
			t.Errorf("%s: unexpected start request %+v", body, got)
		}
	}
	for _, body := range []string{`{"callbacks":[]}`, `{"a":1}`} {
		if w := s.do(s.request(start, body)); w.Code != 400 {
			t.Errorf("%s: %d %s", body, w.Code, w.Body)
		}
	}
	if w := s.do(s.request(start+"?suspendedId=x", `{`+callbacks+`}`)); w.Code != 400 {
		t.Errorf("with a suspended journey: %d %s", w.Code, w.Body)
	}
	got = journey.StartRequest{}
	s.loginConfig.AdmitLogin = func(context.Context) bool { return false }
	if w := s.do(s.request(start, `{`+callbacks+`}`)); w.Code != 503 || got.Answers != nil {
		t.Errorf("when new logins are rejected: got %d, %+v; want 503 and no start request", w.Code, got)
	}
}
