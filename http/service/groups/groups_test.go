package groups_test

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"sojourn/actors/account"
	"sojourn/http/service"
	"sojourn/http/service/groups"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

var (
	operator   account.Actor
	always     realm.Precondition
	createOnly = realm.Precondition{IfNoneMatch: true}
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func create(t *testing.T, s *groups.Service, name string) groups.Group {
	t.Helper()
	g, _, err := s.Put(t.Context(), realm.Root, name, groups.Fields{}, always, operator)
	must(t, err)
	return g
}

func setMembers(t *testing.T, s *groups.Service, name string, usernames ...string) error {
	_, _, err := s.Put(t.Context(), realm.Root, name, groups.Fields{Members: usernames}, always, operator)
	return err
}

// remove deletes a group or, if newName is set, renames it.
func remove(t *testing.T, s *groups.Service, name, newName string) (done bool, err error) {
	if newName == "" {
		_, done, err = s.Delete(t.Context(), realm.Root, name, always, operator)
	} else {
		_, done, err = s.Rename(t.Context(), realm.Root, name, newName, always, operator)
	}
	return done, err
}

func expectGroups(t *testing.T, s *groups.Service, want string) {
	t.Helper()
	all, err := s.List(t.Context(), realm.Root, "", 100, func(groups.Group) bool { return true })
	must(t, err)
	got := ""
	for _, g := range all {
		got += fmt.Sprintf("%s:%d ", g.Name, g.Members)
		if g.Removal != nil {
			got += "(unfinished) "
		}
	}
	if got != want {
		t.Errorf("groups %q, want %q", got, want)
	}
}

func expectRefusal(t *testing.T, err error) {
	t.Helper()
	if _, ok := errors.AsType[*service.ConflictError](err); !ok {
		t.Errorf("got %v, want a refusal", err)
	}
}

func TestAttributeValuesAreGroups(t *testing.T) {
	s, _ := newService(map[string][]string{"ann": {"staff"}})
	expectGroups(t, s, "staff:1 ")
	if _, _, err := s.Put(t.Context(), realm.Root, "STAFF", groups.Fields{}, createOnly, operator); !errors.Is(err, realm.ErrConflict) {
		t.Errorf("a new group adopted existing members: %v", err)
	}
	must(t, s.RemoveMember(t.Context(), realm.Root, "staff", "ann", operator))
	expectGroups(t, s, "staff:0 ")
}

func TestRevokedCallerCanOnlyFinishARemoval(t *testing.T) {
	s, store := newService(map[string][]string{"ann": {"staff"}, "bob": nil})
	create(t, s, "staff")
	errRevoked := errors.New("revoked")
	allowedWrites := store.writes + 1
	ctx := service.WithAuthorization(t.Context(), func() error { return map[bool]error{false: errRevoked}[store.writes < allowedWrites] })
	if _, done, err := s.Delete(ctx, realm.Root, "staff", always, operator); !done || err != nil {
		t.Errorf("the deletion has stopped with %v", err)
	}
	create(t, s, "other")
	if err := s.AddMember(ctx, realm.Root, "other", "bob", operator); !errors.Is(err, errRevoked) {
		t.Errorf("adding a member returned %v", err)
	}
	expectGroups(t, s, "other:0 ")
}

func TestRemovalSurvivesAFailureAtEveryWrite(t *testing.T) {
	for newName, want := range map[string]string{"": "other:1 ", "team": "other:1 team:3 ", "STAFF": "other:1 STAFF:3 "} {
		for fault, finished := 0, false; !finished; fault++ {
			s, store := newService(map[string][]string{"ann": {"staff", "other"}, "bob": {"Staff"}, "cy": {"staff"}})
			id := create(t, s, "staff").ID
			store.failFrom, store.applyFailed = store.writes+1+fault/2, fault%2 == 1
			_, err := remove(t, s, "staff", newName)
			store.failFrom, finished = 0, err == nil
			if fault == 0 { // the first write, which marks the group for removal, was not stored
				expectGroups(t, s, "other:1 staff:3 ")
				continue
			}
			if g, err := s.Get(t.Context(), realm.Root, "staff"); err == nil && g.Removal != nil {
				_, _, err := s.Put(t.Context(), realm.Root, "staff", groups.Fields{}, createOnly, operator)
				expectRefusal(t, err)
			}
			must(t, s.FinishRemovals(t.Context(), realm.Root))
			expectGroups(t, s, want)
			if newName == "" {
				continue
			}
			if g := create(t, s, newName); g.ID != id || !slices.Equal(store.users["bob"].Groups(), []string{newName}) {
				t.Errorf("fault %d: ID %s, want %s; bob is in %q", fault, g.ID, id, store.users["bob"].Groups())
			}
		}
	}
}

func TestLargeGroupIsRenamedInSteps(t *testing.T) {
	memberships := map[string][]string{"new": nil}
	for n := range 2100 {
		memberships[fmt.Sprint("user", n)] = []string{"staff"}
	}
	s, _ := newService(memberships)
	if err := setMembers(t, s, "staff", "new"); !errors.As(err, new(*service.InvalidError)) {
		t.Errorf("a list may replace the members of a large group: %v", err)
	}
	if done, err := remove(t, s, "staff", "team"); done || err != nil {
		t.Fatalf("first call: done %t, %v", done, err)
	}
	expectRefusal(t, s.AddMember(t.Context(), realm.Root, "staff", "new", operator))
	for _, name := range []string{"staff", "team"} {
		_, err := remove(t, s, name, "")
		expectRefusal(t, err)
	}
	must(t, s.RemoveMember(t.Context(), realm.Root, "staff", "user0", operator)) // user0 has been moved already
	if done, err := remove(t, s, "staff", "team"); !done || err != nil {
		t.Fatalf("second call: done %t, %v", done, err)
	}
	expectGroups(t, s, "team:2099 ")
}

func TestMemberAddedDuringDeletionIsNotInALaterGroup(t *testing.T) {
	s, store := newService(map[string][]string{"ann": nil})
	create(t, s, "staff")
	store.beforeEdit = func() {
		_, err := remove(t, s, "staff", "")
		must(t, err)
		create(t, s, "staff")
	}
	expectRefusal(t, s.AddMember(t.Context(), realm.Root, "staff", "ann", operator))
	expectGroups(t, s, "staff:0 ")
}

func TestConcurrentListsOfMembersDoNotMix(t *testing.T) {
	s, store := newService(map[string][]string{"ann": nil, "bob": nil})
	create(t, s, "staff")
	store.beforeEdit = func() { must(t, setMembers(t, s, "staff", "bob")) }
	must(t, setMembers(t, s, "staff", "ann", "ann"))
	if store.users["bob"].InGroup("staff") || !store.users["ann"].InGroup("staff") {
		t.Errorf("the users are %v, want only ann in the group", store.users)
	}
}

func TestSlowDeletionSparesALaterGroup(t *testing.T) {
	s, store := newService(map[string][]string{"ann": {"staff"}, "bob": nil})
	store.beforeEdit = func() {
		err := s.FinishRemovals(t.Context(), realm.Root)
		if err == nil {
			_, _, err = s.Put(t.Context(), realm.Root, "staff", groups.Fields{}, createOnly, operator)
		}
		if err := errors.Join(err, s.AddMember(t.Context(), realm.Root, "staff", "bob", operator)); err != nil {
			t.Error(err)
		}
	}
	_, err := remove(t, s, "staff", "")
	must(t, err)
	expectGroups(t, s, "staff:1 ")
}

// Release 0.4.0 marks a group as being renamed before it takes the new name.
func TestRenameIsCanceledIfTheNameIsTakenMeanwhile(t *testing.T) {
	s, store := newService(map[string][]string{"ann": {"staff"}})
	marked := realm.Document{Kind: realm.KindGroup, ID: realm.GroupKey("staff"), Rev: "1", Body: []byte(`{"name":"staff","id":"1","removal":{"newName":"team"}}`)}
	store.documents[keyOf(marked)] = marked
	create(t, s, "team")
	expectRefusal(t, s.FinishRemovals(t.Context(), realm.Root))
	expectGroups(t, s, "staff:1 team:0 ")
}

func TestProviderMembershipGivesARoleOnlyAfterAddMember(t *testing.T) {
	s, store := newService(map[string][]string{"ann": nil})
	sync := func(granted ...identity.GrantedGroup) {
		ann := store.users["ann"]
		store.users["ann"] = identity.Apply(ann, identity.SetAttributes{Attributes: ann.SyncProviderGroups("okta", granted)})
	}
	sync(identity.GrantedGroup{Name: "staff"})
	_, err := remove(t, s, "staff", "team")
	must(t, err)
	must(t, setMembers(t, s, "team", "ann"))
	must(t, s.SetUserGroups(t.Context(), realm.Root, "ann", []string{"team"}, operator))
	roles := realm.RoleGroups{Support: []string{"team"}}
	if role := store.users["ann"].Role(roles); role != realm.User {
		t.Errorf("role %v after a rename and unchanged lists", role)
	}
	must(t, s.AddMember(t.Context(), realm.Root, "team", "ann", operator))
	sync()
	if role := store.users["ann"].Role(roles); role != realm.Support {
		t.Errorf("role %v after AddMember and a login without groups", role)
	}
}

func TestListPagesStoredAndUnstoredGroups(t *testing.T) {
	s, _ := newService(map[string][]string{"ann": {"", "a", "b", "d", "e", "h"}})
	for _, name := range []string{"b", "c", "e", "f", "g"} {
		_, _, err := s.Put(t.Context(), realm.Root, name, groups.Fields{Description: new("stored")}, realm.Precondition{}, operator)
		must(t, err)
	}
	for limit := 1; limit < 9; limit++ {
		got := ""
		for after, more := "", true; more; {
			page, err := s.List(t.Context(), realm.Root, after, limit, func(g groups.Group) bool { return g.Name != "f" })
			must(t, err)
			for _, g := range page {
				got, after = got+fmt.Sprintf("%s:%d%s ", g.Name, g.Members, g.Description), realm.GroupKey(g.Name)
			}
			more = len(page) == limit
		}
		if want := "a:1 b:1stored c:0stored d:1 e:1stored g:0stored h:1 "; got != want {
			t.Errorf("pages of %d: got %q, want %q", limit, got, want)
		}
	}
}
