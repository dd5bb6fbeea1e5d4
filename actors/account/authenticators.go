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

// LegacyProviderTag is the tag of logins through a legacy social node. Such a node has its own provider
// configuration, and can find an account that has no link.
func LegacyProviderTag() factor.Tag { return factor.TagOf("legacy node") }

// ProviderTag is the tag of a login at the named identity provider, as the external identity link.
func ProviderTag(provider, link string) factor.Tag { return factor.TagOf(provider + " " + link) }

// enrollmentMargin allows for the rounding of a time of use, and for clock skew between members.
const enrollmentMargin = 3 * time.Second

// WithoutRemoved returns ms without the methods whose authenticator or identity provider link the account no
// longer has.
//
// Recovery codes, and methods that release 0.4.0 recorded, name no authenticator. They count while the
// account has a suitable device that it had when they were used. Remember-me cookies and grants have no
// times of use, so their readers pass the time of issue as usedBy, which is otherwise zero. The result then
// names that device, because a session that takes over the methods does not know the time.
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
			if usedAt.IsZero() {
				return true
			}
			device, found := factor.DeviceSince(user, kind, usedAt.Add(enrollmentMargin))
			if ms.lastUsed[m] == neverRecent {
				ms.authenticators[m] = device
			}
			return found
		})
		if !remains {
			ms.lastUsed[m] = 0
			ms.authenticators[m] = 0
		}
	}
	if tag := ms.authenticators[IdentityProvider]; tag != 0 && tag != LegacyProviderTag() && !isLinked(user, tag) {
		ms.lastUsed[IdentityProvider] = 0
		ms.authenticators[IdentityProvider] = 0
	}
	return ms
}

// HasLostAllProof reports whether the login used only authenticators that the account no longer has. A
// remember-me cookie is no proof of its own, and what an old one stands for is unknown.
func (ms Methods) HasLostAllProof(user identity.Identity, usedBy time.Time) bool {
	ms.lastUsed[RememberMe] = 0
	return !ms.IsZero() && !ms.Has(Unrecorded) && ms.WithoutRemoved(user, usedBy).IsZero()
}

// isLinked reports whether the user has the link that a ProviderTag stands for. A link has the form
// "<provider name>-<subject>", and both parts can contain hyphens.
func isLinked(user identity.Identity, tag factor.Tag) bool {
	for _, link := range user.Links() {
		for i, r := range link {
			if r == '-' && ProviderTag(link[:i], link) == tag {
				return true
			}
		}
	}
	return false
}

// HasProviderSince reports whether the user has logged in at the named identity provider after the given
// time, by a link that the account still has. Release 0.4.0 did not record at which one.
func (ms Methods) HasProviderSince(user identity.Identity, provider string, since time.Time) bool {
	tag := ms.authenticators[IdentityProvider]
	isTagged := func(link string) bool { return ProviderTag(provider, link) == tag }
	return ms.usedAfter(since, IdentityProvider) && (tag == 0 || slices.ContainsFunc(user.Links(), isTagged))
}

// HoldsCredentials reports whether an attribute contains the secrets of authenticators, or answers to security
// questions.
func HoldsCredentials(attribute string) bool {
	return factor.HoldsSharedSecrets(attribute) || strings.EqualFold(attribute, identity.AttributeQuestions)
}
