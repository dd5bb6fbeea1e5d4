package oauth2

import (
	"strings"
	"testing"
)

func TestASCIIFastPathRejectsTheSameCharacters(t *testing.T) {
	for pair := range 1 << 16 {
		value := "a" + string([]byte{byte(pair >> 8), byte(pair)}) + "z"
		if got, want := hasInvalidParamRune(value), strings.ContainsFunc(value, isInvalidParamRune); got != want {
			t.Fatalf("%q is invalid: %t, want %t", value, got, want)
		}
	}
}
