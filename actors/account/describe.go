package account

import (
	"maps"
	"slices"
	"strings"

	"sojourn/internal/realm"
	"sojourn/internal/users/factor"
	"sojourn/internal/users/identity"
)

// Describe returns a phrase for each part of a change that a help desk would ask about. It names attributes
// but not their values, and omits what an ordinary login writes, such as the counter of a passkey.
func (e Event) Describe() (phrases []string) {
	before := e.Before
	after := e.After
	switch {
	case before.Name == "" && after.Name == "":
		return nil
	case before.Name == "":
		return []string{"account created"}
	case after.Name == "":
		return []string{"account deleted"}
	case before.AccountID() != "" && before.AccountID() != after.AccountID():
		return []string{"account replaced"}
	}
	addIf := func(isTrue bool, phrase string) {
		if isTrue {
			phrases = append(phrases, phrase)
		}
	}
	addIf(before.Name != after.Name, "renamed from "+before.Name+" to "+after.Name)
	if phrase := e.describeStatus(); phrase != "" {
		phrases = append(phrases, phrase)
	}
	addIf(e.Changes.Password && after.MustChangePassword(), "temporary password set")
	addIf(e.Changes.Password && !after.MustChangePassword(), "password changed")
	for _, kind := range e.Changes.Removed {
		phrases = append(phrases, nameOfFactor(kind)+" removed")
	}
	for _, kind := range e.Changes.Added {
		phrases = append(phrases, nameOfFactor(kind)+" added")
	}
	addIf(e.Changes.RecoveryCodes && len(e.Changes.Added) == 0, "new recovery codes issued")
	addIf(hasOtherLink(before, after), "identity provider unlinked")
	addIf(hasOtherLink(after, before), "identity provider linked")
	addIf(e.Changes.SecurityQuestions, "security questions changed")
	role := after.Role(realm.RoleGroups{})
	addIf(before.Role(realm.RoleGroups{}) != role, "role set to "+role.String())
	for _, group := range slices.DeleteFunc(before.Groups(), after.InGroup) {
		phrases = append(phrases, "removed from the group "+group)
	}
	for _, group := range slices.DeleteFunc(after.Groups(), before.InGroup) {
		phrases = append(phrases, "added to the group "+group)
	}
	profile := e.changedProfile()
	addIf(len(profile) > 0, "profile changed: "+strings.Join(profile, ", "))
	invitation := after.Values(identity.AttributeInvitation)
	if !slices.Equal(before.Values(identity.AttributeInvitation), invitation) {
		addIf(len(invitation) > 0, "invited")
		addIf(len(phrases) == 0, "invitation revoked")
	}
	addIf(len(phrases) == 0 && e.Actor.Tracking == "" && before.Revocation() != after.Revocation(), "all sessions revoked")
	return phrases
}

// hasOtherLink reports whether a has a link to an identity provider that b lacks.
func hasOtherLink(a, b identity.Identity) bool {
	return slices.ContainsFunc(a.Links(), func(link string) bool { return !slices.Contains(b.Links(), link) })
}

func (e Event) describeStatus() string {
	isInactive := e.After.Status == identity.Inactive
	wasInactive := e.Before.Status == identity.Inactive
	switch {
	case e.After.Failures.Until.After(e.Before.Failures.Until), isInactive && !wasInactive && e.Actor.Tracking != "":
		return "locked"
	case isInactive && !wasInactive:
		return "disabled"
	case wasInactive && !isInactive:
		return "enabled"
	case e.After.Failures.Until.Before(e.Before.Failures.Until) && e.Actor.Tracking == "":
		return "unlocked"
	}
	return ""
}

// changedProfile returns the sorted names of the changed attributes that users could be allowed to edit.
func (e Event) changedProfile() []string {
	names := slices.Concat(slices.Collect(maps.Keys(e.Before.Attributes)), slices.Collect(maps.Keys(e.After.Attributes)))
	slices.Sort(names)
	return slices.DeleteFunc(slices.Compact(names), func(name string) bool {
		return slices.Equal(e.Before.Attributes[name], e.After.Attributes[name]) || realm.CheckEditableAttribute(name) != nil ||
			identity.IsLinkAttribute(name) || identity.GrantsRole(name)
	})
}

func nameOfFactor(kind factor.Kind) string {
	switch kind {
	case factor.WebAuthn:
		return "passkey"
	case factor.OATH:
		return "authenticator app"
	case factor.Push:
		return "phone for push notifications"
	case factor.Bound, factor.Profiles:
	}
	return "device"
}
