package factor

import (
	"crypto/hmac"
	"crypto/sha1" //nolint:gosec // RFC 4226 requires HMAC-SHA-1, which SHA-1 collisions do not affect
	"crypto/sha256"
	"crypto/sha512"
	"crypto/subtle"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"hash"
	"log/slog"
	"slices"
	"strings"
	"time"
	"unicode"

	"sojourn/internal/redact"
)

// Secret is the key that an authenticator app shares with the server, in hexadecimal. It prints as
// [redacted].
type Secret string

func (Secret) String() string { return redact.Mark }

// GoString redacts the secret in %#v output.
func (Secret) GoString() string { return redact.Mark }

// LogValue redacts the secret in logs.
func (Secret) LogValue() slog.Value { return slog.StringValue(redact.Mark) }

// Generator holds the shared secret and the counter or clock state of a TOTP or HOTP authenticator.
type Generator struct {
	Secret Secret `json:"sharedSecret,omitempty"`
	// LastLogin is the Unix time of the last accepted TOTP code. Drift is how many seconds the
	// device's clock is ahead. Counter is the HOTP counter of the next expected code.
	LastLogin int64 `json:"lastLogin,omitempty"`
	Drift     int64 `json:"clockDriftSeconds,omitempty"`
	Counter   int64 `json:"counter,omitempty"`
	// Checksum is true if HOTP codes end with a Luhn check digit. Offset is a fixed truncation
	// offset into the HMAC; -1 and 0 select dynamic truncation (RFC 4226).
	Checksum bool `json:"checksumDigit,omitempty"`
	Offset   int  `json:"truncationOffset,omitempty"`
	// Parameters is set for an authenticator that was enrolled in another system, and so does not
	// follow the journey's OTPPolicy.
	Parameters OTPParameters `json:"sojournParameters,omitzero"`
}

// OTPParameters specifies how an imported authenticator computes its codes. Period is the TOTP time
// step in seconds.
type OTPParameters struct {
	HOTP   bool  `json:"hotp,omitempty"`
	Hash   Hash  `json:"hash"`
	Period int64 `json:"period"`
	Digits int   `json:"digits"`
}

// IsValid reports whether Sojourn can verify codes with these parameters.
func (p OTPParameters) IsValid() bool {
	const maxPeriod = 3600
	return slices.Contains([]Hash{SHA1, SHA256, SHA512}, p.Hash) && p.Period > 0 && p.Period <= maxPeriod && (p.Digits == 6 || p.Digits == 8)
}

// OTPPolicy specifies which one-time codes are accepted.
type OTPPolicy struct {
	// HOTP selects counter-based codes (RFC 4226) instead of TOTP. LookAhead is how many HOTP codes
	// the device may have skipped.
	HOTP      bool
	LookAhead int
	// This field and the following ones configure TOTP (RFC 6238). Hash is the HMAC algorithm, and
	// Period is the time step in seconds. WindowSteps is how many time steps early or late a code
	// may be. MaxDrift limits, in time steps, how far the device's clock may be off in total.
	Hash                          Hash
	Period, WindowSteps, MaxDrift int64
}

// Hash is AM's name for the HMAC algorithm of TOTP codes.
type Hash string

// The supported HMAC algorithms for TOTP.
const (
	SHA1   Hash = "HMAC_SHA1"
	SHA256 Hash = "HMAC_SHA256"
	SHA512 Hash = "HMAC_SHA512"
)

// constructor returns the hash function, which is SHA-1 for an unknown name.
func (h Hash) constructor() func() hash.Hash {
	switch h {
	case SHA256:
		return sha256.New
	case SHA512:
		return sha512.New
	default:
		return sha1.New
	}
}

// NormalizeCode cleans up a code that the user typed or pasted. It removes hyphens, spaces and
// invisible characters, and converts Arabic and Persian digits to ASCII.
func NormalizeCode(code string) string {
	return strings.Map(func(r rune) rune {
		switch {
		case r == '-', unicode.IsSpace(r), unicode.Is(unicode.Cf, r):
			return -1
		case r >= '٠' && r <= '٩':
			return '0' + r - '٠'
		case r >= '۰' && r <= '۹':
			return '0' + r - '۰'
		}
		return r
	}, code)
}

// minMillisTimestamp is the value from which LastLogin is read as milliseconds instead of seconds.
// Early AM versions stored milliseconds.
const minMillisTimestamp = 1e11

