package factor_test

import (
	"encoding/hex"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"sojourn/internal/users/factor"
)

// secretOf returns the secret of the RFCs' test vectors: ASCII digits, repeated to size bytes.
func secretOf(size int) factor.Secret {
	return factor.Secret(hex.EncodeToString([]byte(strings.Repeat("1234567890", 7)[:size])))
}

// TestHOTPVectors checks the HOTP test vectors of RFC 4226, appendix D.
func TestHOTPVectors(t *testing.T) {
	d := factor.Device{UUID: "1", Generator: factor.Generator{Secret: secretOf(20)}}
	for i, code := range strings.Fields("755224 287082 359152 969429 338314 254676 287922 162583 399871 520489") {
		used, changed := d.UseCode(code, fmt.Sprint(i), factor.OTPPolicy{HOTP: true}, time.Unix(1, 0))
		if !used || !changed || d.Counter != int64(i+1) {
			t.Errorf("code %d: used %v, changed %v, and the counter is %d", i, used, changed, d.Counter)
		}
	}
}

// TestTOTPVectors checks the TOTP test vectors of RFC 6238, appendix B.
func TestTOTPVectors(t *testing.T) {
	for at, codes := range map[int64]string{
		59:          "94287082 46119246 90693936",
		1111111109:  "07081804 68084774 25091201",
		1111111111:  "14050471 67062674 99943326",
		1234567890:  "89005924 91819424 93441116",
		2000000000:  "69279037 90698825 38618901",
		20000000000: "65353130 77737706 47863826",
	} {
		for i, code := range strings.Fields(codes) {
			rule := factor.OTPPolicy{Hash: []factor.Hash{factor.SHA1, factor.SHA256, factor.SHA512}[i], Period: 30}
			d := factor.Device{Generator: factor.Generator{Secret: secretOf([]int{20, 32, 64}[i])}}
			if used, _ := d.UseCode(code, "a", rule, time.Unix(at, 0)); !used {
				t.Errorf("the code %s was rejected at the time %d", code, at)
			}
		}
	}
}

// Each case submits a code to a device in a given state, and checks the device's new state. The codes are those
// for the time 1111111111 and for the counter 3.
func TestCodeAcceptanceAndDeviceState(t *testing.T) {
	const timed, counted, now = "050471", "969429", 1111111111
	timing := factor.OTPPolicy{Period: 30, WindowSteps: 2, MaxDrift: 5}
	for name, c := range map[string]struct {
		code string
		rule factor.OTPPolicy
		at   int64
		is   factor.Generator
		want factor.Generator // zero if the code must be rejected
	}{
		"just now":               {timed, timing, now, factor.Generator{}, factor.Generator{LastLogin: 1111111110}},
		"typed with a space":     {"050 471", timing, now, factor.Generator{}, factor.Generator{LastLogin: 1111111110}},
		"typed in Arabic":        {"\u200f٠٥٠٤٧١", timing, now, factor.Generator{}, factor.Generator{LastLogin: 1111111110}},
		"two steps late":         {timed, timing, now + 60, factor.Generator{}, factor.Generator{LastLogin: 1111111110, Drift: -60}},
		"two steps early":        {timed, timing, now - 60, factor.Generator{}, factor.Generator{LastLogin: 1111111110, Drift: 60}},
		"three steps late":       {timed, timing, now + 90, factor.Generator{}, factor.Generator{}},
		"a clock that is slow":   {timed, timing, now + 120, factor.Generator{Drift: -60}, factor.Generator{LastLogin: 1111111110, Drift: -120}},
		"a clock that is wrong":  {timed, timing, now + 180, factor.Generator{Drift: -150}, factor.Generator{}},
		"used before":            {timed, timing, now + 30, factor.Generator{LastLogin: 1111111110}, factor.Generator{}},
		"older than the last":    {timed, timing, now + 30, factor.Generator{LastLogin: 1111111140}, factor.Generator{}},
		"after one that is used": {timed, timing, now, factor.Generator{LastLogin: 1111111080}, factor.Generator{LastLogin: 1111111110}},
		"last in milliseconds":   {timed, timing, now, factor.Generator{LastLogin: 1111111080123}, factor.Generator{LastLogin: 1111111110}},
		"another length":         {"4050471", timing, now, factor.Generator{}, factor.Generator{}},
		"nothing":                {"", timing, now, factor.Generator{}, factor.Generator{}},
		"counted":                {counted, factor.OTPPolicy{HOTP: true, LookAhead: 3}, now, factor.Generator{}, factor.Generator{Counter: 4}},
		"counted too far":        {counted, factor.OTPPolicy{HOTP: true, LookAhead: 2}, now, factor.Generator{}, factor.Generator{}},
		"counted before":         {counted, factor.OTPPolicy{HOTP: true, LookAhead: 3}, now, factor.Generator{Counter: 4}, factor.Generator{}},
		"with a checksum":        {counted + "0", factor.OTPPolicy{HOTP: true}, now, factor.Generator{Counter: 3, Checksum: true}, factor.Generator{Counter: 4, Checksum: true}},
		"a wrong checksum":       {counted + "4", factor.OTPPolicy{HOTP: true}, now, factor.Generator{Counter: 3, Checksum: true}, factor.Generator{}},
		"a checksum alone":       {"0", factor.OTPPolicy{HOTP: true}, now, factor.Generator{Counter: 3, Checksum: true}, factor.Generator{}},
		"of fixed bytes":         {"339280", factor.OTPPolicy{HOTP: true}, now, factor.Generator{Offset: 1}, factor.Generator{Counter: 1, Offset: 1}},
	} {
		d := factor.Device{Generator: c.is}
		d.Secret = secretOf(20)
		used, changed := d.UseCode(c.code, "a", c.rule, time.Unix(c.at, 0))
		if c.want == (factor.Generator{}) {
			c.want = c.is
			if used || changed || d.RecoveryCodes != nil {
				t.Errorf("%s: the code was accepted or changed the device, want a rejection", name)
			}
		} else if !used || !changed {
			t.Errorf("%s: the code was rejected", name)
		}
		if c.want.Secret = d.Secret; d.Generator != c.want {
			t.Errorf("%s: the device's state is %+v, want %+v", name, d.Generator, c.want)
		}
	}
}

