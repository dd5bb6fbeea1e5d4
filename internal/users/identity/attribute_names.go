package identity

import (
	"strings"
	"unicode"
)

// StoredAttributeName returns the attribute in which Sojourn stores a field that other systems and
// operators know by a common name, such as "mail" for "email" and "givenName" for "First Name".
// Case, spaces and punctuation are ignored. For any other field, it returns the name unchanged and
// false.
func StoredAttributeName(name string) (stored string, known bool) {
	switch FoldAttributeName(name) {
	case "mail", "email", "emails", "emailaddress", "useremail", "mailaddress", "primaryemail":
		return AttributeEmail, true
	case "givenname", "firstname":
		return "givenName", true
	case "sn", "lastname", "familyname", "surname":
		return "sn", true
	case "cn", "name", "fullname", "formatted":
		return "cn", true
	case "displayname":
		return "displayName", true
	case "telephonenumber", "phone", "phonenumber", "phonenumbers":
		return "telephoneNumber", true
	case "ismemberof", "groups", "group":
		return "isMemberOf", true
	case "preferredlocale":
		return "preferredLocale", true
	case "preferredlanguage":
		return "preferredLanguage", true
	case "uid":
		return "uid", true
	}
	return name, false
}

// FoldAttributeName returns the letters and digits of name in lowercase, so that different
// spellings of a field name compare equal.
func FoldAttributeName(name string) string {
	return strings.Map(func(r rune) rune {
		if !unicode.IsLetter(r) && !unicode.IsDigit(r) {
			return -1
		}
		return unicode.ToLower(r)
	}, name)
}
