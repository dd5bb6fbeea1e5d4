package users_test

import (
	"context"
	"strings"
	"testing"

	"sojourn/http/api/apitest"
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
