package users_test

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"testing"

	"sojourn/actors/account"
	"sojourn/http/api/apitest"
	"sojourn/internal/users/identity"
)

// busyStore changes the user's phone number before every write, like a session that edits its profile in a loop.
type busyStore struct {
	account.Store

	users *apitest.Users
	edits int
}

func (s *busyStore) Commit(ctx context.Context, w account.Write) (identity.Identity, error) {
	ann := s.users.All["/alpha"]["ann"]
	ann.Attributes = maps.Clone(ann.Attributes)
	s.edits++
	ann.Attributes["telephoneNumber"] = []string{fmt.Sprint(s.edits)}
	s.users.All["/alpha"]["ann"] = ann
	return s.Store.Commit(ctx, w)
}

func TestProfileEditsDoNotBlockSupportOrAdministrators(t *testing.T) {
	busy := &busyStore{}
	f := apitest.New(t, func(c *apitest.Config) {
		busy.Store = c.Users.Service.Editor.Store
		c.Users.Service.Editor.Store = busy
	})
	busy.users = f.Users
	f.Users.All["/alpha"] = map[string]identity.Identity{
		"ann": {Realm: "/alpha", Name: "ann", Hash: "hash of old", Attributes: map[string][]string{"sn": {"A"}}},
		"sam": {Realm: "/alpha", Name: "sam", Attributes: map[string][]string{identity.AttributeRole: {"support"}}},
	}
	token, _ := f.Login("/alpha", "sam")
	support := map[string]string{"iPlanetDirectoryPro": string(token)}
	operator := apitest.Bearer(apitest.OperatorToken)
	for name, tc := range map[string]struct {
		request apitest.Request
		status  int
	}{
		"a temporary password":     {request: apitest.Request{Method: http.MethodPut, Header: support, Body: `{"userpassword":"a long new password","pwdReset":"TRUE"}`}, status: 200},
		"a password and an unlock": {request: apitest.Request{Method: http.MethodPut, Header: support, Body: `{"userpassword":"a long new password","pwdReset":"TRUE","inetUserStatus":"Active"}`}, status: 200},
		"a replaced attribute":     {request: apitest.Request{Method: http.MethodPatch, Header: operator, Body: `[{"operation":"replace","field":"cn","value":"Ann"}]`}, status: 200},
		"an addition to the list":  {request: apitest.Request{Method: http.MethodPatch, Header: operator, Body: `[{"operation":"add","field":"sn/-","value":"B"}]`}, status: 412},
	} {
		tc.request.Path = "/realms/root/realms/alpha/users/ann"
		if got := f.Do(tc.request); got.Code != tc.status {
			t.Errorf("%s: got %d %s", name, got.Code, got.Body)
		}
	}
}
