package users_test

import (
	"context"
	"strings"
	"testing"

	"sojourn/actors/account"
	"sojourn/http/api/apitest"
	"sojourn/internal/unavailable"
	"sojourn/internal/users/identity"
)

// unconfirmedWrites stores users but reports an outage, as when the leader dies before it responds.
type unconfirmedWrites struct{ account.Store }

func (s unconfirmedWrites) Commit(ctx context.Context, w account.Write) (identity.Identity, error) {
	_, _ = s.Store.Commit(ctx, w)
	return identity.Identity{}, &unavailable.Error{Reason: "no leader"}
}

func TestInterruptedImportListsNewLines(t *testing.T) {
	r := apitest.New(t, func(c *apitest.Config) {
		c.Users.Service.Writer = unconfirmedWrites{c.Users.Service.Writer}
	})
	r.Users.All["/"] = map[string]identity.Identity{"old": {Realm: "/", Name: "old"}}
	w := r.Do(apitest.Request{Path: "/users?_action=import", Body: `{"username":"old"}` + "\n" + `{"username":"new"}`, Header: apitest.Bearer(apitest.OperatorToken)})
	if w.Code != 503 || w.Header().Get("Retry-After") == "" || !strings.Contains(w.Body.String(), `"detail":{"newLines":"2"}`) {
		t.Errorf("%d %v %s", w.Code, w.Header(), w.Body)
	}
}

func TestRepeatedImportEndsSessions(t *testing.T) {
	r := apitest.New(t, func(c *apitest.Config) {
		c.Users.Service.Editor.Store = unconfirmedWrites{c.Users.Service.Writer}
	})
	r.Users.All["/"] = map[string]identity.Identity{"ann": {Realm: "/", Name: "ann"}}
	r.Login("/", "ann")
	for _, want := range []int{503, 200} {
		w := r.Do(apitest.Request{Path: "/users?_action=import&overwrite=true", Body: `{"username":"ann","inetUserStatus":"Inactive"}`, Header: apitest.Bearer(apitest.OperatorToken)})
		if w.Code != want {
			t.Fatalf("got %d, want %d: %s", w.Code, want, w.Body)
		}
	}
	if len(r.Store.All) > 0 {
		t.Error("the disabled user's sessions were not ended")
	}
}
