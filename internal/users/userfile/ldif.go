package userfile

import (
	"bytes"
	"encoding/base64"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strings"
	"unicode/utf8"

	"sojourn/internal/users/identity"
)

// maxLDIFBytes is the maximum size of an LDIF file, which is held in memory.
const maxLDIFBytes = 2000 << 20

const reasonBinary = "the value is binary"

// firstLines returns the lines at the start of a file, without comments and blank lines.
func firstLines(prefix []byte) (lines []string) {
	inComment := false
	for line := range bytes.Lines(prefix) {
		inComment = line[0] == '#' || inComment && line[0] == ' ' // LDIF folds long comments
		if text := strings.TrimRight(string(line), " \t\r\n"); text != "" && !inComment {
			lines = append(lines, text)
		}
	}
	return lines
}

// isLDIF reports whether a file starts with "dn:", or with the version line of LDIF.
func isLDIF(prefix []byte) bool {
	lines := firstLines(prefix)
	if len(lines) == 0 {
		return false
	}
	name, value, ok := strings.Cut(strings.ToLower(lines[0]), ":")
	return ok && (name == "dn" || name == "version" && strings.TrimSpace(value) == "1")
}

// readLDIF yields the users in an LDIF file (RFC 2849). It reads the file twice, first for the
// groups. On failure, it also returns the file offset of the error.
func (r *Reader) readLDIF() (offset int64, err error) {
	r.report.Format = formatLDIF
	data, err := r.readRest(maxLDIFBytes)
	if err != nil {
		return r.source.offset, err
	}
	firstLine := r.source.lineNumber(r.source.offset)
	groups := newLDIFGroups()
	for _, lines := range ldifRecords(data) {
		if slices.ContainsFunc(lines, mayStartGroup) {
			if fields, err := parseLDIFRecord(lines); err == nil {
				groups.add(fields)
			}
		}
	}
	for lastLine, lines := range ldifRecords(data) {
		fields, err := parseLDIFRecord(lines)
		if result := valuesOf(fields, "result"); len(result) > 0 && valuesOf(fields, "dn") == nil && !strings.HasPrefix(result[0], "0 ") {
			r.report.warn(fmt.Sprintf("the file is incomplete, because ldapsearch ended with %.60q: export the rest too", result[0]))
		}
		var d decoded
		if err == nil {
			d, err = r.decodeLDIFEntry(fields, groups)
		}
		// A record without a DN is the version header, a comment or the trailer that ldapsearch prints.
		if isMetadata := errors.Is(err, ErrNotUser) && valuesOf(fields, "dn") == nil; !isMetadata && !r.emit(d, firstLine+lastLine, err) {
			break
		}
	}
	return 0, nil
}

// ldifRecords yields the unfolded lines of each record, with the index of the record's last line.
// Blank lines separate records.
func ldifRecords(data []byte) iter.Seq2[int, [][]byte] {
	return func(yield func(int, [][]byte) bool) {
		var record [][]byte
		index := -1
		for line := range bytes.Lines(data) {
			index++
			text := slices.Clip(bytes.TrimRight(line, "\r\n")) // clipped, so that unfolding copies instead of overwriting data
			switch {
			case len(bytes.TrimSpace(text)) == 0:
				if len(record) > 0 && !yield(index-1, record) {
					return
				}
				record = nil
			case text[0] == ' ' && len(record) > 0:
				record[len(record)-1] = append(record[len(record)-1], text[1:]...)
			default:
				record = append(record, text)
			}
		}
		if len(record) > 0 {
			yield(index, record)
		}
	}
}

// parseLDIFRecord converts the unfolded lines of an LDIF record to fields, in their original order.
// Attribute names are case-insensitive. Syntax errors name only the attribute, because the value
// may be a password.
func parseLDIFRecord(lines [][]byte) (fields []field, err error) {
	position := map[string]int{}
	for _, line := range lines {
		if line[0] == '#' || string(line) == "-" {
			continue
		}
		name, value, err := parseLDIFLine(string(line))
		if err != nil {
			return nil, err
		}
		index, seen := position[strings.ToLower(name)]
		switch {
		case seen && strings.EqualFold(name, "dn"):
			return nil, errors.New("the record has several dn lines: separate entries with an empty line")
		case !seen:
			index, position[strings.ToLower(name)] = len(fields), len(fields)
			fields = append(fields, field{name: name, unreadable: reasonBinary})
		}
		if !isBinary(value) {
			fields[index].values, fields[index].unreadable = append(fields[index].values, value), ""
		}
	}
	return fields, nil
}

