package users_test

import (
	"context"
	"strings"
	"testing"

	"sojourn/actors/account"
	"sojourn/cts/session"
	"sojourn/http/api/apitest"
	"sojourn/http/api/users"
	"sojourn/internal/realm"
	"sojourn/internal/unavailable"
	"sojourn/internal/users/identity"
)

// unconfirmedWrites stores users but reports an outage, as when the leader dies before it responds.
type unconfirmedWrites struct{ *apitest.Users }

func (s unconfirmedWrites) PutIdentity(ctx context.Context, i identity.Identity, createOnly bool) (bool, error) {
	_, _ = s.Users.PutIdentity(ctx, i, createOnly)
	return false, &unavailable.Error{Reason: "no leader"}
}

func TestInterruptedImportListsNewLines(t *testing.T) {
	r := apitest.New(t, func(c *apitest.Config) {
		store, _ := c.Users.Store.(*apitest.Users)
		c.Users.Store = unconfirmedWrites{store}
	})
	r.Users.All["/"] = map[string]identity.Identity{"old": {Realm: "/", Name: "old"}}
	w := r.Do(apitest.Request{Path: "/users?_action=import", Body: `{"username":"old"}` + "\n" + `{"username":"new"}`, Header: apitest.Bearer(apitest.OperatorToken)})
	if w.Code != 503 || w.Header().Get("Retry-After") == "" || !strings.Contains(w.Body.String(), `"detail":{"newLines":"2"}`) {
		t.Errorf("%d %v %s", w.Code, w.Header(), w.Body)
	}
}

func (s unconfirmedWrites) Update(ctx context.Context, r realm.Name, name string, c identity.Change) (identity.Identity, error) {
	_, _ = s.UpdateIdentity(ctx, r, name, c)
	return identity.Identity{}, &unavailable.Error{Reason: "no leader"}
}

// endedSessions records whether the sessions of a disabled account were ended.
type endedSessions struct {
	users.Sessions
	ended bool
}

func (s *endedSessions) EndForDisabledAccount(context.Context, session.Cause, realm.Name, string) error {
	s.ended = true
	return nil
}

func TestRepeatedImportEndsSessions(t *testing.T) {
	var sessions endedSessions
	r := apitest.New(t, func(c *apitest.Config) {
		store, _ := c.Users.Store.(*apitest.Users)
		editor, _ := c.Users.Editor.(*account.Editor)
		editor.Users = unconfirmedWrites{store}
		sessions.Sessions, c.Users.Sessions = c.Users.Sessions, &sessions
	})
	r.Users.All["/"] = map[string]identity.Identity{"ann": {Realm: "/", Name: "ann"}}
	for _, want := range []int{503, 200} {
		w := r.Do(apitest.Request{Path: "/users?_action=import&overwrite=true", Body: `{"username":"ann","inetUserStatus":"Inactive"}`, Header: apitest.Bearer(apitest.OperatorToken)})
		if w.Code != want {
			t.Fatalf("got %d, want %d: %s", w.Code, want, w.Body)
		}
	}
	if !sessions.ended {
		t.Error("the disabled user's sessions were not ended")
	}
}
