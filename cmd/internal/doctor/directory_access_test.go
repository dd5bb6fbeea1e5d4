package doctor

import (
	"testing"

	"sojourn/internal/users/ldap"
)

func TestCheckDirectoryAccess(t *testing.T) {
	if found := CheckDirectoryAccess("/alpha", "ldap://x", ldap.Access{Users: 3, SchemaKnown: true}); len(found) != 0 {
		t.Errorf("findings with full access: %v", found)
	}
	expect(t, CheckDirectoryAccess("/alpha", "ldap://x", ldap.Access{SchemaKnown: true})[0], Warning, "cannot list any user")
	found := CheckDirectoryAccess("/alpha", "ldap://x", ldap.Access{
		Users: 3, WithoutID: 2, Unreadable: []string{"kbaInfo", "boundDevices"}, ReadOnly: []string{"oathDeviceProfiles"},
	})
	if len(found) != 4 {
		t.Fatalf("findings: %v", found)
	}
	expect(t, found[0], Failure, "cannot read kbaInfo, boundDevices")
	expect(t, found[1], Warning, "oathDeviceProfiles can be read but not written")
	expect(t, found[2], Warning, "cannot read the schema")
	expect(t, found[3], Warning, "2 of 3 users")
}
