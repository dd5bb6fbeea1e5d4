package account

import (
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"sojourn/internal/users/factor"
)

// Method is a way in which a user can authenticate.
type Method int

// The authentication methods.
const (
	Password Method = iota
	EmailLink
	EmailCode
	SMSCode
	IdentityProvider
	SecurityQuestions
	// DeviceKey is authentication with the key of an IoT device, or of a mobile app that is bound
	// to the account.
	DeviceKey
	RememberMe
	// Unrecorded is a placeholder for a login by a remember-me cookie that does not say how the
	// user originally authenticated. Cookies lack that information if they were issued while any
	// member ran release 0.3.0 or earlier.
	Unrecorded
	TOTP
	Push
	// SecurityKey is WebAuthn without user verification. Passkey is WebAuthn with user
	// verification, which counts as two factors.
	SecurityKey
	Passkey
	RecoveryCode
	// External is authentication by a script or a service, as the journey declares.
	External
	// Registration means that the login has created the account.
	Registration

	methodCount
)

// methodTable holds each method's stored name, and its value in the amr claim. The values are those of
// RFC 8176, except for "email" and "fed", which other providers use and the RFC lacks.
var methodTable = [methodCount]struct{ name, amr string }{ //nolint:gochecknoglobals // read-only lookup table
	Password:          {"password", "pwd"},
	EmailLink:         {"emailLink", "email"},
	EmailCode:         {"emailCode", "email"},
	SMSCode:           {"smsCode", "sms"},
	IdentityProvider:  {"provider", "fed"},
	SecurityQuestions: {"questions", "kba"},
	DeviceKey:         {"deviceKey", "swk"},
	RememberMe:        {"rememberMe", ""},
	Unrecorded:        {"unrecorded", ""},
	TOTP:              {"totp", "otp"},
	Push:              {"push", "swk"},
	SecurityKey:       {"securityKey", "hwk"},
	Passkey:           {"passkey", "hwk"},
	RecoveryCode:      {"recoveryCode", "otp"},
	External:          {"external", ""},
	Registration:      {"registration", ""},
}

// String returns the method's stored name.
func (m Method) String() string { return methodTable[m].name }

// ParseMethod returns the authentication method that has the given stored name, such as "totp".
func ParseMethod(name string) (Method, bool) {
	for m := range methodCount {
		if methodTable[m].name == name {
			return m, true
		}
	}
	return 0, false
}

// Methods records which authentication methods were used, and when and with which authenticator each
// was last used. It is a comparable value. The zero value records none, and proves nothing.
type Methods struct {
	lastUsed       [methodCount]int64 // Unix time in seconds for each method; zero if the method was not used
	authenticators [methodCount]factor.Tag
}

// neverRecent is the Unix time recorded for a method that was used but must never count as recent.
const neverRecent = 1

// With returns a copy of ms that also records the use of method m at the given time.
func (ms Methods) With(m Method, at time.Time) Methods { return ms.WithAuthenticator(m, 0, at) }

// WithAuthenticator is like With, for a method that counts only while the account has the authenticator.
func (ms Methods) WithAuthenticator(m Method, authenticator factor.Tag, at time.Time) Methods {
	if seconds := max(at.Unix(), neverRecent); seconds >= ms.lastUsed[m] {
		ms.lastUsed[m] = seconds
		ms.authenticators[m] = authenticator
	}
	return ms
}

// Merge returns the union of two sets of methods, with the later use of each method. Within the same
// second, the use in other counts as the later one.
func (ms Methods) Merge(other Methods) Methods {
	for m, at := range other.lastUsed {
		if at >= ms.lastUsed[m] {
			ms.lastUsed[m] = at
			ms.authenticators[m] = other.authenticators[m]
		}
	}
	return ms
}

// Latest returns when a method was last used, or the zero time if none has a time of use.
func (ms Methods) Latest() time.Time {
	if at := slices.Max(ms.lastUsed[:]); at > neverRecent {
		return time.Unix(at, 0)
	}
	return time.Time{}
}

