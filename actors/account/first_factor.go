package account

import (
	"sojourn/internal/realm"
	"sojourn/internal/users/factor"
	"sojourn/internal/users/identity"
)

// ExplainEmailCodeRefusal returns why an emailed code alone does not sign the user in, or "" if it does.
func ExplainEmailCodeRefusal(user identity.Identity, s *realm.Settings) string {
	switch _, isInvited := StoredInvitation(user); {
	case !user.EmailVerified(user.FirstValue(identity.AttributeEmail)):
		return "an emailed code is refused, because the account's address is not verified"
	case isInvited:
		return "an emailed code is refused, because the user has not accepted their invitation"
	case s.Passwords.RestrictFirst && IsFirstPasswordRestricted(user):
		return "passwords.restrictFirst refuses an emailed code, because the account came from an identity provider or its invitation was revoked"
	}
	return ""
}

// HasFirstFactor reports whether the user has a first factor that the realm's sign-in methods allow. A switch that
// leaves its method to the journeys counts only if assumed is realm.ByJourneys.
func HasFirstFactor(user identity.Identity, s *realm.Settings, canEmail bool, assumed realm.Switch) bool {
	allows := func(m realm.SignInMethod) bool { return s.SignIn[m] == realm.Enabled || s.SignIn[m] == assumed }
	emailWorks := canEmail && len(user.Values(identity.AttributeEmail)) > 0 && ExplainEmailCodeRefusal(user, s) == ""
	return !s.SignIn.IsDisabled(realm.MethodPassword) && (user.HasPassword() || user.InDirectory) ||
		allows(realm.MethodPasskey) && len(user.Values(string(factor.WebAuthn))) > 0 ||
		allows(realm.MethodProviders) && len(user.Links()) > 0 ||
		allows(realm.MethodEmailedCode) && emailWorks
}
