package settings

import (
	"time"

	"sojourn/actors/realm"
)

// longestLeast bounds the length that a realm may want, in characters.
const longestLeast = 128

// passwords are the attributes of the group "passwords": the rules for new ones, whichever
// way they come.
func passwords(p *realm.Passwords) []attribute {
	const group = "passwords"
	return []attribute{
		between(group, "minimumLength", &p.MinLength, 1, longestLeast).
			does("how many characters a new password has at least"),
		flag(group, "refuseCommon", &p.Uncommon).
			does("refuses the 4,000 most common passwords, and the user's own name"),
		flag(group, "keepSessions", &p.KeepsSessions).
			does("a new password leaves the user's sessions and persistent cookies, as in AM; else it ends all but the session in which it was changed"),
	}
}

// account are the attributes of the group "account": what people may do with their own.
func accountAttributes(a *realm.Account) []attribute {
	const group = "account"
	return []attribute{
		count(group, "freshLogin", &a.Fresh, time.Minute, 0).
			does("how long after a login people may remove a device, get new recovery codes, change where codes are sent, and delete the account; 0: in any session"),
		flag(group, "strongestLogin", &a.StrongestLogin).
			does("users who have a second factor must use it before they change their password, email address, authenticators, recovery codes or linked providers, in any journey and over REST"),
		texts(group, "attributes", &a.Attributes, realm.CheckOwnAttribute).
			does("what they may change of their own profile; not attributes by which people log in or are administered"),
		flag(group, "deletion", &a.Deletable).
			does("they may delete the account"),
		flag(group, "notifications", &a.Notifications).
			does("users get an email when their password, email address, authenticators, recovery codes or linked providers change; requires `mail.host`"),
	}
}

// administrators are the attributes of the group "administrators": how they log in.
func administrators(a *realm.Administrators) []attribute {
	const group = "administrators"
	return []attribute{
		text(group, "journey", &a.Journey, "the name of a journey; empty: any", checkTitle).
			does("administrators whose account is in this realm administer in sessions that this journey has made, and so it is with the other roles"),
		whole(group, "level", &a.Level, 0).
			does("they do so in sessions of this authentication level at least"),
	}
}

// roles are the attributes of the group "roles": the groups whose members have one.
func roles(g *realm.RoleGroups) []attribute {
	const group, names = "roles", ": groups, as isMemberOf or memberOf of the profile names them"
	return []attribute{
		texts(group, "administrators", &g.Administrators, nil).does("who administers this realm" + names),
		texts(group, "support", &g.Support, nil).does("who helps its users" + names),
		texts(group, "readers", &g.Readers, nil).does("who sees how its logins go" + names),
	}
}