// UseCode verifies a TOTP or HOTP code and consumes it, so that it cannot be replayed. The device
// records a hash of the code and attemptID, so a retry with the same attemptID is still valid. If
// changed is true, the caller must store the device.
func (d *Device) UseCode(code, attemptID string, policy OTPPolicy, now time.Time) (valid, changed bool) {
	code = NormalizeCode(code)
	receipt := otpReceiptPrefix + hashStrings(attemptID, code)
	key, err := d.Secret.decode()
	if own := d.Parameters; own != (OTPParameters{}) {
		if !own.IsValid() || len(code) != own.Digits {
			return false, false
		}
		policy.HOTP, policy.Hash, policy.Period = own.HOTP, own.Hash, own.Period
	}
	switch {
	case slices.Contains(d.RecoveryCodes, receipt):
		return true, false
	case err != nil, len(key) == 0:
		return false, false
	case policy.HOTP:
		valid = d.verifyHOTP(code, key, policy)
	default:
		valid = d.verifyTOTP(code, key, policy, now.Unix())
	}
	if valid {
		d.RecoveryCodes = slices.DeleteFunc(slices.Clone(d.RecoveryCodes), func(code string) bool { return strings.HasPrefix(code, otpReceiptPrefix) })
		d.RecoveryCodes, d.LastAccess = append(d.RecoveryCodes, receipt), now.UnixMilli()
	}
	return valid, valid
}

// verifyHOTP reports whether code matches a counter in the look-ahead window (RFC 4226). On success
// it advances the counter past that code.
func (g *Generator) verifyHOTP(code string, key []byte, policy OTPPolicy) bool {
	digits := len(code)
	if g.Checksum {
		digits--
	}
	for counter := g.Counter; counter <= g.Counter+int64(policy.LookAhead); counter++ {
		want := hotp(g.Parameters.Hash.constructor(), key, counter, digits, g.Offset)
		if g.Checksum && want != "" {
			want += luhnDigit(want)
		}
		if codesEqual(code, want) {
			g.Counter = counter + 1
			return true
		}
	}
	return false
}

// verifyTOTP reports whether code matches a time step that is within the window and later than the
// last accepted step (RFC 6238). On success it records the step and the device's clock drift. now
// is a Unix time.
func (g *Generator) verifyTOTP(code string, key []byte, policy OTPPolicy, now int64) bool {
	newHash := policy.Hash.constructor()
	last := g.LastLogin
	if last >= minMillisTimestamp {
		last /= 1000
	}
	serverStep := now / policy.Period
	deviceStep := serverStep + g.Drift/policy.Period
	for distance := int64(0); distance <= policy.WindowSteps; distance++ {
		for _, step := range [...]int64{deviceStep + distance, deviceStep - distance} {
			if step <= last/policy.Period || max(step-serverStep, serverStep-step) > policy.MaxDrift || !codesEqual(code, hotp(newHash, key, step, len(code), 0)) {
				continue
			}
			g.LastLogin, g.Drift = step*policy.Period, (step-serverStep)*policy.Period
			return true
		}
	}
	return false
}

// TOTPCode returns the six-digit SHA-1 TOTP code for the given time, or "" if the secret is
// malformed.
func (g Generator) TOTPCode(at time.Time, period time.Duration) string {
	key, err := g.Secret.decode()
	if err != nil {
		return ""
	}
	return hotp(sha1.New, key, at.Unix()/int64(period/time.Second), 6, 0)
}

// decode returns the bytes of the hexadecimal secret. It tolerates whitespace and a missing leading
// zero.
func (s Secret) decode() ([]byte, error) {
	digits := strings.Join(strings.Fields(string(s)), "")
	if len(digits)%2 != 0 {
		digits = "0" + digits
	}
	return hex.DecodeString(digits)
}

// hotp computes the one-time code for a counter (RFC 4226, section 5.3). It returns "" unless
// digits is 6 or 8.
func hotp(newHash func() hash.Hash, key []byte, counter int64, digits, offset int) string {
	if digits != 6 && digits != 8 {
		return ""
	}
	mac := hmac.New(newHash, key)
	mac.Write(binary.BigEndian.AppendUint64(nil, uint64(counter))) //nolint:gosec // the conversion preserves the counter's bits
	digest := mac.Sum(nil)
	if offset <= 0 || offset > len(digest)-5 {
		offset = int(digest[len(digest)-1] & 0xf)
	}
	code := fmt.Sprintf("%010d", binary.BigEndian.Uint32(digest[offset:])&0x7fffffff)
	return code[len(code)-digits:]
}

// luhnDigit returns the Luhn check digit for a string of decimal digits.
func luhnDigit(digits string) string {
	total := 0
	for i := range digits {
		digit := int(digits[len(digits)-1-i] - '0')
		if i%2 == 0 {
			digit = 2*digit/10 + 2*digit%10
		}
		total += digit
	}
	return string(rune('0' + (10-total%10)%10))
}

func codesEqual(code, want string) bool {
	return want != "" && subtle.ConstantTimeCompare([]byte(code), []byte(want)) == 1
}
