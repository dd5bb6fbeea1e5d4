package cts

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"

	"sojourn/internal/realm"
	"sojourn/internal/testenv"
	"sojourn/internal/users/identity"
)

func userWith(name, attribute string, values ...string) identity.Identity {
	return identity.Identity{Realm: "/", Name: name, Attributes: map[string][]string{attribute: values}}
}

func putUsers(tb testing.TB, s *Store, users ...identity.Identity) {
	tb.Helper()
	var writers sync.WaitGroup
	for part := range slices.Chunk(users, len(users)/200+1) {
		writers.Go(func() {
			for _, user := range part {
				if err := s.PutIdentity(tb.Context(), user, false); err != nil {
					tb.Error(err)
					return
				}
			}
		})
	}
	writers.Wait()
}

// readPages returns the names of all users that a paged query yields in pages of the given size.
func readPages(t *testing.T, size int, query func(after string, limit int) ([]identity.Identity, error)) (names []string) {
	t.Helper()
	for after := ""; ; after = names[len(names)-1] {
		page, err := query(after, size)
		if err != nil || len(page) > size {
			t.Fatalf("page after %q: %d users, %v", after, len(page), err)
		}
		for _, user := range page {
			names = append(names, user.Name)
		}
		if len(page) < size {
			return names
		}
	}
}

func expectMembers(t *testing.T, s *Store, group string, want ...string) {
	t.Helper()
	got := readPages(t, 2, func(after string, limit int) ([]identity.Identity, error) {
		return s.GroupMembers(t.Context(), "/", group, after, limit)
	})
	if !slices.Equal(got, want) {
		t.Errorf("members of %s: got %v, want %v", group, got, want)
	}
}

func TestGroupMembersSurviveRestartAndRestore(t *testing.T) {
	dir := t.TempDir()
	s := openStore(t, testConfig(t, dir))
	other := userWith("eve", "isMemberOf", "staff")
	other.Realm = "/alpha"
	putUsers(t, s, userWith("ann", "isMemberOf", "Staff", "staff", "Équipe"), userWith("Bob", "MEMBEROF", "STAFF"), userWith("cy", "memberOf", "staff"), userWith("di", "cn", "staff"), other)
	expectMembers(t, s, "staff", "ann", "Bob", "cy")
	expectMembers(t, s, "éQUIPE", "ann")
	var backup bytes.Buffer
	if err := s.Backup(t.Context(), &backup); err != nil {
		t.Fatal(err)
	}
	putUsers(t, s, userWith("ann", "isMemberOf", "staff"), userWith("di", "isMemberOf", "staff"))
	if err := errors.Join(s.DeleteIdentity(t.Context(), "/", "bob"), s.Close()); err != nil {
		t.Fatal(err)
	}

	s = openStore(t, testConfig(t, dir))
	expectMembers(t, s, "staff", "ann", "cy", "di")
	if err := s.Restore(t.Context(), &backup, nil); err != nil {
		t.Fatal(err)
	}
	expectMembers(t, s, "staff", "ann", "Bob", "cy")
	if got, err := s.GroupSizes(t.Context(), "/"); err != nil || !maps.Equal(got, map[string]int{"STAFF": 3, "Équipe": 1}) {
		t.Errorf("group sizes: %v, %v", got, err)
	}
}

// The index must end up exact when users change while it is being built.
func TestGroupIndexFollowsChangesDuringScan(t *testing.T) {
	testenv.SkipUnlessSlow(t, "starts or fills several stores")
	s := openStore(t, testConfig(t, t.TempDir()))
	random, groups := rand.New(rand.NewPCG(1, 2)), []string{"a", "b", "c"}
	users := make([]identity.Identity, 3*userScanBatch)
	for range 3 {
		for i := range users {
			users[i] = userWith(fmt.Sprintf("u%04d", i), "isMemberOf", groups[random.IntN(3):]...)
		}
		var writer sync.WaitGroup
		writer.Go(func() { putUsers(t, s, users...) })
		s.resetUserIndexes()
		writer.Wait()
		want := map[string]int{}
		for _, user := range users {
			for _, group := range user.Groups() {
				want[group]++
			}
		}
		if got, err := s.GroupSizes(t.Context(), "/"); err != nil || !maps.Equal(got, want) {
			t.Fatalf("group sizes: got %v, %v, want %v", got, err, want)
		}
	}
}

func TestGroupKeyMatchesEqualFold(t *testing.T) {
	names := []string{"k", "K", "\u212a", "s", "ſ", "ß", "ẞ", "ss", "σ", "ς", "Σ", "i", "I", "İ", "ı", "é", "É", " k", "\xff", "\ufffd"}
	for _, a := range names {
		for _, b := range names {
			if got := realm.GroupKey(a) == realm.GroupKey(b); got != strings.EqualFold(a, b) {
				t.Errorf("%q and %q: equality of the group keys is %v, but EqualFold disagrees", a, b, got)
			}
		}
	}
}

func TestIdentitiesByEmail(t *testing.T) {
	s := openStore(t, testConfig(t, t.TempDir()))
	putUsers(t, s, userWith("ann", "mail", "Office@example.com"), userWith("anna", "Mail", "a@example.com", "office@example.com"),
		userWith("bob", "mail", "office@example.com"), userWith("cy", "mail", "office@example.com.au"))
	got := readPages(t, 1, func(after string, limit int) ([]identity.Identity, error) {
		return s.IdentitiesByEmail(t.Context(), "/", "OFFICE@example.com", after, limit)
	})
	if want := []string{"ann", "anna", "bob"}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
