package admin

import (
	"slices"

	"sojourn/http/api"
	"sojourn/internal/realm"
)

// requireUpgrade refuses a feature while the cluster has members of release 0.3.0, which would ignore it.
func (c Config) requireUpgrade(feature string) error {
	if c.Mixed == nil || !c.Mixed() {
		return nil
	}
	return &api.ConflictError{Reason: feature + " cannot be enabled, because the cluster has members of release 0.3.0, which would ignore it. Upgrade all members first"}
}

// checkNewFeatures refuses a change of settings that enables something that not all members enforce.
func (c Config) checkNewFeatures(before, after *realm.Settings) error {
	was, is := before.MFA, after.MFA
	switch {
	case is.Mode >= realm.MFAEnrolled && is.Mode > was.Mode,
		is.Role > realm.User && (was.Role == realm.User || is.Role < was.Role),
		slices.ContainsFunc(is.Groups, func(group string) bool { return !slices.Contains(was.Groups, group) }):
		return c.requireUpgrade("An MFA policy")
	case hasStableSubject(after) && !hasStableSubject(before):
		return c.requireUpgrade("The user ID as subject")
	}
	return nil
}

func hasStableSubject(s *realm.Settings) bool { return s.Provider != nil && s.Provider.StableSubject }
