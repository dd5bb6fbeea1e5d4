package node

import (
	"fmt"
	"io"
)

// Keys of the login state that record the delivery of the one-time password.
const (
	// KeyOTPDelivery holds a hash of the recipient of the one-time password, and of how it was sent.
	KeyOTPDelivery = "oneTimePasswordDelivery"
	// KeyOTPUser and KeyOTPAddress hold the account and the collected email address that the sender of the
	// one-time password had to choose from, because later nodes may collect others. KeyOTPDelivery tells
	// which of them received it.
	KeyOTPUser    = "oneTimePasswordUser"
	KeyOTPAddress = "oneTimePasswordAddress"
)

// MinOTPDigits is the length of the shortest one-time password.
const MinOTPDigits = 6

// ReplaceOTP sets the one-time password to random digits, and keeps its time. If that fails, there is none.
func (s *State) ReplaceOTP(random io.Reader, length int) error {
	s.Remove(KeyOTP)
	code, err := RandomDigits(random, max(length, MinOTPDigits))
	if err != nil {
		return fmt.Errorf("generate a one-time password: %w", err)
	}
	s.PutTransient(KeyOTP, code)
	return nil
}

// ForgetOTP removes the one-time password and the record of its delivery.
func (s *State) ForgetOTP() {
	for _, key := range [...]string{KeyOTP, KeyOTPTime, KeyOTPDelivery, KeyOTPUser, KeyOTPAddress} {
		s.Remove(key)
	}
}

// RandomDigits returns n uniformly distributed decimal digits. It uses rejection sampling to avoid
// modulo bias.
func RandomDigits(random io.Reader, n int) (string, error) {
	const unbiasedLimit = 256 / 10 * 10
	code := make([]byte, 0, n)
	var buf [64]byte
	for len(code) < n {
		batch := buf[:min(n-len(code), len(buf))]
		if _, err := io.ReadFull(random, batch); err != nil {
			return "", err
		}
		for _, b := range batch {
			if b < unbiasedLimit {
				code = append(code, '0'+b%10)
			}
		}
	}
	return string(code), nil
}
