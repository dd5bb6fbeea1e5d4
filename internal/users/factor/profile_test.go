package factor_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"sojourn/internal/users/factor"
	"sojourn/internal/users/identity"
)

// Replacing device profiles preserves values that are not profiles, and unknown fields within a profile.
func TestPutProfiles(t *testing.T) {
	now := time.Unix(1_800_000_000, 0)
	const plain, other = `{"identifier":"a","lastSelectedDate":1799999999123,"later":{"n":[1]}}`, `{"identifier":"b"}`
	who := identity.Identity{Name: "demo", Attributes: map[string][]string{
		"mail": {"d@example.com"}, string(factor.Profiles): {plain, "sealed", `{"alias":"nobody's"}`, other},
	}}
	all := factor.ProfilesOf(who)
	if len(all) != 2 || all[0].ID() != "a" || !all[0].LastUsed().Equal(time.UnixMilli(1_799_999_999_123)) || all[1].ID() != "b" {
		t.Fatalf("read %+v", all)
	}
	all[0][factor.ProfileName] = "Phone"
	change, err := factor.ReplaceProfiles(who, all[:1], now)
	if err != nil {
		t.Fatal(err)
	}
	if matched, ok := change.(identity.CompareAndSet); !ok || !matched.Matches(who) {
		t.Fatalf("the change %+v does not match the user", change)
	}
	who = identity.Apply(who, change)
	want := []string{"sealed", `{"alias":"nobody's"}`, `{"alias":"Phone","identifier":"a","lastSelectedDate":1799999999123,"later":{"n":[1]}}`}
	if got := who.Attributes[string(factor.Profiles)]; !slices.Equal(got, want) {
		t.Errorf("stored\n%s, want\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
	if change.(identity.CompareAndSet).Matches(who) {
		t.Error("the change still matches after the user has changed")
	}
}
