package account

import (
	"strings"
	"time"

	"sojourn/cts/session"
	"sojourn/internal/realm"
	"sojourn/internal/users/factor"
	"sojourn/internal/users/identity"
)

// SessionMethods returns how and when a session's user authenticated. Sessions of release 0.3.0
// recorded no methods.
func SessionMethods(sess session.Session) Methods {
	return ParseMethods(sess.Properties[session.PropertyMethods])
}

// Requirement specifies how strong a login must be. The zero value accepts any login.
type Requirement struct {
	// AnyMethod requires that the user has authenticated in some way. A journey can end without that.
	AnyMethod bool
	// Enrolled requires the login to use a second factor if the account has enrolled one.
	Enrolled bool
	// MFA requires two factors. An account without a second factor must enroll one.
	MFA bool
	// Strongest requires the strongest combination of authentication factors that the account has.
	Strongest bool
	// Since requires a recent authentication: the user must have used the account's strongest
	// factor after this time. Zero accepts any time.
	Since time.Time
}

// Gap is the next authentication step that a user must complete to meet a Requirement.
type Gap int

// The results of Check.
const (
	Satisfied Gap = iota
	NeedsPassword
	NeedsSecondFactor
	NeedsEnrollment
	// Only CheckLogin returns these.
	NeedsPasskey
	NeedsNewPasskey
)

// Check returns the next authentication step that the user must complete to meet a requirement, or
// Satisfied if the used methods are sufficient.
//
// A second factor counts only while the account has the authenticator that supplied it. One
// that cannot be read still counts as enrolled, so the check fails closed.
func Check(user identity.Identity, used Methods, required Requirement) Gap {
	used = used.WithoutRemoved(user, time.Time{})
	secondFactors := secondFactorMethods(user)
	if len(secondFactors) == 0 || !required.Enrolled && !required.MFA && !required.Strongest {
		switch {
		case required.AnyMethod && used.IsZero(),
			required.MFA && !used.HasFirstFactor(),
			!required.Since.IsZero() && !used.Latest().After(required.Since):
			return NeedsPassword
		case required.MFA:
			return NeedsEnrollment
		}
		return Satisfied
	}
	if !required.MFA && !required.Strongest {
		secondFactors = append(secondFactors, Unrecorded)
	}
	switch {
	case !used.usedAfter(required.Since, secondFactors...):
		return NeedsSecondFactor
	case !used.HasFirstFactor() && (required.MFA || required.Strongest && user.HasPassword()):
		return NeedsPassword
	}
	return Satisfied
}

// secondFactorMethods returns the methods that count as a second factor for this account. It
// returns nil if the account has no authenticator app, passkey or phone for push approval. A device
// key (of a bound mobile app) counts only if the account also has one of those. If it made a second
// factor mandatory on its own, its owner could not log in from a browser. If it counted without
// being mandatory, an attacker with only the password could bind a new key.
func secondFactorMethods(user identity.Identity) []Method {
	var methods []Method
	hasDeviceKey := false
	for name, values := range user.Attributes {
		switch {
		case len(values) == 0:
		case strings.EqualFold(name, string(factor.OATH)):
			methods = append(methods, TOTP)
		case strings.EqualFold(name, string(factor.WebAuthn)):
			methods = append(methods, Passkey, SecurityKey)
		case strings.EqualFold(name, string(factor.Push)):
			methods = append(methods, Push)
		case name == string(factor.Bound):
			hasDeviceKey = true
		}
	}
	if len(methods) == 0 {
		return nil
	}
	if hasDeviceKey {
		methods = append(methods, DeviceKey)
	}
	return append(methods, RecoveryCode)
}

// HasSecondFactor reports whether the account has an authenticator app, a passkey or a phone.
func HasSecondFactor(user identity.Identity) bool { return len(secondFactorMethods(user)) > 0 }

// PolicyRequiresMFA reports whether the realm's policy requires two factors of this user. Agents and
// IoT devices are exempt, because they cannot enroll a second factor.
func PolicyRequiresMFA(settings *realm.Settings, user identity.Identity) bool {
	return settings.MFA.IsRequiredForAnyUser() && !user.IsMachine() && settings.MFA.IsRequired(user.Role(settings.Roles), user.GroupsAndDNs())
}

// ChangeRequirement returns how strong and how recent a login must be for users to change the
// security settings of their account, such as the password or authenticators. The login's maximum
// age is counted back from the time now. A role needs the account's second factor, so its holder cannot
// remove that factor without it, whatever the settings. The setting administrators.freshLogin applies to
// that holder too, if it is shorter.
func ChangeRequirement(settings *realm.Settings, user identity.Identity, now time.Time) Requirement {
	hasRole := user.Role(settings.Roles) > realm.User
	required := Requirement{AnyMethod: true, Strongest: settings.Account.StrongestLogin || hasRole}
	maxAge := settings.Account.MaxAuthAge
	if forRoles := settings.Administrators.MaxAuthAge; hasRole && forRoles > 0 && (maxAge == 0 || forRoles < maxAge) {
		maxAge = forRoles
	}
	if maxAge > 0 {
		required.Since = now.Add(-maxAge)
	}
	return required
}
