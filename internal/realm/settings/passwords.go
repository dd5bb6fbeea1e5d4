package settings

import (
	"time"

	"sojourn/internal/realm"
)

// minLengthLimit is the highest minimum password length, in characters, that a realm can configure.
const minLengthLimit = 128

// passwordAttributes returns the realm settings in the section "passwords". These settings are the
// policy that every new password must meet.
func passwordAttributes(p *realm.PasswordPolicy) []attribute {
	const group = "passwords"
	return []attribute{
		intRangeAttr(group, "minimumLength", &p.MinLength, 1, minLengthLimit).inForm(formPasswords, "Minimum length").
			withDescription("The minimum password length in characters. The password policy applies to new passwords only."),
		boolAttr(group, "refuseCommon", &p.RejectCommon).inForm(formPasswords, "Reject common passwords").
			withDescription("Rejects a new password that is one of the 4,000 most common passwords or the user's name."),
		boolAttr(group, "keepSessions", &p.KeepSessions).inForm(formPasswords, "Stay signed in elsewhere after a password change").
			withDescription("Keeps the user's sessions and persistent cookies valid after a password change, as AM does. If " +
				"`false`, a password change revokes all of them except the session that made the change."),
		boolAttr(group, "restrictFirst", &p.RestrictFirst).inForm(formPasswords, "Refuse a password reset for accounts that never had a password").
			withDescription("A password reset gives no first password to an account that came from an identity provider, or whose " +
				"invitation was revoked. New installations and new realms start with this setting on."),
	}
}

// accountAttributes returns the attributes of the "account" group: what users may do with their own
// account.
func accountAttributes(a *realm.AccountPolicy) []attribute {
	const group = "account"
	return []attribute{
		durationAttr(group, "freshLogin", &a.MaxAuthAge, time.Minute, 0).inForm(formAccount, "Maximum login age for sensitive changes").
			withDescription("How recent a login must be for a user to remove a device, generate recovery codes, change where " +
				"codes are sent, or delete the account. 0 accepts a login of any age."),
		boolAttr(group, "strongestLogin", &a.StrongestLogin).inForm(formAccount, "Require the second factor for sensitive changes").
			withDescription("Users who have a second factor must use it before they change their password, email address, authenticators, " +
				"recovery codes or linked identity providers. Applies to every journey and to the REST API, and always to users who have a role."),
		stringListAttr(group, "attributes", &a.EditableAttributes, realm.CheckEditableAttribute).inForm(formAccount, "Editable profile attributes").
			withDescription("The profile attributes that users may edit themselves. Attributes that control login or administration are not allowed."),
		boolAttr(group, "deletion", &a.Deletable).inForm(formAccount, "Users can delete their account").
			withDescription("Allows users to delete their own account."),
		boolAttr(group, "uniqueEmail", &a.UniqueEmail).inForm(formAccount, "Require unique email addresses").
			withDescription("Rejects an email address that another user already has, as an address or as a name. Existing duplicates " +
				"stay valid. New installations and new realms start with this setting on."),
		boolAttr(group, "notifications", &a.Notifications).inForm(formNotifications, "Email users about changes to their account").
			withDescription("Sends users an email when their password, email address, authenticators, recovery codes or " +
				"linked identity providers change. Requires an SMTP server."),
	}
}

// adminLoginAttributes returns the attributes of the "administrators" group: how users with a role
// must log in.
func adminLoginAttributes(a *realm.AdminLoginPolicy) []attribute {
	const group = "administrators"
	return []attribute{
		stringAttr(group, "journey", &a.Journey, JourneyName, checkNameLength).inForm(formAdministrators, "Required journey").
			withDescription("The journey that users of this realm must log in with to use their role " +
				"(administrator, support or reader). If empty, any journey is accepted."),
		intAttr(group, "level", &a.Level, 0).inForm(formAdministrators, "Minimum authentication level").
			withDescription("The minimum authentication level that a session needs for its user's role to apply."),
		durationAttr(group, "freshLogin", &a.MaxAuthAge, time.Minute, 0).inForm(formAdministrators, "Maximum login age for sensitive actions").
			withDescription("How recent a login must be for users of this realm to export secrets, grant roles or change credentials with " +
				"their role. 0 allows these actions in any session. New installations and new realms start with 15 minutes."),
		boolAttr(group, "providerSession", &a.ProviderSession).inForm(formAdministrators, "Require a login at the identity provider that grants the role").
			withDescription("A role from the group of an identity provider counts only in a session from a login at that provider. " +
				"New installations and new realms start with this setting on."),
	}
}

// roleAttributes returns the attributes of the "roles" group, which assigns roles to user groups.
func roleAttributes(g *realm.RoleGroups) []attribute {
	const group, hint = "roles", " Specify an LDAP group as it appears in the user's `isMemberOf` or `memberOf` attribute."
	return []attribute{
		groupListAttr(group, "administrators", &g.Administrators, nil).inForm(formRoles, "Administrators").
			withDescription("The groups whose members have the administrator role in this realm." + hint),
		groupListAttr(group, "support", &g.Support, nil).inForm(formRoles, "Support staff").
			withDescription("The groups whose members have the support (help desk) role in this realm." + hint),
		groupListAttr(group, "readers", &g.Readers, nil).inForm(formRoles, "Readers").
			withDescription("The groups whose members have the reader role in this realm." + hint),
	}
}
