package factor_test

import (
	"crypto/rand"
	"slices"
	"strings"
	"testing"
	"time"

	"sojourn/internal/users/factor"
	"sojourn/internal/users/identity"
)

// withCodes returns an account with a device of each kind that has recovery codes, and each device's codes.
func withCodes(t *testing.T) (identity.Identity, map[factor.Kind][]string) {
	t.Helper()
	who := identity.Identity{Attributes: map[string][]string{string(factor.WebAuthn): {"encrypted"}, string(factor.Bound): {`{"uuid":"bound"}`}}}
	codes := map[factor.Kind][]string{}
	for _, kind := range []factor.Kind{factor.OATH, factor.WebAuthn, factor.Push} {
		device := factor.Device{UUID: string(kind)}
		drawn, err := device.NewRecoveryCodes(rand.Reader)
		if err != nil {
			t.Fatal(err)
		}
		change, err := device.StoreChange(who, kind, time.Unix(1, 0))
		if err != nil {
			t.Fatal(err)
		}
		who, codes[kind] = identity.Apply(who, change), drawn
	}
	return who, codes
}

// useCode uses a recovery code and stores the result in who.
func useCode(t *testing.T, who *identity.Identity, code, attempt string) (valid, changed bool) {
	t.Helper()
	valid, attributes, err := factor.UseAccountRecoveryCode(*who, code, attempt)
	if err != nil {
		t.Fatal(err)
	}
	*who = identity.Apply(*who, identity.SetAttributes{Attributes: attributes})
	return valid, len(attributes) > 0
}

func TestRecoveryCodeOfAnyDeviceIsValidOnce(t *testing.T) {
	who, codes := withCodes(t)
	for kind, own := range codes {
		if valid, changed := useCode(t, &who, own[0], "first"); !valid || !changed {
			t.Errorf("%s: valid %t, changed %t", kind, valid, changed)
		}
		if valid, changed := useCode(t, &who, own[0], "first"); !valid || changed {
			t.Errorf("%s, the same attempt again: valid %t, changed %t", kind, valid, changed)
		}
		if valid, changed := useCode(t, &who, own[0], "second"); valid || changed {
			t.Errorf("%s, another attempt: valid %t, changed %t", kind, valid, changed)
		}
	}
}

func TestReplaceRecoveryCodes(t *testing.T) {
	who, old := withCodes(t)
	before := slices.Clone(who.Attributes[string(factor.OATH)])
	codes, attributes, err := factor.ReplaceRecoveryCodes(who, rand.Reader)
	if err != nil || len(codes) != 10 || len(attributes) != 3 || !slices.Equal(who.Attributes[string(factor.OATH)], before) {
		t.Fatalf("got %d codes in %d attributes, %v; want 10 in 3, and the input account unchanged", len(codes), len(attributes), err)
	}
	who = identity.Apply(who, identity.SetAttributes{Attributes: attributes})
	if stored := who.Attributes[string(factor.WebAuthn)]; len(stored) != 2 || stored[0] != "encrypted" || strings.Contains(stored[1], codes[0]) {
		t.Errorf("stored is %q", stored)
	}
	if valid, _ := useCode(t, &who, codes[0], "first"); !valid {
		t.Error("a new code was rejected")
	}
	for kind, own := range old {
		alone := identity.Identity{Attributes: map[string][]string{string(kind): who.Attributes[string(kind)]}}
		for code, want := range map[string]bool{own[1]: false, codes[0]: false, codes[1]: true} {
			if valid, _ := useCode(t, &alone, code, "second"); valid != want {
				t.Errorf("with only %s left, a code is valid: %t, want %t", kind, valid, want)
			}
		}
	}
	if _, _, err := factor.ReplaceRecoveryCodes(who, strings.NewReader("short")); err == nil {
		t.Error("codes were generated without enough random bytes")
	}
}
