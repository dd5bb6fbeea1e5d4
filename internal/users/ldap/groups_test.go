package ldap

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/go-ldap/ldap/v3"

	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// A user's attributes include the groups, because they grant roles, and all writable attributes.
func TestGroups(t *testing.T) { testGroups(t, startSlapd(t)) }

func testGroups(t *testing.T, s testServer) {
	root, err := ldap.DialURL(s.config().Servers[0])
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = root.Close() })
	const group = "cn=Help Desk,dc=example,dc=com"
	add := ldap.NewAddRequest(group, nil)
	add.Attribute("objectClass", []string{"groupOfNames"})
	add.Attribute("member", []string{"uid=demo,ou=people,dc=example,dc=com"})
	if err := errors.Join(root.Bind("cn=root,dc=example,dc=com", "rootsecret"), root.Add(add)); err != nil {
		t.Fatal(err)
	}
	c := s.config()
	c.Writable = []string{"employeeNumber"}
	d := open(t, c)
	who, err := d.Update(t.Context(), realm.Root, "demo", identity.SetAttributes{Attributes: map[string][]string{"employeeNumber": {"7"}}})
	if err != nil || !slices.Equal(who.Attributes["employeeNumber"], []string{"7"}) {
		t.Errorf("a writable attribute: %+v, %v", who, err)
	}
	if role := who.Role(realm.RoleGroups{Support: []string{strings.ToLower(group)}}); role != realm.Support {
		t.Errorf("a member of %q has the role %s", who.Attributes["memberOf"], role)
	}
}
