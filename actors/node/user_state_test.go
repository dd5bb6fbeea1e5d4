package node

import (
	"crypto/rand"
	"testing"
)

// An HTTP Client node or a script sends a code without a record of its delivery.
func TestForgetUserReplacesTheCode(t *testing.T) {
	const code = "12345678901234567890"
	var s State
	s.PutTransient(KeyOTP, code)
	if err := s.ForgetUser(s, rand.Reader); err != nil {
		t.Fatal(err)
	}
	if got := s.GetString(KeyOTP); got == code || len(got) != len(code) {
		t.Errorf("the code is %q, want another of the same length", got)
	}
}
