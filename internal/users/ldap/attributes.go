package ldap

import (
	"slices"
	"strings"

	"github.com/go-ldap/ldap/v3"
	"github.com/google/uuid"

	"sojourn/internal/users/factor"
	"sojourn/internal/users/identity"
)

// profileAttributes returns the profile and group attributes that are read by default.
func profileAttributes() []string {
	return []string{"cn", "sn", "givenName", "mail", "telephoneNumber", "preferredLanguage", "isMemberOf", "memberOf"}
}

// authenticatorAttributes returns the attributes that hold a user's authenticators. A login gets
// weaker if one of them is mistaken for absent, so their absence is verified: see markUnreadable.
func authenticatorAttributes() []string {
	return []string{string(factor.OATH), string(factor.WebAuthn), string(factor.Push), string(factor.Bound), identity.AttributeQuestions}
}

// securityAttributes returns the authenticator attributes and the related ones: the users' MFA
// choices, remembered devices and identity provider links.
func securityAttributes() []string {
	related := []string{factor.OATH.ChoiceAttribute(), factor.WebAuthn.ChoiceAttribute(), factor.Push.ChoiceAttribute(), string(factor.Profiles)}
	return slices.Concat(authenticatorAttributes(), related, identity.LinkAttributes())
}

// attributesToRead returns the attributes that are copied into identities: the defaults, the
// configured ones and the writable ones.
func (c Config) attributesToRead() []string {
	writable := slices.DeleteFunc(slices.Clone(c.Writable), func(name string) bool {
		isLock := slices.ContainsFunc(c.statusAttributes(), func(l statusAttribute) bool { return strings.EqualFold(l.name, name) })
		return isLock || isPasswordAttribute(name) || containsFold([]string{lockoutAttribute, passwordSetAttribute}, name)
	})
	var all []string
	for _, name := range slices.Concat(profileAttributes(), securityAttributes(), c.Attributes, writable) {
		if !containsFold(all, name) && !containsFold(c.IgnoredAttributes, name) {
			all = append(all, name)
		}
	}
	return all
}

// canonicalName converts an LDAP attribute description to the attribute name used in an identity.
// LDAP names are case-insensitive and an identity's are not, so the attributes that Sojourn
// interprets get Sojourn's spelling. Options such as ";x-old" are dropped only from the attributes
// for second factors and identity provider links: "mail;x-old" is not the user's email address.
func canonicalName(description string) string {
	base, _, _ := strings.Cut(description, ";")
	for _, name := range securityAttributes() {
		if strings.EqualFold(name, base) {
			return name
		}
	}
	for _, name := range profileAttributes() {
		if strings.EqualFold(name, description) {
			return name
		}
	}
	return description
}

// Attributes in which LDAP servers store an entry's stable ID.
const (
	uuidAttribute = "entryUUID"  // RFC 4530; identity.Identity.AccountID reads the same attribute
	guidAttribute = "objectGUID" // Active Directory
)

// idAttributes returns the attributes that may hold the stable ID, in order of preference.
// entryUUID is first because only the server can write it. On a server that has it, the others
// may be ordinary attributes that were copied from another directory.
func idAttributes() []string {
	return []string{uuidAttribute, guidAttribute, "nsUniqueId", "ipaUniqueID"}
}

// stableID returns the ID of an entry that survives renames and is never reused, or "" if the
// server shows none.
func stableID(e *ldap.Entry) string {
	for _, name := range idAttributes() {
		id := e.GetEqualFoldAttributeValue(name)
		if name == guidAttribute {
			id = formatGUID([]byte(id))
		}
		if id != "" {
			return strings.ToLower(id)
		}
	}
	return ""
}

// formatGUID returns a binary GUID as Windows displays it, or "" if raw is not a GUID. The first
// three fields are stored little-endian.
func formatGUID(raw []byte) string {
	id, err := uuid.FromBytes(raw)
	if err != nil {
		return ""
	}
	slices.Reverse(id[0:4])
	slices.Reverse(id[4:6])
	slices.Reverse(id[6:8])
	return id.String()
}
