package account

import (
	"maps"

	"sojourn/internal/users/identity"
)

// attributeNoReset marks an account without a password whose invitation was revoked, or whose last identity
// provider was unlinked.
const attributeNoReset = "sojournNoReset"

// IsFirstPasswordRestricted reports whether an account has no password, and is not meant to get one by email. That
// would bypass its identity provider's MFA and offboarding, or undo the revocation of its invitation.
func IsFirstPasswordRestricted(user identity.Identity) bool {
	return !user.HasPassword() && (len(user.Links()) > 0 || len(user.Attributes[attributeNoReset]) > 0)
}

// withNoResetMark returns the attributes to write, extended by the edit's effect on attributeNoReset. A password or a
// new invitation removes that mark.
func (op *editOperation) withNoResetMark(attributes map[string][]string, before identity.Identity, changes Changes) map[string][]string {
	invitation := op.edit.Invitation
	isAdmitted := before.HasPassword() || changes.Password || invitation != nil && *invitation != Invitation{}
	isUnlinked := changes.Providers && len(identity.Apply(before, op.change).Links()) == 0
	switch {
	case isAdmitted && len(before.Attributes[attributeNoReset]) > 0:
		return withAttribute(attributes, attributeNoReset, nil)
	case !isAdmitted && (invitation != nil || isUnlinked):
		return withAttribute(attributes, attributeNoReset, []string{"TRUE"})
	}
	return attributes
}

// withoutSupportMark returns the attributes to write. If the edit replaces a password from support staff, they
// remove its mark, unless the edit writes one.
func withoutSupportMark(attributes map[string][]string, before identity.Identity, changes Changes) map[string][]string {
	_, isWritten := attributes[identity.AttributeSupportReset]
	if !changes.Password || isWritten || len(before.Attributes[identity.AttributeSupportReset]) == 0 {
		return attributes
	}
	return withAttribute(attributes, identity.AttributeSupportReset, nil)
}

func withAttribute(attributes map[string][]string, name string, values []string) map[string][]string {
	merged := map[string][]string{}
	maps.Copy(merged, attributes)
	merged[name] = values
	return merged
}
