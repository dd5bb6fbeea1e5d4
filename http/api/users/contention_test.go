package users_test

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"testing"

	"sojourn/actors/account"
	"sojourn/cts/session"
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

// overtakenStore changes ann's phone number before a number of writes, and then calls last before one more.
type overtakenStore struct {
	busyStore

	conflicts int
	last      func()
}

func (s *overtakenStore) Commit(ctx context.Context, w account.Write) (identity.Identity, error) {
	if s.edits < s.conflicts {
		return s.busyStore.Commit(ctx, w)
	}
	if last := s.last; last != nil {
		s.last = nil
		last()
	}
	return s.Store.Commit(ctx, w)
}

func TestStolenAdministratorSessionCannotUndoItsRevocation(t *testing.T) {
	for name, tc := range map[string]struct {
		conflicts        int
		theft, reaction  string
		isReactionStored func(identity.Identity) bool
	}{
		"a disabling": {
			theft: `{"inetUserStatus":"Active"}`, reaction: `{"inetUserStatus":"Inactive"}`,
			isReactionStored: func(ann identity.Identity) bool { return ann.Status == identity.Inactive },
		},
		"the removal from a group": {
			theft: `{"isMemberOf":["ops"]}`, reaction: `{"isMemberOf":[]}`,
			isReactionStored: func(ann identity.Identity) bool { return !ann.InGroup("ops") },
		},
		"a reset, after many conflicts": {
			conflicts: 25, theft: `{"userpassword":"the thief's password"}`, reaction: `{"userpassword":"the reset password"}`,
			isReactionStored: func(ann identity.Identity) bool { return ann.Hash == "hash of the reset password" },
		},
	} {
		store := &overtakenStore{conflicts: tc.conflicts}
		f := apitest.New(t, func(c *apitest.Config) {
			store.Store = c.Users.Service.Editor.Store
			c.Users.Service.Editor.Store = store
		})
		store.users = f.Users
		f.Realms["/alpha"].Roles.Administrators = []string{"ops"}
		f.Users.All["/alpha"] = map[string]identity.Identity{
			"ann": {Realm: "/alpha", Name: "ann", Hash: "hash of old", Status: identity.Active, Attributes: map[string][]string{identity.AttributeMemberOf: {"ops"}}},
		}
		token, _ := f.Login("/alpha", "ann", func(s *session.Session) {
			s.Properties[session.PropertyMethods] = account.Methods{}.With(account.Password, f.Now).String()
		})
		put := func(header map[string]string, body string) int {
			return f.Do(apitest.Request{Method: http.MethodPut, Path: "/realms/root/realms/alpha/users/ann", Header: header, Body: body}).Code
		}
		reaction := 0
		store.last = func() { reaction = put(apitest.Bearer(apitest.OperatorToken), tc.reaction) }
		theft := put(map[string]string{"iPlanetDirectoryPro": string(token)}, tc.theft)
		if reaction != http.StatusOK || theft == http.StatusOK || !tc.isReactionStored(f.Users.All["/alpha"]["ann"]) {
			t.Errorf("%s: the reaction got %d and the thief %d, and the account is %+v", name, reaction, theft, f.Users.All["/alpha"]["ann"])
		}
	}
}

// loopingSessionStore edits ann's profile before every conditional write, as long as she has a session.
type loopingSessionStore struct {
	busyStore

	hasSession func() bool
}

func (s *loopingSessionStore) Commit(ctx context.Context, w account.Write) (identity.Identity, error) {
	if s.hasSession() {
		return s.busyStore.Commit(ctx, w)
	}
	return s.Store.Commit(ctx, w)
}

func TestStolenSessionCannotBlockTheRemovalOfItsDevice(t *testing.T) {
	store := &loopingSessionStore{}
	f := apitest.New(t, func(c *apitest.Config) {
		store.Store = c.Users.Service.Editor.Store
		c.Users.Service.Editor.Store = store
	})
	store.users = f.Users
	store.hasSession = func() bool { return len(f.Store.All) > 0 }
	f.Users.All["/alpha"] = map[string]identity.Identity{
		"ann": {Realm: "/alpha", Name: "ann", Attributes: map[string][]string{"oathDeviceProfiles": {`{"uuid":"1"}`}}},
	}
	f.Login("/alpha", "ann")
	got := f.Do(apitest.Request{Path: "/realms/root/realms/alpha/users/ann/devices/2fa/oath?_action=reset&revokeSessions=true", Header: apitest.Bearer(apitest.OperatorToken), Body: "{}"})
	if got.Code != http.StatusOK || len(f.Users.All["/alpha"]["ann"].Attributes["oathDeviceProfiles"]) > 0 {
		t.Errorf("got %d %s", got.Code, got.Body)
	}
}

func TestRevokingAnInvitationThatWasJustAcceptedFails(t *testing.T) {
	store := &overtakenStore{}
	f := apitest.New(t, func(c *apitest.Config) {
		store.Store = c.Users.Service.Editor.Store
		c.Users.Service.Editor.Store = store
	})
	f.Users.All["/alpha"] = map[string]identity.Identity{"ann": {Realm: "/alpha", Name: "ann", Attributes: map[string][]string{identity.AttributeInvitation: {"{}"}}}}
	store.last = func() { f.Users.All["/alpha"]["ann"] = identity.Identity{Realm: "/alpha", Name: "ann", Hash: "chosen"} }
	got := f.Do(apitest.Request{Method: http.MethodDelete, Path: "/realms/root/realms/alpha/users/ann/invitation", Header: apitest.Bearer(apitest.OperatorToken)})
	if got.Code != http.StatusNotFound {
		t.Errorf("got %d %s", got.Code, got.Body)
	}
}
