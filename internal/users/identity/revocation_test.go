package identity

import (
	"slices"
	"testing"
	"time"
)

func withMarker(values ...string) Identity {
	return Identity{Attributes: map[string][]string{AttributeRevocation: values}}
}

// Every later release must read this form.
func TestRevocationFormat(t *testing.T) {
	const stored = "2000001 1000000 ab000000000000000000000000000000"
	marker := Revocation{}.Next(time.Unix(1, 0), Digest{}, false).Next(time.Unix(2, 1999), Digest{0xab}, true)
	if got := marker.Values(); len(got) != 1 || got[0] != stored || withMarker(stored).Revocation() != marker {
		t.Errorf("%+v is written as %q, and read as %+v", marker, got, withMarker(stored).Revocation())
	}
	marker.Step = Digest{0xcd}
	const withStep = stored + " cd000000000000000000000000000000"
	if got := marker.Values(); got[0] != withStep || withMarker(withStep).Revocation() != marker {
		t.Errorf("%+v is written as %q, and read as %+v", marker, got, withMarker(withStep).Revocation())
	}
	marker.Session = Digest{0xef}
	withSession := Identity{Attributes: map[string][]string{AttributeRevocation: {withStep, "ef000000000000000000000000000000"}}}
	if got := marker.Values(); !slices.Equal(got, withSession.Attributes[AttributeRevocation]) || withSession.Revocation() != marker {
		t.Errorf("%+v is written as %q, and read as %+v", marker, got, withSession.Revocation())
	}
	for _, text := range []string{"", "yes", "1 2", "1 2 zz", "1 x " + Digest{}.String()} {
		if got := withMarker(text).Revocation(); got != (Revocation{}) {
			t.Errorf("%q is read as %+v", text, got)
		}
	}
	if who := withMarker(stored); who.Profile() != nil || !IsSystemAttribute("SOJOURNREVOCATION") {
		t.Errorf("the marker is a part of the profile %v", who.Profile())
	}
}

// Even on a member whose clock is behind, a new marker revokes the logins and tokens that saw the previous marker.
func TestRevocationWorksDespiteClockSkew(t *testing.T) {
	first := Revocation{}.Next(noon(), Digest{}, false)
	for _, offset := range []time.Duration{-time.Hour, 0, time.Nanosecond, time.Hour} {
		next := withMarker(first.Next(noon().Add(offset), Digest{}, false).Values()...).Revocation()
		if !next.RevokesLogin(Digest{1}, first.Logins) || !next.RevokesToken(first.Logins) {
			t.Errorf("offset %s: %+v does not revoke earlier logins and tokens", offset, next)
		}
		if next.RevokesLogin(Digest{1}, next.Logins) || next.RevokesToken(next.Logins) {
			t.Errorf("offset %s: %+v revokes later logins or tokens", offset, next)
		}
	}
}

func TestRevocationExceptions(t *testing.T) {
	var never time.Time
	own, other := Digest{1}, Digest{2}
	if none := (Revocation{}); none.RevokesLogin(own, never) || none.RevokesToken(never) {
		t.Error("an account without a marker revokes something")
	}
	marker := Revocation{}.Next(noon(), own, true)
	if marker.RevokesLogin(own, never) || !marker.RevokesLogin(other, never) || marker.RevokesToken(never) {
		t.Errorf("%+v must spare its own login and tokens, and nothing else", marker)
	}
	if marker = marker.Next(noon(), Digest{}, false); !marker.RevokesLogin(own, never) || !marker.RevokesLogin(Digest{}, never) {
		t.Errorf("%+v must spare no login", marker)
	}
	if marker = marker.Next(noon(), own, true); !marker.RevokesToken(never) {
		t.Errorf("%+v revives revoked tokens", marker)
	}
}

func FuzzRevocation(f *testing.F) {
	for _, seed := range []string{"", "1 2", "1772366400000000 0 ab000000000000000000000000000000", "-5 7 00000000000000000000000000000000 more"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		marker := withMarker(text).Revocation()
		if again := withMarker(marker.Values()...).Revocation(); again != marker {
			t.Errorf("%+v is read back as %+v", marker, again)
		}
		next := withMarker(marker.Next(noon(), Digest{}, false).Values()...).Revocation()
		if !next.RevokesLogin(Digest{1}, marker.Logins) || !next.RevokesToken(marker.Logins) {
			t.Errorf("after %q, the marker %+v revokes nothing", text, next)
		}
	})
}
