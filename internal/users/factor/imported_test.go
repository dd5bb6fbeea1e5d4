package factor_test

import (
	"encoding/json"
	"testing"
	"time"

	"sojourn/internal/users/factor"
)

// An imported authenticator keeps its own parameters, whatever the journey's policy says. The code
// is from RFC 6238, appendix B, for time step 1.
func TestImportedParameters(t *testing.T) {
	policy := factor.OTPPolicy{HOTP: true, Hash: factor.SHA1, Period: 30, WindowSteps: 1, MaxDrift: 1}
	stored, err := json.Marshal(factor.Device{UUID: "1", Generator: factor.Generator{
		Secret: secretOf(32), Parameters: factor.OTPParameters{Hash: factor.SHA256, Period: 600, Digits: 8},
	}})
	if err != nil {
		t.Fatal(err)
	}
	for code, want := range map[string]bool{"46119246": true, "119246": false, "94287082": false} {
		var d factor.Device
		if err := json.Unmarshal(stored, &d); err != nil {
			t.Fatal(err)
		}
		if valid, _ := d.UseCode(code, "a", policy, time.Unix(700, 0)); valid != want {
			t.Errorf("code %s: valid %t", code, valid)
		}
	}
	for _, d := range []factor.Device{factor.Missing(), {UUID: "1", Generator: factor.Generator{Secret: secretOf(20), Parameters: factor.OTPParameters{Digits: 6}}}} {
		if valid, _ := d.UseCode("755224", "a", policy, time.Unix(700, 0)); valid {
			t.Errorf("%+v accepts a code", d)
		}
	}
}
