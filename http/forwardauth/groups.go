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

// listGroups returns the user's groups as a header value.
// For a user who is in no group, it returns the attribute "groups",
// as release 0.3.0 did.
func listGroups(user identity.Identity) string {
	groups := user.Groups()
	if len(groups) == 0 {
		return escapeHeaderValue(strings.Join(user.Attributes["groups"], ","))
	}
	return joinHeaderValues(groups)
}

// joinHeaderValues returns a comma-separated header value, in which a comma within an element is percent-encoded.
func joinHeaderValues(values []string) string {
	escaped := make([]string, len(values))
	for i, value := range values {
		escaped[i] = strings.ReplaceAll(escapeHeaderValue(value), ",", "%2C")
	}
	return strings.Join(escaped, ",")
}
