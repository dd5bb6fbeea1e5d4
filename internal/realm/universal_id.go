package realm

import (
	"encoding/hex"
	"slices"
	"strings"
	"unicode/utf8"
)

// ofUsers stands between a user and its realm in a universal id.
const ofUsers = ",ou=user,"

// UniversalID is AM's name for a user across realms, a distinguished name:
// "id=<name>,ou=user,<realm DN>". AM lower-cases the user's name in it. A capital I
// with a dot keeps it: İpek and ipek are two users.
func (n Name) UniversalID(username, suffix string) string {
	return "id=" + escapeDN(strings.ToLower(strings.ReplaceAll(username, "İ", "i\u0307"))) + ofUsers + n.DN(suffix)
}

// DN is the realm's distinguished name below suffix, as AM writes it in
// universal ids: the suffix itself for Root, else
// "o=eu,ou=services,o=alpha,ou=services,<suffix>"; the innermost realm first.
func (n Name) DN(suffix string) string {
	var b strings.Builder
	for _, part := range slices.Backward(n.Parts()) {
		b.WriteString("o=")
		b.WriteString(escapeDN(part))
		b.WriteString(",ou=services,")
	}
	b.WriteString(suffix)
	return b.String()
}

// SameUser reports whether two universal ids are one user's: without case, and
// however they are escaped. Ids of members of the first protocols have no
// escapes; the names that they know need none but for "+" and "#".
func SameUser(a, b string) bool {
	return strings.EqualFold(a, b) || strings.EqualFold(PlainID(a), PlainID(b))
}

// PlainID is a universal id without its escapes. It is what the first protocols
// between members have in the place of a universal id, and is to be compared,
// not read.
func PlainID(id string) string {
	user, in, ok := strings.Cut(id, ofUsers)
	if !ok || !strings.Contains(user, `\`) {
		return id
	}
	if plain, ok := unescapeDN(user); ok {
		return plain + ofUsers + in
	}
	return id
}

// ParseUniversalID reads the user's name out of a universal id, in the case that
// it has there, and the realm's distinguished name. An id without escapes, where
// they are due, is read as it is meant.
func ParseUniversalID(id string) (username, in string, ok bool) {
	user, in, found := strings.Cut(id, ofUsers)
	if !found {
		user, found = strings.CutSuffix(id, strings.TrimSuffix(ofUsers, ","))
	}
	value, isID := strings.CutPrefix(user, "id=")
	username, ok = unescapeDN(value)
	return username, in, ok && found && isID && username != ""
}

// ParseDN reads a realm's distinguished name, with ou=services behind each part
// or once behind all of them: /alpha/eu for o=eu,o=alpha,ou=services,dc=am, and /
// for dc=am.
func ParseDN(dn string) (Name, bool) {
	var parts []string
	for part := range splitDN(dn) {
		value, isRealm := strings.CutPrefix(part, "o=")
		if !isRealm {
			if part != "ou=services" {
				break
			}
			continue
		}
		plain, ok := unescapeDN(value)
		if !ok || plain == "" || strings.Contains(plain, "/") {
			return "", false
		}
		parts = append(parts, plain)
	}
	slices.Reverse(parts)
	path, err := Parse(strings.Join(parts, "/"))
	return path, err == nil
}

// splitDN yields the parts of a distinguished name between commas that no
// backslash stands before.
func splitDN(dn string) func(yield func(string) bool) {
	return func(yield func(string) bool) {
		begin := 0
		for i := 0; i < len(dn); i++ {
			switch dn[i] {
			case '\\':
				i++
			case ',':
				if !yield(dn[begin:i]) {
					return
				}
				begin = i + 1
			}
		}
		yield(dn[begin:])
	}
}

// specialInDN have a meaning of their own in a distinguished name (RFC 4514,
// section 2.4). "=" may stand as it is; AM escapes it.
const specialInDN = `"+,;<=>\`

// escapeDN writes a value into a distinguished name.
func escapeDN(value string) string {
	if !strings.ContainsAny(value, specialInDN+" #\x00") {
		return value
	}
	var b strings.Builder
	for i := range len(value) {
		c := value[i]
		switch {
		case c == 0:
			b.WriteString(`\00`)
			continue
		case strings.IndexByte(specialInDN, c) >= 0, c == '#' && i == 0, c == ' ' && (i == 0 || i == len(value)-1):
			b.WriteByte('\\')
		}
		b.WriteByte(c)
	}
	return b.String()
}

// unescapeDN reads a value out of a distinguished name: a backslash stands before
// a character that is meant as such, or before two hexadecimal digits of a byte.
// ok is false for anything else, and for what is not UTF-8 then.
func unescapeDN(value string) (plain string, ok bool) {
	if !strings.Contains(value, `\`) {
		return value, utf8.ValidString(value)
	}
	b := make([]byte, 0, len(value))
	for i := 0; i < len(value); i++ {
		if value[i] != '\\' {
			b = append(b, value[i])
			continue
		}
		i++
		switch {
		case i < len(value) && strings.IndexByte(specialInDN+" #", value[i]) >= 0:
			b = append(b, value[i])
		case i+1 < len(value):
			octet, err := hex.DecodeString(value[i : i+2])
			if err != nil {
				return "", false
			}
			b = append(b, octet...)
			i++
		default:
			return "", false
		}
	}
	return string(b), utf8.Valid(b)
}
