package realm

import (
	"strings"
	"testing"

	"pgregory.net/rapid"
)

func TestUserCodesSurviveTyping(t *testing.T) {
	sets := []string{RecommendedUserCodeCharacters, defaultDeviceFlow().UserCodeCharacters, "0123456789", "бвгджзклмнп"}
	rapid.Check(t, func(t *rapid.T) {
		s := DeviceFlowSettings{UserCodeCharacters: rapid.SampledFrom(sets).Draw(t, "set")}
		code := string(rapid.SliceOfN(rapid.SampledFrom(s.UserCodeAlphabet()), 4, 64).Draw(t, "code"))
		typed := strings.Join(strings.Split(code, ""), rapid.SampledFrom([]string{"", "-", " ", "–"}).Draw(t, "separator"))
		if s.UserCodeCharacters != sets[1] { // only AM's set mixes cases
			typed = rapid.SampledFrom([]string{strings.ToLower(typed), strings.ToUpper(typed)}).Draw(t, "case")
		}
		if got := s.NormalizeUserCode(typed); got != code {
			t.Fatalf("%q is read as %q, want %q", typed, got, code)
		}
	})
}

func TestCheckUserCodeCharacters(t *testing.T) {
	for set, valid := range map[string]bool{"0123456789": true, "0123456788": false, "": false, "0123456789-": false, "0123456789 ": false, "0123456789\x00": false} {
		if err := CheckUserCodeCharacters(set); (err == nil) != valid {
			t.Errorf("%q: got %v, want valid=%t", set, err, valid)
		}
	}
}

func FuzzNormalizeUserCode(f *testing.F) {
	f.Add("wdjb-mjht")
	f.Fuzz(func(t *testing.T, entered string) {
		s := defaultDeviceFlow()
		if code := s.NormalizeUserCode(entered); s.NormalizeUserCode(code) != code || strings.ContainsAny(code, " -") {
			t.Errorf("%q is read as %q, which is not normalized", entered, code)
		}
	})
}
