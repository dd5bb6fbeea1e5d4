package userstore

import (
	"context"
	"slices"
	"strings"
	"testing"

	"sojourn/internal/filter"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// sliceIndex is an Index over users in name order. It counts the users that it returns.
type sliceIndex struct {
	users []identity.Identity
	read  int
}

func (x *sliceIndex) page(after string, limit int, matches func(identity.Identity) bool) (page []identity.Identity, err error) {
	for _, user := range x.users {
		if identity.Key(user.Name) > identity.Key(after) && len(page) < limit && matches(user) {
			page = append(page, user)
		}
	}
	x.read += len(page)
	return page, nil
}

func (x *sliceIndex) Identity(_ context.Context, _ realm.Name, name string) (identity.Identity, error) {
	if page, _ := x.page("", 1, func(user identity.Identity) bool { return identity.SameName(user.Name, name) }); len(page) > 0 {
		return page[0], nil
	}
	return identity.Identity{}, identity.ErrNotFound
}

func (x *sliceIndex) Identities(_ context.Context, _ realm.Name, after string, limit int) ([]identity.Identity, error) {
	return x.page(after, limit, func(identity.Identity) bool { return true })
}

func (x *sliceIndex) IdentitiesByEmail(_ context.Context, _ realm.Name, address, after string, limit int) ([]identity.Identity, error) {
	return x.page(after, limit, func(user identity.Identity) bool { has, _ := user.HasEmail(address); return has })
}

func (x *sliceIndex) GroupMembers(_ context.Context, _ realm.Name, group, after string, limit int) ([]identity.Identity, error) {
	return x.page(after, limit, func(user identity.Identity) bool { return slices.Contains(user.Groups(), group) })
}

func TestCandidatesUseIndexes(t *testing.T) {
	var users []identity.Identity
	for i, name := range strings.Fields("al an Ann anna bob cy di ed flo gus") {
		users = append(users, identity.Identity{Name: name, Attributes: map[string][]string{
			"mail": {name + "@x"}, "isMemberOf": {[]string{"even", "odd"}[i%2]},
		}})
	}
	for _, tt := range []struct {
		filter, want string
		maxRead      int
	}{
		{`username eq "ANN"`, "Ann", 1},
		{`mail eq "Bob@x"`, "bob", 1},
		{`mail eq "nobody@x" or _id eq ""`, "", 0},
		{`uid sw "AN"`, "an Ann anna", 5},
		{`isMemberOf eq "odd"`, "an anna cy ed gus", 5},
		{`sn pr and isMemberOf eq "odd" and mail eq "cy@x"`, "cy", 1},
		{`mail eq "di@x" or username eq "di" or username eq "al" or mail eq "gus@x"`, "al di gus", 6},
		{`mail eq "di@x" or sn pr`, "al an Ann anna bob cy di ed flo gus", 10},
		{`!(mail eq "di@x")`, "al an Ann anna bob cy di ed flo gus", 10},
	} {
		f, err := filter.Parse(tt.filter)
		if err != nil {
			t.Fatal(err)
		}
		index, names := &sliceIndex{users: users}, []string{}
		for after, more := "", true; more; {
			page, err := Candidates(t.Context(), index, "/", f, after, 2)
			for _, user := range page {
				names, after = append(names, user.Name), user.Name
			}
			more = err == nil && len(page) == 2
		}
		if got := strings.Join(names, " "); got != tt.want || index.read > tt.maxRead {
			t.Errorf("%s: got %q after reading %d users, want %q after at most %d", tt.filter, got, index.read, tt.want, tt.maxRead)
		}
	}
}
