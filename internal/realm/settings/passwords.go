package settings

import (
	"time"

	"sojourn/internal/realm"
)

// longestLeast bounds the length that a realm may want, in characters.
const longestLeast = 128

// passwords are the attributes of the group "passwords": the rules for new ones, whichever
// way they come.
func passwords(p *realm.Passwords) []attribute {
	const group = "passwords"
	return []attribute{
		between(group, "minimumLength", &p.MinLength, 1, longestLeast).
			does("The minimum password length in characters. The password policy applies to new passwords only."),
		flag(group, "refuseCommon", &p.Uncommon).
			does("Rejects a new password that is one of the 4,000 most common passwords or the user's name."),
		flag(group, "keepSessions", &p.KeepsSessions).
			does("Keeps the user's sessions and persistent cookies valid after a password change, as AM does. If " +
				"`false`, a password change revokes all of them except the session that made the change."),
	}
}

// account are the attributes of the group "account": what people may do with their own.
func accountAttributes(a *realm.Account) []attribute {
	const group = "account"
	return []attribute{
		count(group, "freshLogin", &a.Fresh, time.Minute, 0).
			does("How recent a login must be for a user to remove a device, generate recovery codes, change where " +
				"codes are sent, or delete the account. 0 allows these actions in any session."),
		flag(group, "strongestLogin", &a.StrongestLogin).
			does("Users who have a second factor must use it before they change their password, email address, authenticators, " +
				"recovery codes or linked identity providers. Applies to every journey and to the REST API."),
		texts(group, "attributes", &a.Attributes, realm.CheckOwnAttribute).
			does("The profile attributes that users may edit themselves. Attributes that control login or administration are not allowed."),
		flag(group, "deletion", &a.Deletable).
			does("Allows users to delete their own account."),
		flag(group, "notifications", &a.Notifications).
			does("Sends users an email when their password, email address, authenticators, recovery codes or " +
				"linked identity providers change. Requires `mail.host` in the configuration file."),
	}
}

// administrators are the attributes of the group "administrators": how they log in.
func administrators(a *realm.Administrators) []attribute {
	const group = "administrators"
	return []attribute{
		text(group, "journey", &a.Journey, "journey name", checkTitle).
			does("The journey that users of this realm must log in with to use their role " +
				"(administrator, support or reader). If empty, any journey is accepted."),
		whole(group, "level", &a.Level, 0).
			does("The minimum authentication level that a session needs for its user's role to apply."),
	}
}

// roles are the attributes of the group "roles": the groups whose members have one.
func roles(g *realm.RoleGroups) []attribute {
	const group, names = "roles", " Specify each group as it appears in the user's `isMemberOf` or `memberOf` attribute."
	return []attribute{
		texts(group, "administrators", &g.Administrators, nil).does("The groups whose members have the administrator role in this realm." + names),
		texts(group, "support", &g.Support, nil).does("The groups whose members have the support (help desk) role in this realm." + names),
		texts(group, "readers", &g.Readers, nil).does("The groups whose members have the reader role in this realm." + names),
	}
}
