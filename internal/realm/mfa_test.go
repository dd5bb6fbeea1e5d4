package realm

import "testing"

func TestMFARequired(t *testing.T) {
	admins := MFA{Groups: []string{"Admins"}}
	for name, tc := range map[string]struct {
		policy       MFA
		role         Role
		groups       []string
		ofSome, want bool
	}{
		"the default":                {MFA{}, Administrator, []string{"admins", ""}, false, false},
		"enrolled factors":           {MFA{Mode: MFAEnrolled}, Administrator, nil, false, false},
		"always":                     {MFA{Mode: MFAAlways}, User, nil, true, true},
		"a lower role":               {MFA{Role: Support}, Reader, nil, true, false},
		"the role":                   {MFA{Role: Support}, Support, nil, true, true},
		"a higher role":              {MFA{Role: Support}, Administrator, nil, true, true},
		"the group, in another case": {admins, User, []string{"staff", "admins"}, true, true},
		"the group, in mode journey": {MFA{Mode: MFAJourney, Groups: admins.Groups}, User, []string{"admins"}, true, true},
		"another group":              {admins, User, []string{"admins2"}, true, false},
		"the first RDN":              {admins, User, []string{"CN= admins ,ou=groups,dc=example"}, true, true},
		"a later RDN":                {admins, User, []string{"cn=staff,ou=admins"}, true, false},
		"an escaped comma":           {MFA{Groups: []string{"Sales, EU"}}, User, []string{`cn=Sales\, EU,dc=a`}, true, true},
		"the whole DN":               {MFA{Groups: []string{"cn=admins,dc=a"}}, User, []string{"CN=Admins,DC=a"}, true, true},
		"another DN":                 {MFA{Groups: []string{"cn=admins,dc=a"}}, User, []string{"cn=admins,dc=b"}, true, false},
	} {
		if ofSome, got := tc.policy.IsRequiredForAnyUser(), tc.policy.IsRequired(tc.role, tc.groups); ofSome != tc.ofSome || got != tc.want {
			t.Errorf("%s: required for any user: %t, for this user: %t", name, ofSome, got)
		}
	}
}
