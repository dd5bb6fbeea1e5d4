package identity_test

import (
	"testing"
	"time"

	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

func TestSupportPasswordExpires(t *testing.T) {
	now := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	for _, tt := range []struct {
		expires, mustChange string
		lapsed              bool
	}{
		{"2026-03-01T12:00:00.5Z", "TRUE", false},
		{"2026-03-01T12:00:00Z", "TRUE", true},
		{"malformed", "TRUE", true},
		{"2026-03-01T12:00:00Z", "", false}, // release 0.4.0 changed the password, and left the mark
	} {
		user := identity.Identity{Attributes: map[string][]string{identity.AttributeSupportReset: {tt.expires}, identity.AttributeReset: {tt.mustChange}}}
		if got := user.SupportPasswordLapsed(realm.RoleGroups{}, now); got != tt.lapsed {
			t.Errorf("%+v: %t", tt, got)
		}
	}
}
