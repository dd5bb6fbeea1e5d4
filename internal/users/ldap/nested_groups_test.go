package ldap

import (
	"errors"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/go-ldap/ldap/v3"
	"pgregory.net/rapid"

	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// addAsRoot creates entries in OpenLDAP. Each entry is a DN followed by attribute:value pairs.
func addAsRoot(t *testing.T, s *slapd, entries ...[]string) {
	t.Helper()
	root, err := ldap.DialURL("ldap://" + s.plain)
	if err != nil {
		t.Fatal(err)
	}
	defer root.Close()
	if err := root.Bind("cn=root,dc=example,dc=com", "rootsecret"); err != nil {
		t.Fatal(err)
	}
	for _, e := range entries {
		add := ldap.NewAddRequest(e[0], nil)
		for _, pair := range e[1:] {
			attribute, value, _ := strings.Cut(pair, ":")
			add.Attribute(attribute, []string{value})
		}
		if err := root.Add(add); err != nil {
			t.Fatal(err)
		}
	}
}

func TestOpenLDAPGroupsNamesAndState(t *testing.T) {
	const (
		base  = "ou=groups,dc=example,dc=com"
		other = "cn=admins,ou=people,dc=example,dc=com"
	)
	s := startSlapd(t)
	addAsRoot(t, s,
		[]string{base, "objectClass:organizationalUnit"},
		[]string{"cn=tier1," + base, "objectClass:groupOfNames", "member:uid=demo,ou=people,dc=example,dc=com"},
		[]string{"cn=admins," + base, "objectClass:groupOfNames", "member:cn=tier1," + base},
		[]string{other, "objectClass:groupOfNames", "member:uid=scarter,ou=people,dc=example,dc=com"},
		[]string{"uid=shared@example.com,ou=people,dc=example,dc=com", "objectClass:inetOrgPerson", "cn:Shared", "sn:Shared"})
	c := s.config()
	if got := mustLookup(t, open(t, c), "demo").Groups(); !slices.Equal(got, []string{"cn=tier1," + base}) {
		t.Errorf("by default: %v", got)
	}
	c.NestedGroups, c.ShortGroupNames, c.GroupBaseDN, c.Writable = NestedAlways, true, base, []string{"userPassword"}
	d := open(t, c)
	demo, scarter := mustLookup(t, d, "demo"), mustLookup(t, d, "scarter")
	if !slices.Equal(demo.Groups(), []string{"admins", "tier1"}) || !slices.Equal(scarter.Groups(), []string{other}) {
		t.Errorf("groups: %v and %v", demo.Groups(), scarter.Groups())
	}
	for _, group := range []string{"admins", "cn=admins," + base} {
		if roles := (realm.RoleGroups{Support: []string{group}}); demo.Role(roles) != realm.Support || scarter.Role(roles) != realm.User {
			t.Errorf("roles through %s: %s and %s", group, demo.Role(roles), scarter.Role(roles))
		}
	}
	if got := listNames(t, d, `memberOf eq "admins"`); !strings.Contains(got, "demo") {
		t.Errorf("candidates for a nested group: %s", got)
	}
	if user := mustLookup(t, d, "shared@example.com"); user.Name != "shared@example.com" {
		t.Errorf("a username that is also an address of other users finds %s", user.Name)
	}
	if reset, old := mustLookup(t, d, "reset").Directory, mustLookup(t, d, "expired").Directory; !reset.PasswordExpired || old.PasswordChanged.Year() != 2020 {
		t.Errorf("password states: %+v and %+v", reset, old)
	}
	for name, readOnly := range map[string]bool{"reset": false, "expired": true} { // OpenLDAP allows no bind with an expired password
		if verdict, user, err := d.Authenticate(t.Context(), realm.Root, name, testPassword, identity.Guess{}); err != nil || verdict != identity.Expired || user.Directory.PasswordReadOnly != readOnly {
			t.Errorf("%s: verdict %d, %+v, %v", name, verdict, user.Directory, err)
		}
	}
}

func TestShortGroupName(t *testing.T) {
	c := Config{GroupBaseDN: "ou=groups,dc=example"}
	for dn, want := range map[string]string{
		"CN=Admins,OU=Groups,DC=example": "Admins", `cn=a\, b,ou=groups,dc=example`: "a, b",
		"cn=admins,ou=lab,ou=groups,dc=example": "", "ou=admins,ou=groups,dc=example": "", "cn=admins+ou=x,ou=groups,dc=example": "", "admins": "",
		`cn=cn\=admins\,dc\=example,ou=groups,dc=example`: "", "cn=adminſ,ou=groups,dc=example": "", "cn=ad\u200bmins,ou=groups,dc=example": "",
	} {
		if got := c.shortGroupName(domain{}, dn, ""); got != want {
			t.Errorf("%s: got %q, want %q", dn, got, want)
		}
	}
}

// In any graph, walkGroups returns each reachable group once, and no other.
func TestWalkGroups(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		group := rapid.StringMatching("[a-h]")
		parents := rapid.MapOf(group, rapid.SliceOfN(group, 0, 3)).Draw(t, "parents")
		direct := rapid.SliceOfNDistinct(group, 0, 3, rapid.ID).Draw(t, "direct")
		want := slices.Clone(direct)
		for range 8 {
			for _, g := range want {
				want = append(want, parents[g]...)
			}
			want = sortedSet(want)
		}
		nested, err := walkGroups(direct, func(g string) ([]string, error) { return parents[g], nil })
		if got := slices.Sorted(slices.Values(append(nested, direct...))); err != nil || !slices.Equal(got, want) {
			t.Fatalf("got %v, %v; want %v", got, err, want)
		}
	})
	next := 0
	_, err := walkGroups([]string{"a"}, func(string) ([]string, error) { next++; return []string{strconv.Itoa(next)}, nil })
	if !errors.Is(err, identity.ErrUnavailable) {
		t.Errorf("an endless chain: %v", err)
	}
}