// A used code is accepted again only for the same attempt, that is, when its step is repeated.
func TestACodeIsUsedOnce(t *testing.T) {
	rule, now := factor.OTPPolicy{HOTP: true, LookAhead: 9}, time.Unix(1, 0)
	d := factor.Device{UUID: "1", Generator: factor.Generator{Secret: secretOf(20)}}
	if _, err := d.NewRecoveryCodes(strings.NewReader(strings.Repeat("x", 160))); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		code, attempt string
		used, changed bool
	}{
		{"755224", "a", true, true},
		{"755224", "a", true, false},
		{"755224", "b", false, false},
		{"287082", "a", true, true},
		{"755224", "a", false, false},
	} {
		if used, changed := d.UseCode(c.code, c.attempt, rule, now); used != c.used || changed != c.changed {
			t.Errorf("code %s, attempt %s: got used=%v, changed=%v", c.code, c.attempt, used, changed)
		}
	}
	if len(d.RecoveryCodes) != 11 {
		t.Errorf("got %q, want 10 recovery codes and the record of the last used code", d.RecoveryCodes)
	}
}

// An unencrypted device profile that PingAM wrote accepts its codes, and keeps its fields when it is stored again.
func TestPingAMDeviceProfiles(t *testing.T) {
	const written = `{"uuid":"7f3c","recoveryCodes":["q7Rt-2bXk9w","4d1f0c77aa"],"sharedSecret":"31323334353637383930 31323334353637383930",` +
		`"deviceName":"OATH Device","lastLogin":0,"counter":3,"checksumDigit":false,"truncationOffset":0,"clockDriftSeconds":0}`
	var d factor.Device
	if err := json.Unmarshal([]byte(written), &d); err != nil {
		t.Fatal(err)
	}
	if used, _ := d.UseCode("969429", "a", factor.OTPPolicy{HOTP: true}, time.Unix(1, 0)); !used {
		t.Error("the device's code was rejected")
	}
	for i, c := range []struct {
		code string
		used bool
	}{{"Q7RT-2BXK9W", false}, {"q7Rt-2bXk9w", true}, {"q7Rt-2bXk9w", false}, {" 4d1f0c77aa", true}, {"", false}} {
		if used, _ := d.UseRecoveryCode(c.code, fmt.Sprint(i)); used != c.used {
			t.Errorf("recovery code %q: used %v", c.code, used)
		}
	}
	text, err := json.Marshal(d)
	if err != nil {
		t.Fatal(err)
	}
	var now map[string]any
	if err := json.Unmarshal(text, &now); err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]any{"checksumDigit": false, "truncationOffset": 0.0, "lastLogin": 0.0, "counter": 4.0, "deviceName": "OATH Device"} {
		if now[name] != want {
			t.Errorf("%s is stored as %v, want %v", name, now[name], want)
		}
	}
	if printed := fmt.Sprintf("%v %+v %#v", d, d, d); strings.Contains(printed, "3132") {
		t.Errorf("formatting the device reveals the secret: %s", printed)
	}
}
