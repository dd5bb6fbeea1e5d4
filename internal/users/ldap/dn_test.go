package ldap

import (
	"strings"
	"testing"

	"github.com/go-ldap/ldap/v3"
	"pgregory.net/rapid"

	"sojourn/internal/realm"
)

// TestUniversalIDIsDN checks that go-ldap parses the universal IDs of package realm as valid DNs.
func TestUniversalIDIsDN(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		username := strings.ToLower(rapid.StringOfN(rapid.OneOf(rapid.RuneFrom([]rune(` #+,;<=>"\ab`)), rapid.Rune()), 1, 20, -1).Draw(t, "username"))
		id := realm.Name("/alpha").UniversalID(username, "dc=am")
		dn, err := ldap.ParseDN(id)
		if err != nil || len(dn.RDNs) != 5 || len(dn.RDNs[0].Attributes) != 1 || dn.RDNs[0].Attributes[0].Value != username {
			t.Fatalf("%q is written as %q and read as %+v, %v", username, id, dn, err)
		}
	})
}
