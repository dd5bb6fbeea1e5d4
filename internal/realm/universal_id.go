package realm

import (
	"encoding/hex"
	"slices"
	"strings"
	"unicode/utf8"
)

// userOUSeparator separates the user from the realm's DN in a universal ID.
const userOUSeparator = ",ou=user,"

// UniversalID returns AM's cross-realm identifier for a user, the DN "id=<name>,ou=user,<realm
// DN>". As in AM, the user name is lowercased. A dotted capital I keeps its dot, so İpek and ipek
// remain different users.
func (n Name) UniversalID(username, suffix string) string {
	return userRDN(username) + userOUSeparator + n.DN(suffix)
}

// clientOUSeparator separates an OAuth client, which AM calls an agent, from the realm's DN.
const clientOUSeparator = ",ou=agent,"

// ClientUniversalID returns AM's cross-realm identifier for an OAuth client or an agent's profile.
func (n Name) ClientUniversalID(clientID, suffix string) string {
	return "id=" + escapeDN(clientID) + clientOUSeparator + n.DN(suffix)
}

// ParseAuthor returns the name under which the history lists the user or OAuth client with a universal
// ID, and its realm. A client's name starts with "client/", which no local username can. Any other ID
// is returned unchanged, without a realm.
func ParseAuthor(id string) (author string, home Name) {
	name, realmDN, ok := ParseUniversalID(id)
	if !ok {
		name, realmDN, ok = ParseUniversalID(strings.Replace(id, clientOUSeparator, userOUSeparator, 1))
		name = "client/" + name
	}
	if !ok {
		return id, ""
	}
	home, _ = ParseDN(realmDN) // the realm stays empty if its DN is invalid
	return name, home
}

// userRDN returns the first component of a user's universal ID.
func userRDN(username string) string {
	return "id=" + escapeDN(strings.ToLower(strings.ReplaceAll(username, "İ", "i\u0307")))
}

// RenameUniversalID returns the universal ID of the named user in the realm of the universal ID id.
func RenameUniversalID(id, username string) string {
	_, realmDN, _ := strings.Cut(id, userOUSeparator)
	return userRDN(username) + userOUSeparator + realmDN
}

// DN returns the realm's distinguished name below the base DN suffix, as AM writes it in the DNs
// that identify users (universal IDs). For Root it is suffix itself. For /alpha/eu it is
// "o=eu,ou=services,o=alpha,ou=services,<suffix>".
func (n Name) DN(suffix string) string {
	var b strings.Builder
	for _, part := range slices.Backward(n.Segments()) {
		b.WriteString("o=")
		b.WriteString(escapeDN(part))
		b.WriteString(",ou=services,")
	}
	b.WriteString(suffix)
	return b.String()
}

// IsSameUser reports whether two universal IDs identify the same user, ignoring case and DN
// escaping. Members that use the earliest cluster protocol versions send unescaped IDs. In the user
// names that those versions allow, only "+" and "#" need escaping.
func IsSameUser(a, b string) bool {
	return strings.EqualFold(a, b) || strings.EqualFold(UnescapeUniversalID(a), UnescapeUniversalID(b))
}

// UnescapeUniversalID removes the DN escapes from the username in a universal ID, AM's DN for a
// user ("id=<name>,ou=user,<realm DN>"). The earliest cluster protocol versions use this unescaped
// form. The result is only for comparison and must not be parsed.
func UnescapeUniversalID(id string) string {
	user, realmDN, ok := strings.Cut(id, userOUSeparator)
	if !ok || !strings.Contains(user, `\`) {
		return id
	}
	if plain, ok := unescapeDN(user); ok {
		return plain + userOUSeparator + realmDN
	}
	return id
}

// ParseUniversalID splits a universal ID, AM's DN for a user ("id=<name>,ou=user,<realm DN>"), into
// the unescaped username, with its case preserved, and the realm's DN. It also accepts IDs whose
// special characters are not escaped.
func ParseUniversalID(id string) (username, realmDN string, ok bool) {
	user, realmDN, found := strings.Cut(id, userOUSeparator)
	if !found {
		user, found = strings.CutSuffix(id, strings.TrimSuffix(userOUSeparator, ","))
	}
	value, isID := strings.CutPrefix(user, "id=")
	username, ok = unescapeDN(value)
	return username, realmDN, ok && found && isID && username != ""
}

// groupOUSeparator separates a group from the realm's DN.
const groupOUSeparator = ",ou=group,"

// ParseGroupID is like ParseUniversalID, for AM's DN of a group ("id=<name>,ou=group,<realm DN>").
func ParseGroupID(id string) (name, realmDN string, ok bool) {
	if !strings.Contains(id, groupOUSeparator) {
		return "", "", false
	}
	return ParseUniversalID(strings.Replace(id, groupOUSeparator, userOUSeparator, 1))
}

// GroupID is the inverse of ParseGroupID.
func GroupID(name, realmDN string) string { return "id=" + escapeDN(name) + groupOUSeparator + realmDN }

// ParseDN returns the realm that a distinguished name refers to: /alpha/eu for
// o=eu,o=alpha,ou=services,dc=am, and / for dc=am. ou=services may follow each realm component or
// only the last one.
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

// DNComponents returns the components of a distinguished name (RFC 4514), such as "cn=Sales, EU",
// with their escapes decoded. It returns at least one. A component with an invalid escape stays as it is.
func DNComponents(dn string) []string {
	var components []string
	for part := range splitDN(dn) {
		if plain, ok := unescapeDN(part); ok {
			part = plain
		}
		components = append(components, part)
	}
	return components
}

// splitDN returns an iterator over the components of a distinguished name, splitting at unescaped
// commas.
func splitDN(dn string) func(yield func(string) bool) {
	return func(yield func(string) bool) {
		start := 0
		for i := 0; i < len(dn); i++ {
			switch dn[i] {
			case '\\':
				i++
			case ',':
				if !yield(dn[start:i]) {
					return
				}
				start = i + 1
			}
		}
		yield(dn[start:])
	}
}

// dnSpecialChars are the characters to escape in a distinguished name (RFC 4514, section 2.4). The
// RFC allows an unescaped "=", but AM escapes it.
const dnSpecialChars = `"+,;<=>\`

// escapeDN escapes an attribute value for use in a distinguished name (RFC 4514).
func escapeDN(value string) string {
	if !strings.ContainsAny(value, dnSpecialChars+" #\x00") {
		return value
	}
	var b strings.Builder
	for i := range len(value) {
		c := value[i]
		switch {
		case c == 0:
			b.WriteString(`\00`)
			continue
		case strings.IndexByte(dnSpecialChars, c) >= 0, c == '#' && i == 0, c == ' ' && (i == 0 || i == len(value)-1):
			b.WriteByte('\\')
		}
		b.WriteByte(c)
	}
	return b.String()
}

// unescapeDN decodes an attribute value of a distinguished name (RFC 4514). A backslash must
// precede a special character or two hexadecimal digits. ok is false for other escapes, or if the
// result is not valid UTF-8.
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
		case i < len(value) && strings.IndexByte(dnSpecialChars+" #", value[i]) >= 0:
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
