package identity

import (
	"slices"
	"strings"
)

// AttributeUnverifiedEmail lists the email addresses that the user entered but has not verified.
// All other addresses were verified, or came from an administrator, an import or an LDAP directory.
const AttributeUnverifiedEmail = "sojournUnverifiedMail"

// EmailVerified reports whether an email address of the user counts as verified.
func (i Identity) EmailVerified(address string) bool {
	return !slices.ContainsFunc(i.Attributes[AttributeUnverifiedEmail], func(other string) bool { return strings.EqualFold(other, address) })
}
