package userfile

import (
	"bufio"
	"bytes"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode/utf8"

	"sojourn/internal/users/identity"
)

// isLDIF looks at the first line that is no comment.
func (f *file) isLDIF() bool {
	ahead, _ := f.head.Peek(lookAhead) // shorter in a small file
	for line := range bytes.Lines(ahead) {
		name, _, ok := bytes.Cut(line, []byte(":"))
		if word := strings.ToLower(string(name)); ok && (word == "dn" || word == "version") {
			return true
		}
		if len(bytes.TrimSpace(line)) > 0 && line[0] != '#' {
			return false
		}
	}
	return false
}

// ldif reads the records of a directory (RFC 2849), which blank lines part.
func (f *file) ldif() (offset int64, err error) {
	lines := bufio.NewReader(f.source)
	next, at := f.source.offset, int64(0) // offsets of the next line, and of the last one with text
	var record []string
	for {
		line, err := lines.ReadString('\n')
		if err != nil && !errors.Is(err, io.EOF) {
			return next, err
		}
		text := strings.TrimRight(line, "\r\n")
		if strings.TrimSpace(text) == "" {
			text = ""
		} else {
			at = next
		}
		next += int64(len(line))
		switch {
		case text == "":
			if len(record) > 0 {
				u, fault := f.directoryEntry(record)
				if remark := errors.Is(fault, ErrNobody) && !slices.ContainsFunc(record, isName); !remark && !f.take(u, at, fault) {
					return at, nil
				}
			}
			record, f.source.left = nil, MaxEntry
		case text[0] == ' ' && len(record) > 0:
			record[len(record)-1] += text[1:]
		default:
			record = append(record, text)
		}
		if err != nil && text == "" {
			return at, nil
		}
	}
}

// isName knows the line that each entry begins with. What has none is the version, a comment or
// what ldapsearch says at the end.
func isName(line string) bool {
	name, _, _ := strings.Cut(line, ":")
	return strings.EqualFold(name, "dn")
}

// directoryEntry reads the lines of a record. Their errors name the attribute alone: a value may
// be a password.
func (f *file) directoryEntry(lines []string) (User, error) {
	var t tuple
	for _, line := range lines {
		name, value, ok := strings.Cut(line, ":")
		switch {
		case line[0] == '#', line == "-":
			continue
		case !ok:
			return User{}, errors.New(`a line has no colon; expected "attribute: value", or a leading space on a continuation line`)
		case strings.HasPrefix(value, "<"):
			return User{}, fmt.Errorf("%s: references to other files are not supported; include the value itself", name)
		case strings.HasPrefix(value, ":"):
			raw, err := base64.StdEncoding.DecodeString(strings.TrimSpace(value[1:]))
			if err != nil {
				return User{}, fmt.Errorf("%s: invalid base64", name)
			}
			value = string(raw)
		default:
			value = strings.TrimSpace(value)
		}
		if strings.EqualFold(name, "changetype") && !strings.EqualFold(value, "add") {
			return User{}, fmt.Errorf("LDIF change records (%.20s) are not supported; export the entries instead", value)
		}
		t.add(name, value)
	}
	if !t.isPerson() {
		return User{}, ErrNobody
	}
	u, err := t.user(f)
	if ids := u.Attributes[identity.AttributeID]; len(ids) > 0 {
		u.DirectoryID = strings.ToLower(ids[0]) // as for a user of an LDAP directory
		delete(u.Attributes, identity.AttributeID)
	}
	return u, err
}

// tuple is a user as names and texts, of which a name may have several.
type tuple struct {
	names  []string
	values [][]string
	binary []string // names of what is no text
}

func (t *tuple) add(name, value string) {
	isControl := func(r rune) bool { return r < ' ' && !strings.ContainsRune("\t\r\n", r) }
	if !utf8.ValidString(value) || strings.ContainsFunc(value, isControl) {
		t.binary = append(t.binary, name)
		return
	}
	at := slices.IndexFunc(t.names, func(known string) bool { return strings.EqualFold(known, name) })
	if at < 0 {
		t.names, t.values = append(t.names, name), append(t.values, nil)
		at = len(t.names) - 1
	}
	t.values[at] = append(t.values[at], value)
}

func (t *tuple) of(name string) []string {
	at := slices.IndexFunc(t.names, func(known string) bool { return strings.EqualFold(known, name) })
	if at < 0 {
		return nil
	}
	return t.values[at]
}

// isPerson tells people from the folders, groups and machines beside them.
func (t *tuple) isPerson() bool {
	classes := strings.Split(strings.ToLower(strings.Join(t.of("objectClass"), ";")), ";") // csvde has all in one
	is := func(some ...string) bool {
		return slices.ContainsFunc(classes, func(class string) bool { return slices.Contains(some, class) })
	}
	if classes[0] == "" {
		return slices.ContainsFunc(t.names, func(name string) bool { _, ok := nameRank(name); return ok })
	}
	return is("person", "organizationalperson", "inetorgperson", "user", "account", "posixaccount", "inetuser") && !is("computer", "contact")
}

func (t *tuple) user(f *file) (User, error) {
	members := make([]member, len(t.names))
	for i, name := range t.names {
		text, err := json.Marshal(t.values[i])
		if err != nil {
			return User{}, err
		}
		members[i] = member{name, text}
	}
	u, err := checked(decodeForeign(members, f.now))
	u.Missed = append(u.Missed, t.binary...)
	return u, err
}
