package forwardauth

import (
	"strings"

	"sojourn/cts/session"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// mapsGroups reports whether a custom header carries the user's groups. A session property named
// "groups" takes precedence, as a session property does for every custom header.
func mapsGroups(m realm.AttributeMapping, sess session.Session, settings *realm.Settings) bool {
	return m.Attribute == "groups" && trustedProperty(sess, settings, m.Attribute) == ""
}

// listGroups returns the user's groups as a comma-separated header value, in which a comma
// within a name is percent-encoded. For a user who is in no group, it returns the attribute "groups",
// as release 0.3.0 did.
func listGroups(user identity.Identity) string {
	groups := user.Groups()
	if len(groups) == 0 {
		return escapeHeaderValue(strings.Join(user.Attributes["groups"], ","))
	}
	for n, group := range groups {
		groups[n] = strings.ReplaceAll(escapeHeaderValue(group), ",", "%2C")
	}
	return strings.Join(groups, ",")
}
