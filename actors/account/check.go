package account

import (
	"strings"
	"time"

	"sojourn/cts/session"
	"sojourn/internal/realm"
	"sojourn/internal/users/factor"
	"sojourn/internal/users/identity"
)

// Proof is what a session or a login in progress has shown about its user.
type Proof struct {
	Methods Methods
	// At is when the user last authenticated in any way. That includes ways that the server cannot
	// name, such as a script's own check.
	At time.Time
}

// SessionProof returns the proof that a session holds. Sessions of release 0.3.0 recorded no methods.
func SessionProof(x session.Session) Proof {
	return Proof{Methods: ParseMethods(x.Properties[session.PropertyMethods]), At: x.AuthTime()}
}

// Requirement specifies how strong a Proof must be. The zero value accepts any.
type Requirement struct {
	// Enrolled requires a second factor if the account has one.
	Enrolled bool
	// MFA requires two factors. An account without a second factor must enroll one.
	MFA bool
	// Strongest requires the strongest login that the account can do.
	Strongest bool
	// Since is the time after which the strongest factor must have been used. Zero accepts any time.
	Since time.Time
}

// Gap is the next thing that a user must do to meet a Requirement.
type Gap int

// The gaps.
const (
	Satisfied Gap = iota
	NeedsPassword
	NeedsSecondFactor
	NeedsEnrollment
)

// Check compares a proof with an account's authenticators and a requirement.
//
// A second factor counts only while the account has an authenticator of that kind. An authenticator
// that cannot be read still counts as enrolled, so the check fails closed.
func Check(who identity.Identity, proof Proof, need Requirement) Gap {
	used, secondFactors := proof.Methods, secondFactorMethods(who)
	if len(secondFactors) == 0 || !need.Enrolled && !need.MFA && !need.Strongest {
		switch {
		case need.MFA && !used.hasFirstFactor(), !need.Since.IsZero() && !proof.At.After(need.Since):
			return NeedsPassword
		case need.MFA:
			return NeedsEnrollment
		}
		return Satisfied
	}
	if !need.MFA && !need.Strongest {
		secondFactors = append(secondFactors, Unrecorded)
	}
	switch {
	case !used.usedAfter(need.Since, secondFactors...):
		return NeedsSecondFactor
	case !used.hasFirstFactor() && (need.MFA || need.Strongest && who.HasPassword()):
		return NeedsPassword
	}
	return Satisfied
}

// secondFactorMethods returns the methods that count as a second factor of this account. It returns
// none if the account has no authenticator app, passkey or phone.
//
// A device key counts only in addition to those. Browsers cannot use a device key and it has no
// recovery codes, so requiring it would lock its owner out. If it is not required, it must not count
// either: the password alone could bind another.
func secondFactorMethods(who identity.Identity) []Method {
	var methods []Method
	bound := false
	for name, values := range who.Attributes {
		switch {
		case len(values) == 0:
		case strings.EqualFold(name, string(factor.OATH)):
			methods = append(methods, TOTP)
		case strings.EqualFold(name, string(factor.WebAuthn)):
			methods = append(methods, Passkey, SecurityKey)
		case strings.EqualFold(name, string(factor.Push)):
			methods = append(methods, Push)
		case name == string(factor.Bound):
			bound = true
		}
	}
	if len(methods) == 0 {
		return nil
	}
	if bound {
		methods = append(methods, DeviceKey)
	}
	return append(methods, RecoveryCode)
}

// HasSecondFactor reports whether the account has an authenticator app, a passkey or a phone.
func HasSecondFactor(who identity.Identity) bool { return len(secondFactorMethods(who)) > 0 }

// PolicyRequiresMFA reports whether the realm's policy requires two factors of this user. Agents and
// IoT devices are exempt, because they cannot enroll a second factor.
func PolicyRequiresMFA(s *realm.Settings, who identity.Identity) bool {
	return s.MFA.IsRequiredForAnyUser() && !who.IsMachine() && s.MFA.IsRequired(who.Role(s.Roles), who.Groups())
}

// ChangeRequirement returns what users must show at now to change the security settings of their own
// account: the changes for which Changes.NeedStrongestLogin is true.
func ChangeRequirement(s *realm.Settings, now time.Time) Requirement {
	need := Requirement{Strongest: s.Account.StrongestLogin}
	if s.Account.MaxAuthAge > 0 {
		need.Since = now.Add(-s.Account.MaxAuthAge)
	}
	return need
}
