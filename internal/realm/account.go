package realm

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// AccountPolicy specifies what users may do with their own account (self-service).
type AccountPolicy struct {
	// MaxAuthAge is how long after authenticating a user may take sensitive actions: remove a
	// device, generate recovery codes or delete the account. Zero means no limit.
	MaxAuthAge time.Duration
	// StrongestLogin requires users who have a second factor to use it, in addition to any
	// password, before they change their password, email address, authenticators, recovery codes or
	// linked identity providers.
	StrongestLogin bool
	// Notifications emails users when their password, email address, authenticators, recovery codes
	// or linked identity providers change.
	Notifications bool
	// EditableAttributes lists the profile attributes that users may change themselves.
	EditableAttributes []string
	// Deletable allows users to delete their own account.
	Deletable bool
	// UniqueEmail rejects an email address that another user has, as an address or as a name.
	UniqueEmail bool
}

// NameFollowsEmail reports whether a user who is named after an email address is renamed when that
// address changes. That requires unique addresses, and that OAuth clients do not identify users by name.
func (s *Settings) NameFollowsEmail() bool {
	return s.Account.UniqueEmail && (s.Provider == nil || s.Provider.StableSubject)
}

// DefaultAccountPolicy returns the self-service policy of a realm that configures none.
func DefaultAccountPolicy() AccountPolicy {
	return AccountPolicy{
		MaxAuthAge:         15 * time.Minute,
		StrongestLogin:     true,
		Notifications:      true,
		EditableAttributes: []string{"cn", "displayName", "givenName", "preferredLanguage", "sn", "telephoneNumber"},
	}
}

// NeedsReauth reports whether a user who last authenticated at authTime must authenticate again
// before a sensitive action.
func (a AccountPolicy) NeedsReauth(authTime, now time.Time) bool {
	return a.MaxAuthAge > 0 && now.Sub(authTime) >= a.MaxAuthAge
}

// AllowsEdit reports whether users may change the attribute in their own profile. It revalidates
// the attribute, because an earlier release may have stored a list that is no longer allowed.
// aliasList is never editable, because users could then link their account to any identity at an
// identity provider.
func (a AccountPolicy) AllowsEdit(attribute string) bool {
	return slices.Contains(a.EditableAttributes, attribute) && CheckEditableAttribute(attribute) == nil && !strings.EqualFold(attribute, "aliasList")
}

// IsContactAttribute reports whether a profile attribute holds an email address or phone number to
// which codes and links are sent.
func IsContactAttribute(attribute string) bool {
	return slices.Contains([]string{"mail", "mobile", "telephonenumber"}, strings.ToLower(attribute))
}

// IsCredentialAttribute reports whether a profile attribute holds login credentials: a password, or
// AM's data on MFA devices and security answers.
func IsCredentialAttribute(attribute string) bool {
	return slices.Contains([]string{
		"userpassword", "password", "authpassword", "unicodepwd", "kbainfo", "iplanet-am-user-password-reset-question-answer",
		"oathdeviceprofiles", "pushdeviceprofiles", "webauthndeviceprofiles", "deviceprintprofiles", "bounddevices",
	}, strings.ToLower(attribute))
}

// CheckEditableAttribute returns an error if users must never edit the attribute in their own
// profile, because it controls login or administration.
func CheckEditableAttribute(attribute string) error {
	name := strings.ToLower(attribute)
	isAdministrative := slices.Contains([]string{
		"", "uid", "username", "realm", "dn", "universalid", "objectclass", "inetuserstatus", "entryuuid", "createtimestamp",
		"memberof", "ismemberof", "deviceprofiles", "agenttype", "thingtype", "thingkeys", "retrylimitnodecount",
	}, name) || strings.HasSuffix(name, "2faenabled") || slices.ContainsFunc([]string{"_", "iplanet-am-", "pwd", "ds-", "nsrole", "sojourn"}, func(prefix string) bool { return strings.HasPrefix(name, prefix) })
	if isAdministrative || IsCredentialAttribute(name) {
		return fmt.Errorf("%.80q controls login or administration, so users cannot be allowed to edit it", attribute)
	}
	return nil
}
