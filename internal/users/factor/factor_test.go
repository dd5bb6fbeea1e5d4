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

// Storing a device preserves unknown fields and other devices, even devices that cannot be parsed.
func TestPutKeepsOthers(t *testing.T) {
	now := time.Unix(1_800_000_000, 0)
	who := identity.Identity{Name: "demo", Attributes: map[string][]string{
		"mail": {"d@example.com"}, string(factor.WebAuthn): {"sealed", `{"uuid":"1","credentialId":"AQ","later":{"a":[1]}}`, `{"uuid":"2"}`},
	}}
	devices := factor.Devices(who, factor.WebAuthn)
	if len(devices) != 2 {
		t.Fatalf("read %+v", devices)
	}
	devices[0].SignCount = 5
	for _, d := range []factor.Device{devices[0], {UUID: "3", CredentialID: "Ag"}, {UUID: "4", CredentialID: "Ag"}} {
		change, err := d.StoreChange(who, factor.WebAuthn, now)
		if err != nil {
			t.Fatal(err)
		}
		if !change.Matches(who) {
			t.Fatalf("the change %+v does not match the user", change)
		}
		who = identity.Apply(who, change)
	}
	want := []string{"sealed", `{"credentialId":"AQ","later":{"a":[1]},"signCount":5,"uuid":"1"}`, `{"uuid":"2"}`, `{"uuid":"4","credentialId":"Ag"}`}
	if got := who.Attributes[string(factor.WebAuthn)]; !slices.Equal(got, want) {
		t.Errorf("stored\n%s, want\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

func TestRecoveryCodes(t *testing.T) {
	d := factor.Device{UUID: "1"}
	codes, err := d.NewRecoveryCodes(rand.Reader)
	if err != nil || len(codes) != 10 {
		t.Fatalf("%d codes, %v", len(codes), err)
	}
	typed := strings.ToUpper(codes[3][:4] + "-" + codes[3][4:8] + " " + codes[3][8:])
	for _, c := range []struct {
		code, attempt string
		used, changed bool
	}{
		{codes[3][1:], "a", false, false},
		{typed, "a", true, true},
		{codes[3], "a", true, false}, // a repeated step
		{codes[3], "b", false, false},
		{codes[4], "a", true, true},
		{d.RecoveryCodes[5], "a", false, false},
	} {
		if used, changed := d.UseRecoveryCode(c.code, c.attempt); used != c.used || changed != c.changed {
			t.Errorf("code %s, attempt %s: got used=%v, changed=%v", c.code, c.attempt, used, changed)
		}
	}
	if text := strings.Join(d.RecoveryCodes, " "); slices.ContainsFunc(codes, func(code string) bool { return strings.Contains(text, code) }) {
		t.Error("a recovery code is stored in plain text")
	}
}
