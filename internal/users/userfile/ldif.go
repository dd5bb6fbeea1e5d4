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

// isLDIF reports whether the file's first line, ignoring comments and blank lines, starts with
// "dn:" or "version:".
func (r *fileReader) isLDIF() bool {
	prefix, _ := r.buffered.Peek(sniffBytes) // the error only means that the file is shorter than sniffBytes
	for line := range bytes.Lines(prefix) {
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

// readLDIF yields the users in an LDIF file (RFC 2849), whose records are separated by blank lines.
// On failure, it also returns the file offset of the error.
func (r *fileReader) readLDIF() (offset int64, err error) {
	lines := bufio.NewReader(r.source)
	next, lastLine := r.source.offset, int64(0) // file offsets of the next line and of the last non-blank line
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
			lastLine = next
		}
		next += int64(len(line))
		switch {
		case text == "":
			if len(record) > 0 {
				u, parseErr := r.parseLDIFRecord(record)
				if isMetadata := errors.Is(parseErr, ErrNotUser) && !slices.ContainsFunc(record, isDNLine); !isMetadata && !r.emit(u, lastLine, parseErr) {
					return lastLine, nil
				}
			}
			record, r.source.remaining = nil, MaxEntryBytes
		case text[0] == ' ' && len(record) > 0:
			record[len(record)-1] += text[1:]
		default:
			record = append(record, text)
		}
		if err != nil && text == "" {
			return lastLine, nil
		}
	}
}

// isDNLine reports whether a line is the "dn:" line that starts an LDIF entry. A record without one
// is the version header, a comment or the trailer that ldapsearch prints.
func isDNLine(line string) bool {
	name, _, _ := strings.Cut(line, ":")
	return strings.EqualFold(name, "dn")
}

// parseLDIFRecord converts the unfolded lines of an LDIF record to a user. It returns ErrNotUser
// for entries such as groups. Syntax errors name only the attribute, because the value may be a
// password.
func (r *fileReader) parseLDIFRecord(lines []string) (User, error) {
	var entry rawEntry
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
		entry.add(name, value)
	}
	if !entry.isPerson() {
		return User{}, ErrNotUser
	}
	u, err := entry.toUser(r)
	if ids := u.Attributes[identity.AttributeID]; len(ids) > 0 {
		u.DirectoryID = strings.ToLower(ids[0]) // package ldap also converts stable IDs to lower case
		delete(u.Attributes, identity.AttributeID)
	}
	return u, err
}

// rawEntry collects the multi-valued attributes of one LDIF record or CSV row, in their original
// order.
type rawEntry struct {
	names   []string
	values  [][]string
	skipped []string // names of attributes that cannot be imported, such as binary ones
}

// add appends a value to an attribute, whose name is case-insensitive. A binary value is recorded
// as skipped instead.
func (entry *rawEntry) add(name, value string) {
	isControl := func(r rune) bool { return r < ' ' && !strings.ContainsRune("\t\r\n", r) }
	if !utf8.ValidString(value) || strings.ContainsFunc(value, isControl) {
		entry.skipped = append(entry.skipped, name)
		return
	}
	index := slices.IndexFunc(entry.names, func(known string) bool { return strings.EqualFold(known, name) })
	if index < 0 {
		entry.names, entry.values = append(entry.names, name), append(entry.values, nil)
		index = len(entry.names) - 1
	}
	entry.values[index] = append(entry.values[index], value)
}

func (entry *rawEntry) valuesOf(name string) []string {
	index := slices.IndexFunc(entry.names, func(known string) bool { return strings.EqualFold(known, name) })
	if index < 0 {
		return nil
	}
	return entry.values[index]
}

// isPerson reports whether the entry is a user and not a container, group or computer. An entry
// without an objectClass is a user if it has a username attribute.
func (entry *rawEntry) isPerson() bool {
	classes := strings.Split(strings.ToLower(strings.Join(entry.valuesOf("objectClass"), ";")), ";") // Microsoft's csvde joins all object classes with semicolons
	hasClass := func(wanted ...string) bool {
		return slices.ContainsFunc(classes, func(class string) bool { return slices.Contains(wanted, class) })
	}
	if classes[0] == "" {
		return slices.ContainsFunc(entry.names, func(name string) bool { _, ok := usernameRank(name); return ok })
	}
	return hasClass("person", "organizationalperson", "inetorgperson", "user", "account", "posixaccount", "inetuser") && !hasClass("computer", "contact")
}

// toUser converts the attributes of an LDIF entry to a validated user, by the same field names as
// other systems' JSON exports. Skipped binary attributes are listed in the user's NotImported.
func (entry *rawEntry) toUser(r *fileReader) (User, error) {
	fields := make([]field, len(entry.names))
	for i, name := range entry.names {
		encoded, err := json.Marshal(entry.values[i])
		if err != nil {
			return User{}, err
		}
		fields[i] = field{name, encoded}
	}
	u, err := validateUser(decodeForeignUser(fields, r.now))
	u.NotImported = append(u.NotImported, entry.skipped...)
	return u, err
}
