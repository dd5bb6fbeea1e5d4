package identity

import (
	"errors"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"
)

func withEmail(name, address string, verified bool) Identity {
	user := Identity{Realm: "/", Name: name, Attributes: map[string][]string{AttributeEmail: {address}}}
	if !verified {
		user.Attributes[AttributeUnverifiedEmail] = []string{address}
	}
	return user
}

func TestEmailOwner(t *testing.T) {
	const address = "office@example.com"
	verified, unverified := withEmail("verified", address, true), withEmail("unverified", "OFFICE@example.com", false)
	disabled, locked := withEmail("disabled", address, true), withEmail("locked", address, true)
	disabled.Status, locked.Status, locked.Failures.Locks = Inactive, Inactive, 1
	for _, tt := range []struct {
		users []Identity
		want  string
		err   error
	}{
		{nil, "", ErrNotFound},
		{[]Identity{unverified}, "unverified", nil},
		{[]Identity{unverified, verified, disabled}, "verified", nil},
		{[]Identity{unverified, disabled}, "disabled", nil},
		{[]Identity{locked, verified}, "", ErrAmbiguous},
		{append(slices.Repeat([]Identity{unverified}, 50), verified), "verified", nil},
	} {
		owner := EmailOwner{Address: address}
		for _, user := range tt.users {
			if !owner.Consider(user) {
				break
			}
		}
		if got, err := owner.Result(); got.Name != tt.want || !errors.Is(err, tt.err) {
			t.Errorf("%d users: got %q, %v, want %q, %v", len(tt.users), got.Name, err, tt.want, tt.err)
		}
	}
}

// After any sequence of writes that CheckEmailClaim accepts, a verified email address belongs to one account: no
// other account has it as a verified address or as its username.
func TestAcceptedClaimsKeepAddressesUnique(t *testing.T) {
	values := []string{"a@x", "A@x", "b@x", "c@x", "ann", "bob"}
	rapid.Check(t, func(t *rapid.T) {
		var users [3]Identity
		for range 20 {
			n, pick := rapid.IntRange(0, 2).Draw(t, "user"), rapid.SampledFrom(values)
			next := withEmail(pick.Draw(t, "name"), pick.Draw(t, "address"), rapid.Bool().Draw(t, "verified"))
			others := slices.Delete(slices.Clone(users[:]), n, n+1)
			if !slices.ContainsFunc(others, func(other Identity) bool {
				return SameName(other.Name, next.Name) || slices.ContainsFunc(NewEmailClaims(users[n], next), func(address string) bool {
					return CheckEmailClaim(next, other, address) != nil
				})
			}) {
				users[n] = next
			}
			for i, user := range users {
				for j, other := range users {
					for _, address := range user.Values(AttributeEmail) {
						if _, shared := other.HasEmail(address); i != j && MayBeEmail(address) && user.EmailVerified(address) && (shared || SameName(other.Name, address)) {
							t.Fatalf("%+v and %+v share %s", user, other, address)
						}
					}
				}
			}
		}
	})
}

func TestNameAfterEmailChange(t *testing.T) {
	named := withEmail("old@x", "Old@x", true)
	both := Identity{Attributes: map[string][]string{AttributeEmail: {"new@x", "old@x"}}}
	for title, tt := range map[string]struct {
		before, after Identity
		want          string
	}{
		"verified":         {named, withEmail("", "new@x", true), "new@x"},
		"unverified":       {named, withEmail("", "new@x", false), ""},
		"old address kept": {named, both, ""},
		"address removed":  {named, Identity{}, ""},
		"no valid name":    {named, withEmail("", "a/b@x", true), ""},
		"another name":     {withEmail("upn@x", "old@x", true), withEmail("", "new@x", true), ""},
	} {
		if got := NameAfterEmailChange(tt.before, tt.after); got != tt.want {
			t.Errorf("%s: got %q, want %q", title, got, tt.want)
		}
	}
}

func TestRenameKeepsDerivedID(t *testing.T) {
	before := Identity{Realm: "/", Name: "Ann", Attributes: map[string][]string{"uid": {"ann"}}}
	after := Apply(before, CompareAndSet{Name: "anna", At: time.Unix(1, 0)})
	if after.Name != "anna" || after.StableID() != before.StableID() || after.Attributes["uid"][0] != "anna" || before.Attributes["uid"][0] != "ann" {
		t.Errorf("%+v became %+v", before, after)
	}
}
