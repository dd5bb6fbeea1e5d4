package userfile

import (
	"bytes"
	"slices"
	"strings"

	"sojourn/internal/users/identity"
)

// ldifGroups indexes the entries of an LDIF file that refer to users: groups and OTP tokens. The
// lists hold the distinguished names of groups.
type ldifGroups struct {
	byMember  map[string][]string // the key is normalizeDN of a user or of a nested group
	byUID     map[string][]string // the key is a memberUid of a posixGroup
	byGID     map[string][]string // the key is the gidNumber of a posixGroup
	hasTokens map[string]bool     // the key is normalizeDN of a user who owns a FreeIPA OTP token
}

func newLDIFGroups() *ldifGroups {
	return &ldifGroups{map[string][]string{}, map[string][]string{}, map[string][]string{}, map[string]bool{}}
}

// mayStartGroup reports whether an LDIF line shows that its record may be a group or a token. It
// saves parsing the entries of users twice.
func mayStartGroup(line []byte) bool {
	const attribute = "objectclass:"
	if len(line) <= len(attribute) || !bytes.EqualFold(line[:len(attribute)], []byte(attribute)) {
		return false
	}
	class := bytes.ToLower(line[len(attribute):])
	return bytes.Contains(class, []byte("group")) || bytes.Contains(class, []byte("ipatoken"))
}

// add indexes an LDIF entry: by its group members if the entry is a group, or by its owner if the entry
// is an OTP token.
func (g *ldifGroups) add(fields []field) {
	for _, owner := range valuesOf(fields, "ipatokenOwner") {
		g.hasTokens[normalizeDN(owner)] = true
	}
	classes, dn := objectClasses(fields), valuesOf(fields, "dn")
	if len(dn) == 0 || isPersonClass(classes) || !hasAny(classes, "groupofnames", "groupofuniquenames", "groupofmembers", "groupofentries", "posixgroup", "group") {
		return
	}
	for _, f := range fields {
		attribute, _, _ := strings.Cut(strings.ToLower(f.name), ";") // Active Directory writes member;range=0-1499
		for _, value := range f.values {
			switch attribute {
			case "member", "uniquemember":
				member, _, _ := strings.Cut(value, "#'") // a uniqueMember may end with a bit string
				g.byMember[normalizeDN(member)] = append(g.byMember[normalizeDN(member)], dn[0])
			case "memberuid":
				g.byUID[value] = append(g.byUID[value], dn[0])
			case "gidnumber":
				g.byGID[value] = append(g.byGID[value], dn[0])
			}
		}
	}
}

// groupsOf returns the distinguished names of a user's groups, including the groups that contain those
// groups. It stops as soon as it has found more groups than an import can grant.
func (g *ldifGroups) groupsOf(user []field) (groups []string) {
	first := func(name string) string { return strings.Join(valuesOf(user, name), ",") }
	queue := slices.Concat(g.byMember[normalizeDN(first("dn"))], g.byUID[first("uid")], g.byGID[first("gidNumber")])
	seen := map[string]bool{}
	for ; len(queue) > 0 && len(groups) <= identity.MaxGrantedGroups; queue = queue[1:] {
		if group := queue[0]; !seen[group] {
			seen[group] = true
			groups, queue = append(groups, group), append(queue, g.byMember[normalizeDN(group)]...)
		}
	}
	return groups
}

// ownsToken reports whether a separate entry holds a second factor of the user.
func (g *ldifGroups) ownsToken(user []field) bool {
	return len(g.hasTokens) > 0 && g.hasTokens[normalizeDN(strings.Join(valuesOf(user, "dn"), ","))]
}
