package admin

import (
	"encoding/json"
	"slices"

	"sojourn/http/api"
	"sojourn/internal/realm"
	"sojourn/internal/realm/settings"
)

// requireUpgrade returns a conflict error while the cluster has members of release 0.3.0, which
// would ignore the named feature.
func (c Config) requireUpgrade(feature string) error {
	if c.MixedCluster == nil || !c.MixedCluster() {
		return nil
	}
	return &api.ConflictError{Reason: feature + " cannot be enabled, because the cluster has members of release 0.3.0, which would ignore it. Upgrade all members first"}
}

// checkNewFeatures rejects a settings change that members of release 0.3.0 would ignore, while the
// cluster has such members. Those changes are a stricter MFA policy, unique email addresses, using
// the user's ID as the OpenID Connect sub claim, offline access, an absolute refresh token
// lifetime, dynamic clients and JWT access tokens.
func (c Config) checkNewFeatures(before, after *realm.Settings) error {
	oldMFA, newMFA := before.MFA, after.MFA
	switch {
	case newMFA.Mode >= realm.MFAEnrolled && newMFA.Mode > oldMFA.Mode,
		newMFA.Role > realm.User && (oldMFA.Role == realm.User || newMFA.Role < oldMFA.Role),
		slices.ContainsFunc(newMFA.Groups, func(group string) bool { return !slices.Contains(oldMFA.Groups, group) }):
		return c.requireUpgrade("An MFA policy")
	case hasStableSubject(after) && !hasStableSubject(before):
		return c.requireUpgrade("The user ID as subject")
	case changesGrantLifetime(before.Provider, after.Provider):
		return c.requireUpgrade("Offline access or an absolute refresh token lifetime")
	case issuesJWTs(after) && !issuesJWTs(before):
		return c.requireUpgrade(featureJWTAccessTokens)
	case admitsAnonymousClients(after) && !admitsAnonymousClients(before):
		return c.requireUpgrade("Dynamic client registration")
	case after.Account.UniqueEmail && !before.Account.UniqueEmail:
		return c.requireUpgrade("The setting account.uniqueEmail")
	}
	return nil
}

// changesGrantLifetime reports whether after turns on offline access or an absolute refresh token
// lifetime. A provider is nil if OpenID Connect is turned off.
func changesGrantLifetime(before, after *realm.Provider) bool {
	if before == nil {
		before = &realm.Provider{}
	}
	return after != nil && (after.OfflineAccess && !before.OfflineAccess || after.RefreshTokenMaxLifetime > 0 && before.RefreshTokenMaxLifetime == 0)
}

func admitsAnonymousClients(s *realm.Settings) bool {
	return s.Provider != nil && s.Provider.DynamicClients.AdmitsAnonymous()
}

func hasStableSubject(s *realm.Settings) bool { return s.Provider != nil && s.Provider.StableSubject }

const featureJWTAccessTokens = "The JWT format for access tokens"

func issuesJWTs(s *realm.Settings) bool { return s.Provider != nil && s.Provider.AccessTokens.JWT }

// requestsJWTs reports whether a stored OAuth client's own settings select JWT access tokens.
func requestsJWTs(stored json.RawMessage) bool {
	c, _ := settings.DecodeStoredClient("", stored) // ignore the error: invalid attributes are treated as absent
	return realm.Provider{}.ForClient(c).AccessTokens.JWT
}
