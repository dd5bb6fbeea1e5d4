package identity_test

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

func memberOf(groups ...string) identity.Identity {
	return identity.Identity{Name: "ann", Attributes: map[string][]string{identity.AttributeMemberOf: groups}}
}

func signInWith(user identity.Identity, provider string, mapping identity.GroupMapping, roles realm.RoleGroups, named ...string) identity.Identity {
	granted, _ := identity.GrantGroups(named, mapping, roles)
	return identity.Apply(user, identity.SetAttributes{Attributes: user.SyncProviderGroups(provider, granted)})
}

func TestRoleGroupIsRefusedInEverySpelling(t *testing.T) {
	spellings := []string{"admins", "ADMINS", "ａdmins", "adminſ", "/admins", "/it/Admins/", `CORP\admins`, "CN=Admins,OU=Groups,DC=example", "cn = admins, dc=other"}
	for _, configured := range spellings {
		for _, named := range append(spellings, "guests, admins") {
			granted, refused := identity.GrantGroups([]string{named, "staff"}, nil, realm.RoleGroups{Readers: []string{configured}})
			if !slices.Equal(granted, []identity.GrantedGroup{{Name: "staff"}}) || len(refused) != 1 || !errors.Is(refused[0].Reason, identity.ErrRoleGroup) {
				t.Errorf("role group %q, named %q: granted %v, refused %v", configured, named, granted, refused)
			}
		}
	}
}

func TestMappingMatchesExactly(t *testing.T) {
	mapping, roles := identity.GroupMapping{"IT": {"admins"}, "noise": nil}, realm.RoleGroups{Administrators: []string{"admins"}}
	for named, want := range map[string][]identity.GrantedGroup{"IT": {{Name: "admins", Mapped: true}}, "it": {{Name: "it"}}, "noise": nil, "a\nb": nil, "": nil} {
		if granted, _ := identity.GrantGroups([]string{named}, mapping, roles); !slices.Equal(granted, want) {
			t.Errorf("%q grants %v, want %v", named, granted, want)
		}
	}
}

func TestGroupLimitKeepsMappedGroups(t *testing.T) {
	var named []string
	for n := range identity.MaxGrantedGroups + 1 {
		named = append(named, fmt.Sprint("g", n))
	}
	granted, refused := identity.GrantGroups(append(named, "IT"), identity.GroupMapping{"IT": {"admins"}}, realm.RoleGroups{})
	if granted[0].Name != "admins" || len(refused) != 1 || !errors.Is(refused[0].Reason, identity.ErrTooManyGroups) {
		t.Errorf("first granted %v, refused %v", granted[0], refused)
	}
}

func TestProviderGroupGivesNoRoleThatIsAssignedLater(t *testing.T) {
	user := signInWith(memberOf(), "okta", identity.GroupMapping{"IT": {"desk"}}, realm.RoleGroups{}, "Admins", "IT")
	if role := user.Role(realm.RoleGroups{Administrators: []string{"admins"}, Support: []string{"desk"}}); role != realm.Support {
		t.Errorf("role %v, want support through the mapped group only", role)
	}
}

func TestProvidersGrantAndWithdrawOnlyTheirOwnGroups(t *testing.T) {
	names := rapid.SliceOfN(rapid.SampledFrom([]string{"a", "A", "b", "c", "d", "admins", "/Admins"}), 0, 4)
	roles := realm.RoleGroups{Administrators: []string{"admins"}}
	rapid.Check(t, func(t *rapid.T) {
		manual := names.Draw(t, "manual")
		user, latest := memberOf(manual...), map[string][]string{}
		for range rapid.IntRange(1, 6).Draw(t, "logins") {
			provider := rapid.SampledFrom([]string{"okta", "entra"}).Draw(t, "provider")
			latest[provider] = names.Draw(t, "named")
			user = signInWith(user, provider, nil, roles, latest[provider]...)
			want := memberOf(slices.Concat(manual, latest["okta"], latest["entra"])...)
			for _, group := range []string{"a", "b", "c", "d"} {
				if user.InGroup(group) != want.InGroup(group) {
					t.Fatalf("groups %q, want %q", user.Groups(), want.Groups())
				}
			}
			if user.Role(roles) != memberOf(manual...).Role(roles) {
				t.Fatalf("a provider changed the role: %v", user.Attributes)
			}
			granted, _ := identity.GrantGroups(latest[provider], nil, roles)
			if again := user.SyncProviderGroups(provider, granted); again != nil {
				t.Fatalf("repeating the same login writes %v, want no change", again)
			}
		}
	})
}
