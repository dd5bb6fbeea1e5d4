package identity

import (
	"slices"
	"time"
)

// withName returns the identity under a new username. An account of release 0.1.0 keeps its stable ID,
// which was derived from the old name. If the uid attribute equals the old name, it is changed too.
func (i Identity) withName(name string, now time.Time) Identity {
	if i.AccountID() == "" {
		i = i.WithID(i.DerivedID(), now)
	}
	if uid := i.Attributes["uid"]; len(uid) == 1 && SameName(uid[0], i.Name) {
		i = SetAttributes{Attributes: map[string][]string{"uid": {name}}}.apply(i)
	}
	i.Name = name
	return i
}

// NameAfterEmailChange returns the name that an account should get when its attributes change from
// before to after, or "" to keep its name. An account whose username is its email address is renamed
// when that address is replaced by a verified one. The old address is then free for its next owner.
func NameAfterEmailChange(before, after Identity) string {
	isName := func(address string) bool { return SameAddress(address, before.Name) }
	addresses := after.Values(AttributeEmail)
	had := slices.ContainsFunc(before.Values(AttributeEmail), isName)
	if before.InDirectory || !MayBeEmail(before.Name) || !had || slices.ContainsFunc(addresses, isName) {
		return ""
	}
	usable := slices.IndexFunc(addresses, func(address string) bool {
		return MayBeEmail(address) && after.EmailVerified(address) && CheckName(address) == nil
	})
	if usable < 0 {
		return ""
	}
	return NameForAddress(addresses[usable])
}
