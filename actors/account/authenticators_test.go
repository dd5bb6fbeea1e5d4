package account

import (
	"testing"
	"time"

	"sojourn/internal/users/factor"
	"sojourn/internal/users/identity"
)

// Release 0.4.0 recorded no authenticator, and recovery codes have none.
func TestMethodWithoutAuthenticatorNeedsAnOlderDevice(t *testing.T) {
	user := identity.Identity{Attributes: map[string][]string{string(factor.OATH): {`{"uuid":"1","createdDate":2000000}`}}}
	for _, c := range []struct {
		stored string
		issued time.Time
		want   string
	}{
		{stored: "totp=2000 recoveryCode=3000", want: "totp=2000 recoveryCode=3000"},
		{stored: "password=1000 totp=1000 recoveryCode=1000", want: "password=1000"},
		{stored: "passkey=3000", want: ""},
		{stored: "totp=1", issued: time.Unix(3000, 0), want: Methods{}.WithAuthenticator(TOTP, factor.TagOf("1"), time.Time{}).String()},
		{stored: "unrecorded=1 totp=1", issued: time.Unix(1000, 0), want: ""},
	} {
		if got := ParseMethods(c.stored).WithoutRemoved(user, c.issued).String(); got != c.want {
			t.Errorf("%q, issued at %d: got %q, want %q", c.stored, c.issued.Unix(), got, c.want)
		}
	}
}

func TestProviderCountsOnlyWhileLinked(t *testing.T) {
	user := identity.Identity{Attributes: map[string][]string{identity.AttributeLinks: {"my-corp-1-2"}}}
	for name, c := range map[string]struct {
		tag  factor.Tag
		want bool
	}{
		"the link":             {tag: ProviderTag("my-corp", "my-corp-1-2"), want: true},
		"a replaced link":      {tag: ProviderTag("my-corp", "my-corp-1")},
		"a shorter name":       {tag: ProviderTag("my", "my-7")},
		"a legacy social node": {tag: LegacyProviderTag(), want: true},
	} {
		used := Methods{}.WithAuthenticator(IdentityProvider, c.tag, time.Unix(2000, 0))
		if got := used.WithoutRemoved(user, time.Time{}).Has(IdentityProvider); got != c.want {
			t.Errorf("a login by %s counts: %t, want %t", name, got, c.want)
		}
	}
}
