package identity

import (
	"slices"
	"strings"
)

// AttributeLinks says who the owner of an account is at identity providers: see realm.IdentityProvider.Link.
// Who may write it may let anybody in.
const AttributeLinks = "aliasList"

// LinkAttributes are that, and what an AM without IDM has in its place.
func LinkAttributes() []string { return []string{AttributeLinks, "iplanet-am-user-alias-list"} }

// HasLinks reports whether an attribute is one of these.
func HasLinks(attribute string) bool {
	return slices.ContainsFunc(LinkAttributes(), func(name string) bool { return strings.EqualFold(name, attribute) })
}

// Links are all that i has.
func (i Identity) Links() (all []string) {
	for name, values := range i.Attributes {
		if HasLinks(name) {
			all = append(all, values...)
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}
