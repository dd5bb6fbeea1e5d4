package account

import (
	"time"

	"sojourn/internal/realm"
	"sojourn/internal/users/factor"
	"sojourn/internal/users/identity"
)

// CheckLogin is like Check, but if two factors are required, it also applies the realm's choice of second factors.
// A user must pass the factors that the account has before enrolling another.
func CheckLogin(settings *realm.Settings, user identity.Identity, used Methods, required Requirement) Gap {
	gap := Check(user, used, required)
	needsPasskey := required.MFA && settings.MFA.RequirePasskey
	hasPasskey := needsPasskey && len(user.Values(string(factor.WebAuthn))) > 0
	switch {
	case hasPasskey && !used.WithoutRemoved(user, time.Time{}).Has(Passkey, SecurityKey, RecoveryCode):
		return NeedsPasskey
	case gap == Satisfied && needsPasskey && !hasPasskey,
		gap == NeedsEnrollment && (needsPasskey || settings.SignIn.IsDisabled(realm.MethodAuthenticatorApp)):
		return NeedsNewPasskey
	}
	return gap
}
