package forwardauth

import (
	"errors"
	"slices"
	"strings"

	"sojourn/cts/session"
	"sojourn/http/api"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// mapsGroups reports whether a custom header carries the user's groups. A session property named
// "groups" takes precedence, as a session property does for every custom header.
func mapsGroups(m realm.AttributeMapping, sess session.Session) bool {
	return m.Attribute == "groups" && sess.Property(m.Attribute) == ""
}

// listGroups returns the user's current groups as a comma-separated header value, in which a comma
// within a name is percent-encoded. For a user who is in no group, it returns the attribute "groups",
// as release 0.3.0 did. It loads the user only if a custom header needs the groups.
func (g *Guard) listGroups(r *api.Request, sess session.Session, settings *realm.Settings) (string, error) {
	if !slices.ContainsFunc(settings.ForwardHeaders, func(m realm.AttributeMapping) bool { return mapsGroups(m, sess) }) {
		return "", nil
	}
	user, err := g.User(r.Context(), sess.Principal.Realm, sess.Principal.Username)
	if err != nil && !errors.Is(err, identity.ErrNotFound) {
		return "", err
	}
	groups := user.Groups()
	if len(groups) == 0 {
		return escapeHeaderValue(strings.Join(user.Attributes["groups"], ",")), nil
	}
	for n, group := range groups {
		groups[n] = strings.ReplaceAll(escapeHeaderValue(group), ",", "%2C")
	}
	return strings.Join(groups, ","), nil
}
