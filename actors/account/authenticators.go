package account

import (
	"slices"
	"strings"
	"time"

	"sojourn/internal/users/factor"
	"sojourn/internal/users/identity"
)

// deviceKinds holds, for each method that needs an authenticator, the kinds of device that can supply it.
var deviceKinds = [methodCount][]factor.Kind{ //nolint:gochecknoglobals // read-only lookup table
	TOTP:         {factor.OATH},
	Push:         {factor.Push},
	SecurityKey:  {factor.WebAuthn},
	Passkey:      {factor.WebAuthn},
	DeviceKey:    {factor.Bound},
	RecoveryCode: {factor.OATH, factor.WebAuthn, factor.Push},
	Unrecorded:   {factor.OATH, factor.WebAuthn, factor.Push},
}

// LegacyProvider is the provider name of logins through a legacy social node. Such a node has its own
// provider configuration, and can find an account that has no link.
const LegacyProvider = "legacy node"

// enrollmentMargin allows for the rounding of a time of use, and for clock skew between members.
const enrollmentMargin = 3 * time.Second

// WithoutRemoved returns ms without the methods whose authenticator or identity provider link the account no
// longer has.
//
// Recovery codes, and methods that release 0.4.0 recorded, name no authenticator. They count while the
// account has a suitable device that it had when they were used. Remember-me cookies and grants have no
// times of use, so their readers pass the time of issue as usedBy, which is otherwise zero.
func (ms Methods) WithoutRemoved(user identity.Identity, usedBy time.Time) Methods {
	for m, kinds := range deviceKinds {
		if kinds == nil || ms.lastUsed[m] == 0 || user.IsMachine() { // the keys of things are not devices
			continue
		}
		usedAt := usedBy
		if ms.lastUsed[m] != neverRecent {
			usedAt = time.Unix(ms.lastUsed[m], 0)
		}
		tag := ms.authenticators[m]
		remains := slices.ContainsFunc(kinds, func(kind factor.Kind) bool {
			if tag != 0 {
				return factor.HasDevice(user, kind, tag)
			}
			return usedAt.IsZero() || factor.HasDeviceSince(user, kind, usedAt.Add(enrollmentMargin))
		})
		if !remains {
			ms.lastUsed[m] = 0
			ms.authenticators[m] = 0
		}
	}
	if tag := ms.authenticators[IdentityProvider]; tag != 0 && tag != factor.TagOf(LegacyProvider) && !isLinked(user, tag) {
		ms.lastUsed[IdentityProvider] = 0
		ms.authenticators[IdentityProvider] = 0
	}
	return ms
}

// isLinked reports whether the user has a link to the identity provider with the given tag. A link has the
// form "<provider name>-<subject>", and both parts can contain hyphens.
func isLinked(user identity.Identity, provider factor.Tag) bool {
	for _, link := range user.Links() {
		for i, r := range link {
			if r == '-' && factor.TagOf(link[:i]) == provider {
				return true
			}
		}
	}
	return false
}

// HasProviderSince reports whether the user has logged in at the named identity provider after the given
// time. Release 0.4.0 did not record at which one.
func (ms Methods) HasProviderSince(provider string, since time.Time) bool {
	tag := ms.authenticators[IdentityProvider]
	return ms.usedAfter(since, IdentityProvider) && (tag == 0 || tag == factor.TagOf(provider))
}

// HoldsCredentials reports whether an attribute contains the secrets of authenticators, or answers to security
// questions.
func HoldsCredentials(attribute string) bool {
	return factor.HoldsSharedSecrets(attribute) || strings.EqualFold(attribute, identity.AttributeQuestions)
}
