package identity

import (
	"slices"
	"strings"
)

// AttributeLinks lists the user's accounts at external identity providers, in the format of
// realm.IdentityProvider.LinkID. Write access to this attribute is enough to take over the account.
const AttributeLinks = "aliasList"

// LinkAttributes returns the attributes that hold identity provider links: AttributeLinks, and the
// attribute that AM uses when it runs without IDM.
func LinkAttributes() []string { return []string{AttributeLinks, "iplanet-am-user-alias-list"} }

// IsLinkAttribute reports whether an attribute holds links to identity providers.
func IsLinkAttribute(attribute string) bool {
	return slices.ContainsFunc(LinkAttributes(), func(name string) bool { return strings.EqualFold(name, attribute) })
}

// Links returns the IDs of the user's linked accounts at external identity providers, sorted and
// without duplicates. Each has the form "<provider name>-<subject>".
func (i Identity) Links() (links []string) {
	for name, values := range i.Attributes {
		if IsLinkAttribute(name) {
			links = append(links, values...)
		}
	}
	slices.Sort(links)
	return slices.Compact(links)
}