// WithoutTimes returns the same methods without their times of use, so that none counts as recent.
func (ms Methods) WithoutTimes() Methods {
	for m, at := range ms.lastUsed {
		ms.lastUsed[m] = min(at, neverRecent)
	}
	return ms
}

// IsZero reports whether no method was used.
func (ms Methods) IsZero() bool { return ms == Methods{} }

// Has reports whether any of the given methods was used.
func (ms Methods) Has(wanted ...Method) bool { return ms.usedAfter(time.Time{}, wanted...) }

// HasOtherThan reports whether a method was used that is not among the given ones.
func (ms Methods) HasOtherThan(excluded ...Method) bool {
	for m := range methodCount {
		if ms.Has(m) && !slices.Contains(excluded, m) {
			return true
		}
	}
	return false
}

func (ms Methods) usedAfter(t time.Time, wanted ...Method) bool {
	return slices.ContainsFunc(wanted, func(m Method) bool { return ms.lastUsed[m] != 0 && time.Unix(ms.lastUsed[m], 0).After(t) })
}

// AMR returns the values of the amr claim (RFC 8176), sorted. It includes "mfa" only for methods that
// satisfy an MFA policy.
func (ms Methods) AMR() []string {
	var values []string
	for m, at := range ms.lastUsed {
		if amr := methodTable[m].amr; at != 0 && amr != "" {
			values = append(values, amr)
		}
	}
	if ms.Has(Passkey) || ms.HasFirstFactor() && ms.Has(TOTP, Push, SecurityKey, RecoveryCode) {
		values = append(values, "mfa")
	}
	slices.Sort(values)
	return slices.Compact(values)
}

// HasFirstFactor reports whether the user proved something other than possession of a device.
func (ms Methods) HasFirstFactor() bool {
	return ms.Has(Password, EmailLink, EmailCode, SMSCode, IdentityProvider, SecurityQuestions, RememberMe, Passkey, External)
}

// authenticatorSuffix follows a method's name in the entry that names its authenticator.
const authenticatorSuffix = ".by"

// String returns the form that sessions, cookies and waiting journeys store, such as
// "password=1766722628 totp=1766722640 totp.by=2746193058".
func (ms Methods) String() string {
	b := make([]byte, 0, 64)
	for m, at := range ms.lastUsed {
		if at == 0 {
			continue
		}
		if len(b) > 0 {
			b = append(b, ' ')
		}
		b = strconv.AppendInt(append(append(b, methodTable[m].name...), '='), at, 10)
		if tag := ms.authenticators[m]; tag != 0 {
			b = strconv.AppendUint(append(b, " "+methodTable[m].name+authenticatorSuffix+"="...), uint64(tag), 10)
		}
	}
	return string(b)
}

// ParseMethods parses the output of Methods.String. It skips unknown entries, which a later release
// may have written. That is safe because fewer methods never grant more access.
func ParseMethods(s string) Methods {
	var ms Methods
	for entry := range strings.FieldsSeq(s) {
		name, value, _ := strings.Cut(entry, "=")
		name, isAuthenticator := strings.CutSuffix(name, authenticatorSuffix)
		m, known := ParseMethod(name)
		switch n, err := strconv.ParseInt(value, 10, 64); {
		case !known || err != nil || n <= 0:
		case !isAuthenticator:
			ms.lastUsed[m] = n
		case ms.lastUsed[m] != 0 && n <= math.MaxUint32:
			ms.authenticators[m] = factor.Tag(n)
		}
	}
	return ms
}

// MarshalText implements encoding.TextMarshaler.
func (ms Methods) MarshalText() ([]byte, error) { return []byte(ms.String()), nil }

// UnmarshalText implements encoding.TextUnmarshaler.
func (ms *Methods) UnmarshalText(text []byte) error {
	*ms = ParseMethods(string(text))
	return nil
}