func parseLDIFLine(line string) (name, value string, err error) {
	name, value, ok := strings.Cut(line, ":")
	switch {
	case !ok:
		return "", "", errors.New(`a line has no colon; expected "attribute: value", or a leading space on a continuation line`)
	case strings.HasPrefix(value, "<"):
		return "", "", fmt.Errorf("%s: references to other files are not supported; include the value itself", name)
	case strings.HasPrefix(value, ":"):
		raw, err := base64.StdEncoding.DecodeString(strings.Join(strings.Fields(value[1:]), ""))
		if err != nil {
			return "", "", fmt.Errorf("%s: invalid base64", name)
		}
		return name, string(raw), nil
	}
	if value = strings.TrimSpace(value); strings.EqualFold(name, "changetype") && !strings.EqualFold(value, "add") {
		return "", "", fmt.Errorf("LDIF change records (%.20s) are not supported; export the entries instead", value)
	}
	return name, value, nil
}

// isBinary reports whether a value is not text.
func isBinary(value string) bool {
	return !utf8.ValidString(value) || strings.ContainsFunc(value, func(r rune) bool { return r < ' ' && !strings.ContainsRune("\t\r\n", r) })
}

// decodeLDIFEntry converts an LDIF entry to a user. It returns ErrNotUser for entries such as groups.
// An entry without an objectClass is a user if it has a username attribute.
func (r *Reader) decodeLDIFEntry(fields []field, groups *ldifGroups) (decoded, error) {
	classes := objectClasses(fields)
	if len(classes) > 0 && !isPersonClass(classes) || len(classes) == 0 && !slices.ContainsFunc(fields, func(f field) bool { return r.canNameUser(f.name) }) {
		return decoded{}, ErrNotUser
	}
	u := r.newEntry()
	if groups.ownsToken(fields) {
		u.lostFactors, r.namesFactors = []string{"OTP token"}, true
	}
	if memberships := groups.groupsOf(fields); len(memberships) > 0 {
		f := field{name: "group entries"}
		if targets, isMapped := r.mapping.find(f.name); isMapped && len(targets) == 0 {
			u.leaveOut(f, reasonDropped)
		} else {
			u.addGroups(memberships...)
			u.store(f, "groups")
		}
	}
	d, err := u.decodeForeign(fields)
	if ids := d.Attributes[identity.AttributeID]; len(ids) > 0 {
		d.SourceID = strings.ToLower(ids[0]) // package ldap also converts stable IDs to lower case
		delete(d.Attributes, identity.AttributeID)
	}
	return d, err
}

// valuesOf returns the values of the field with the given case-insensitive name.
func valuesOf(fields []field, name string) []string {
	if index := slices.IndexFunc(fields, func(f field) bool { return strings.EqualFold(f.name, name) }); index >= 0 {
		return fields[index].values
	}
	return nil
}

// objectClasses returns an entry's object classes in lower case. Microsoft's csvde joins them with
// semicolons.
func objectClasses(fields []field) []string {
	return strings.FieldsFunc(strings.ToLower(strings.Join(valuesOf(fields, "objectClass"), ";")), func(r rune) bool { return r == ';' })
}

func hasAny(list []string, wanted ...string) bool {
	return slices.ContainsFunc(list, func(s string) bool { return slices.Contains(wanted, s) })
}

// isPersonClass reports whether an entry with these object classes is a user, and not a container,
// group or computer.
func isPersonClass(classes []string) bool {
	return hasAny(classes, "person", "organizationalperson", "inetorgperson", "user", "account", "posixaccount", "inetuser") && !hasAny(classes, "computer", "contact")
}
