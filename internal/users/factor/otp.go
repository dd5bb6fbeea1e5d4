package factor

import (
	"crypto/hmac"
	"crypto/sha1" //nolint:gosec // as RFC 4226 has it: nobody can make a second text for a keyed sum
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

// Secret is what an authenticator app and the server share, in hexadecimal digits. It prints
// as [redacted].
type Secret string

func (Secret) String() string { return redact.Mark }

// GoString is String.
func (Secret) GoString() string { return redact.Mark }

// LogValue is String.
func (Secret) LogValue() slog.Value { return slog.StringValue(redact.Mark) }

// Generator is what an authenticator app makes codes of, and where it stands.
type Generator struct {
	Secret Secret `json:"sharedSecret,omitempty"`
	// LastLogin is the time of the last code that was taken, in seconds since 1970, and Drift
	// how many seconds the device's clock is ahead. Counter is that of the next code.
	LastLogin int64 `json:"lastLogin,omitempty"`
	Drift     int64 `json:"clockDriftSeconds,omitempty"`
	Counter   int64 `json:"counter,omitempty"`
	// Checksum says that codes by a counter have one more digit, and Offset which bytes they
	// are made of. Without one, which is -1 or 0, the sum says that itself.
	Checksum bool `json:"checksumDigit,omitempty"`
	Offset   int  `json:"truncationOffset,omitempty"`
}

// Rule says which codes are taken.
type Rule struct {
	// Counted codes go by a counter (HOTP, RFC 4226), of which Ahead may have been skipped.
	Counted bool
	Ahead   int
	// Others go by the time (TOTP, RFC 6238): Hash names their sum, and a code is good for
	// Period seconds. So many Steps before and after are taken as well, but no device whose
	// clock is wrong by more than MaxDrift steps.
	Hash                    Hash
	Period, Steps, MaxDrift int64
}

// Hash is a sum by its name in AM.
type Hash string

// The sums of codes.
const (
	SHA1   Hash = "HMAC_SHA1"
	SHA256 Hash = "HMAC_SHA256"
	SHA512 Hash = "HMAC_SHA512"
)

// Typed is a code without what people, keyboards and clipboards make of it: groups, marks that
// nobody sees, and the digits of other scripts.
func Typed(code string) string {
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

// milliseconds are more than any time in seconds: the first AMs with devices wrote those.
const milliseconds = 1e11

// UseCode uses a code up, which leaves a receipt for an attempt. It is again true for the same
// attempt, and changed says whether the device is to be stored.
func (d *Device) UseCode(code, attempt string, r Rule, now time.Time) (used, changed bool) {
	code = Typed(code)
	receipt := receiptOfLogin + short(attempt, code)
	key, err := d.Secret.key()
	switch {
	case slices.Contains(d.RecoveryCodes, receipt):
		return true, false
	case err != nil, len(key) == 0:
		return false, false
	case r.Counted:
		used = d.countTo(code, key, r)
	default:
		used = d.stepTo(code, key, r, now.Unix())
	}
	if used {
		d.RecoveryCodes = slices.DeleteFunc(slices.Clone(d.RecoveryCodes), func(code string) bool { return strings.HasPrefix(code, receiptOfLogin) })
		d.RecoveryCodes, d.LastAccess = append(d.RecoveryCodes, receipt), now.UnixMilli()
	}
	return used, used
}

// countTo takes a code of a counter that was not there yet.
func (g *Generator) countTo(code string, key []byte, r Rule) bool {
	digits := len(code)
	if g.Checksum {
		digits--
	}
	for counter := g.Counter; counter <= g.Counter+int64(r.Ahead); counter++ {
		want := number(sha1.New, key, counter, digits, g.Offset)
		if g.Checksum && want != "" {
			want += checksum(want)
		}
		if equal(code, want) {
			g.Counter = counter + 1
			return true
		}
	}
	return false
}

// stepTo takes a code of a step of time after the last one.
func (g *Generator) stepTo(code string, key []byte, r Rule, now int64) bool {
	sum := map[Hash]func() hash.Hash{SHA256: sha256.New, SHA512: sha512.New}[r.Hash]
	if sum == nil {
		sum = sha1.New
	}
	last := g.LastLogin
	if last >= milliseconds {
		last /= 1000
	}
	here := now / r.Period
	device := here + g.Drift/r.Period
	for away := int64(0); away <= r.Steps; away++ {
		for _, step := range [...]int64{device + away, device - away} {
			if step <= last/r.Period || max(step-here, here-step) > r.MaxDrift || !equal(code, number(sum, key, step, len(code), 0)) {
				continue
			}
			g.LastLogin, g.Drift = step*r.Period, (step-here)*r.Period
			return true
		}
	}
	return false
}

// Code is what a device by the time shows then, in six digits.
func (g Generator) Code(at time.Time, period time.Duration) string {
	key, err := g.Secret.key()
	if err != nil {
		return ""
	}
	return number(sha1.New, key, at.Unix()/int64(period/time.Second), 6, 0)
}

// key is the secret's bytes.
func (s Secret) key() ([]byte, error) {
	digits := strings.Join(strings.Fields(string(s)), "")
	if len(digits)%2 != 0 {
		digits = "0" + digits
	}
	return hex.DecodeString(digits)
}

// number is the code of a counter (RFC 4226, section 5.3); empty for a length that no app has.
func number(sum func() hash.Hash, key []byte, counter int64, digits, offset int) string {
	if digits != 6 && digits != 8 {
		return ""
	}
	mac := hmac.New(sum, key)
	mac.Write(binary.BigEndian.AppendUint64(nil, uint64(counter))) //nolint:gosec // the same bits
	all := mac.Sum(nil)
	if offset <= 0 || offset > len(all)-5 {
		offset = int(all[len(all)-1] & 0xf)
	}
	code := fmt.Sprintf("%010d", binary.BigEndian.Uint32(all[offset:])&0x7fffffff)
	return code[len(code)-digits:]
}

// checksum is the digit that Luhn's formula puts behind others.
func checksum(digits string) string {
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

func equal(code, want string) bool {
	return want != "" && subtle.ConstantTimeCompare([]byte(code), []byte(want)) == 1
}
