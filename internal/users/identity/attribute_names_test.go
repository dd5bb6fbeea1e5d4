package identity

import "testing"

func TestStoredAttributeName(t *testing.T) {
	for name, want := range map[string]string{
		"email": "mail", "E-Mail": "mail", "MAIL": "mail", "Primary email": "mail", "first_name": "givenName", "lastName": "sn",
		"Full Name": "cn", "phone": "telephoneNumber", "Groups": "isMemberOf", "displayname": "displayName",
	} {
		got, known := StoredAttributeName(name)
		if got != want || !known {
			t.Errorf("%q: got %q, %v, want %q", name, got, known, want)
		}
		if again, _ := StoredAttributeName(got); again != got {
			t.Errorf("the stored name %q maps to %q", got, again)
		}
	}
	for _, name := range []string{"", "employee-Number", "memberOf", "emailVerified"} {
		if got, known := StoredAttributeName(name); got != name || known {
			t.Errorf("%q: got %q, %v, want it unchanged", name, got, known)
		}
	}
}
