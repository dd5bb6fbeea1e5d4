package identity_test

import (
	"testing"

	"sojourn/internal/users/identity"
)

func TestSameAddress(t *testing.T) {
	for _, tt := range []struct {
		a, b string
		same bool
	}{
		{"Weiß", "weiss", true},
		{"Kim@BÜCHER.example", "kim@bücher.example", true},
		{"kim@example.com\u200d", "kim@example.com", true},
		{"kim@Straße.example", "kim@straße.example", true},
		{"kim@straße.example", "kim@strasse.example", false},
		{"kim@straße.example\u200e", "kim@strasse.example", false},
		{"kim@οδός.example", "kim@οδόσ.example", false},
		{"kim@क्\u200dष.example", "kim@क्ष.example", false},
	} {
		if identity.SameAddress(tt.a, tt.b) != tt.same || identity.SameAddress(tt.b, tt.a) != tt.same {
			t.Errorf("%q and %q: want %t", tt.a, tt.b, tt.same)
		}
	}
}
