package users_test

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"sojourn/actors/account"
	"sojourn/http/api/apitest"
	"sojourn/http/service/users"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// newFixtureWithIDs returns a fixture with two users: ann, who has an ID and a link, and old, an account of release 0.1.0.
func newFixtureWithIDs(t *testing.T, edit ...func(*apitest.Config)) *apitest.Fixture {
	t.Helper()
	r := apitest.New(t, edit...)
	r.Users.All[realm.Root] = map[string]identity.Identity{
		"ann": identity.Identity{Realm: realm.Root, Name: "ann", Hash: "x", Attributes: map[string][]string{"aliasList": {"google-1"}}}.WithID("id-ann", r.Now),
		"old": {Realm: realm.Root, Name: "old"},
	}
	return r
}

func TestIDsAndLinksStayUnique(t *testing.T) {
	derived := identity.Identity{Realm: realm.Root, Name: "old"}.DerivedID()
	for _, tt := range []struct {
		method, path, body string
		status             int
	}{
		{"POST", "?_action=create", `{"username":"eve","entryUUID":"id-eve"}`, 201},
		{"POST", "?_action=create", `{"username":"eve","entryUUID":"ID-ANN"}`, 409},
		{"PUT", "/eve", `{"ENTRYUUID":"id-ann"}`, 409},
		{"PUT", "/eve", `{"entryUUID":"` + derived + `"}`, 409},
		{"PUT", "/eve", `{"entryUUID":"with space"}`, 400},
		{"PUT", "/eve", `{"entryUUID":["a","b"]}`, 400},
		{"PUT", "/eve", `{"aliasList":"google-1"}`, 409},
		{"PUT", "/old", `{"iplanet-am-user-alias-list":"google-1"}`, 409},
		{"PUT", "/old", `{"aliasList":"google-2"}`, 200},
		{"PUT", "/old", `{"entryUUID":"id-new"}`, 400},
		{"PUT", "/old", `{"entryUUID":"` + derived + `","sn":"Old"}`, 200},
		{"PUT", "/ann", `{"entryUUID":"id-new"}`, 400},
		{"PUT", "/ann", `{"entryUUID":[],"_stableId":"id-new","aliasList":["google-1","google-3"]}`, 200},
		{"PATCH", "/ann", `[{"operation":"replace","field":"/entryUUID","value":"id-new"}]`, 400},
		{"PATCH", "/ann", `[{"operation":"remove","field":"/entryUUID"}]`, 200},
	} {
		r := newFixtureWithIDs(t)
		w := r.Do(apitest.Request{Method: tt.method, Path: "/users" + tt.path, Body: tt.body, Header: apitest.Bearer(apitest.OperatorToken)})
		all := r.Users.All[realm.Root]
		if _, created := all["eve"]; w.Code != tt.status || created != (tt.status == 201) || all["ann"].StableID() != "id-ann" || all["old"].StableID() != derived {
			t.Errorf("%s %s %s: %d %s; the users are %v", tt.method, tt.path, tt.body, w.Code, w.Body, all)
		}
	}
}

func importLines(r *apitest.Fixture, lines ...string) string {
	return r.Do(apitest.Request{Path: "/users?_action=import&overwrite=true&allowDifferentId=true", Body: strings.Join(lines, "\n"), Header: apitest.Bearer(apitest.OperatorToken)}).Body.String()
}

func TestImportGivesAValueToOneUser(t *testing.T) {
	for _, attribute := range []string{"entryUUID", "_stableId", "aliasList"} {
		var lines []string
		for n := range 20 {
			lines = append(lines, fmt.Sprintf(`{"username":"user%d",%q:"same"}`, n, attribute))
		}
		if got := importLines(newFixtureWithIDs(t), lines...); !strings.HasPrefix(got, `{"created":1,"replaced":0,"existing":0,"failed":19`) {
			t.Errorf("%s: %.200s", attribute, got)
		}
	}
}

// racingStore stores a rival with the same ID just before each new user, as a concurrent request may.
type racingStore struct{ *users.Writer }

func (s racingStore) Commit(ctx context.Context, w account.Write) (identity.Identity, error) {
	rival := w.After
	rival.Name = "rival"
	if err := s.PutIdentity(ctx, rival, true); err != nil {
		return rival, err
	}
	return s.Writer.Commit(ctx, w)
}

func TestConcurrentImportsDoNotShareAnID(t *testing.T) {
	r := newFixtureWithIDs(t, func(c *apitest.Config) { c.Users.Service.Writer = racingStore{c.Users.Service.Writer.(*users.Writer)} })
	got := importLines(r, `{"username":"eve","entryUUID":"same"}`)
	if _, stored := r.Users.All[realm.Root]["eve"]; stored || !strings.Contains(got, `"failed":1`) {
		t.Errorf("%s; eve is stored: %t", got, stored)
	}
}

func TestImportOverwriteComparesIDs(t *testing.T) {
	for _, tt := range []struct {
		line, id string
		replaced bool
	}{
		{`{"username":"ann","sn":"Lee"}`, "id-ann", false},
		{`{"username":"ann","entryUUID":"ID-ANN"}`, "id-ann", false},
		{`{"username":"ann","_stableId":"id-new"}`, "id-ann", false},
		{`{"username":"ann","entryUUID":"id-new"}`, "id-new", true},
		{`{"username":"ann","entryUUID":"not valid"}`, "id-ann", false},
		{`{"username":"ann","entryUUID":"` + identity.Identity{Realm: realm.Root, Name: "old"}.DerivedID() + `"}`, "id-ann", false},
	} {
		r := newFixtureWithIDs(t)
		_, x := r.Login(realm.Root, "ann")
		report := importLines(r, tt.line)
		ann := r.Users.All[realm.Root]["ann"]
		_, hasSession := r.Store.All[x.ID]
		if ann.StableID() != tt.id || ann.Status == identity.Inactive || hasSession == tt.replaced || (ann.Hash == "" && len(ann.Links()) == 0) != tt.replaced {
			t.Errorf("%s: %s; ann is %+v, and has her session: %t", tt.line, report, ann, hasSession)
		}
	}
}
