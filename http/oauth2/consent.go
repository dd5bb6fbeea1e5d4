package oauth2

import (
	"slices"

	"sojourn/actors/account"
	"sojourn/cts/grant"
	"sojourn/cts/session"
	"sojourn/internal/realm"
)

// skipsConsent reports whether the client needs no consent from its users.
func (f *authorizeFlow) skipsConsent() bool {
	return f.provider.AllowSkipConsent && f.client.ImpliedConsent
}

// alwaysAsksConsent reports whether an earlier consent must not be reused, because the client's
// identity is unverified.
func (f *authorizeFlow) alwaysAsksConsent() bool {
	return f.client.Dynamic || f.isImpersonableNativeClient()
}

// rememberConsent stores the user's consent to the requested scopes, unless it is already stored or
// would never be used.
func (f *authorizeFlow) rememberConsent(sess session.Session, u user) error {
	if f.skipsConsent() || f.forDevice || f.alwaysAsksConsent() {
		return nil
	}
	consents, err := f.config.Grants.ListConsents(f.r.Context(), f.r.Realm, sess.Principal.Username)
	if err != nil || coversScopes(consents, f.client, u, f.validated.scopes) {
		return err
	}
	return f.config.Grants.SaveConsent(f.r.Context(), grant.Grant{
		Realm: f.r.Realm, Client: f.client.ID, Username: sess.Principal.Username, Scopes: f.validated.scopes,
		Binding: newBinding(f.client, u, account.Methods{}),
	})
}

// hasPriorConsent reports whether the user has consented to the requested scopes before. A valid
// grant counts as consent, because release 0.3.0 stored nothing else.
func (f *authorizeFlow) hasPriorConsent(sess session.Session, u user) (bool, error) {
	consents, err := f.config.Grants.ListConsents(f.r.Context(), f.r.Realm, sess.Principal.Username)
	if err != nil {
		return false, err
	}
	grants, err := f.config.Grants.ListByUser(f.r.Context(), f.r.Realm, sess.Principal.Username)
	if err != nil {
		return false, err
	}
	return coversScopes(append(consents, grants...), f.client, u, f.validated.scopes), nil
}

// coversScopes reports whether user u has valid grants for client c in the list grants, and whether
// those grants together include all of the scopes.
func coversScopes(grants []grant.Grant, c *realm.Client, u user, scopes []string) bool {
	missing, found := slices.Clone(scopes), false
	for _, g := range grants {
		if g.IssuedTo(c) && !u.hasRevoked(g) {
			missing, found = slices.DeleteFunc(missing, func(scope string) bool { return slices.Contains(g.Scopes, scope) }), true
		}
	}
	return found && len(missing) == 0
}
