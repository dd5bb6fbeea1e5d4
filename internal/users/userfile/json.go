package userfile

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
)

// jsonFile is a file of JSON: any number of users, of lists of users, and of objects that
// have such a list.
type jsonFile struct {
	*file
	decoder *json.Decoder
	skipped int64 // blanks that the decoder has not seen
}

func (f *file) json() (offset int64, err error) {
	j := &jsonFile{file: f, decoder: json.NewDecoder(f.source), skipped: f.source.offset}
	for more := true; more && err == nil; {
		more, err = j.value()
	}
	if errors.Is(err, io.EOF) {
		err = nil
	}
	return j.ahead(), err
}

// read is the offset up to which the text was decoded.
func (f *jsonFile) read() int64 { return f.skipped + f.decoder.InputOffset() }

// ahead is the offset of the first byte behind that which is more than a blank.
func (f *jsonFile) ahead() int64 {
	rest, _ := io.ReadAll(f.decoder.Buffered()) // from memory
	return f.read() + int64(len(rest)-len(bytes.TrimLeft(rest, " \t\r\n")))
}

// token reads the next one, which may be as long as an entry.
func (f *jsonFile) token() (json.Token, error) {
	f.source.left = MaxEntry
	return f.decoder.Token()
}

func (f *jsonFile) more() bool {
	f.source.left = MaxEntry
	return f.decoder.More()
}

// value reads one value of the top level, and reports whether more entries are wanted. The
// end of the file is io.EOF.
func (f *jsonFile) value() (more bool, err error) {
	switch open, err := f.token(); {
	case err != nil:
		return false, err
	case open == json.Delim('['):
		more, err := f.list()
		return more, cut(err)
	case open != json.Delim('{'):
		return false, errNoUsers
	}
	more, err = f.object()
	return more, cut(err)
}

// cut makes the end of the file within an entry the fault that it is.
func cut(err error) error {
	if errors.Is(err, io.EOF) {
		return io.ErrUnexpectedEOF
	}
	return err
}

// isList knows the members in which answers and exports have their users: AM's and IDM's,
// Keycloak's and Cognito's, those of SCIM, of Django's API, of Microsoft Graph.
func isList(name string) bool {
	return slices.Contains([]string{"result", "users", "resources", "results", "value"}, strings.ToLower(name))
}

// object reads the rest of an object: a user, or what has a list of users. What stands
// beside the list may be of any length.
func (f *jsonFile) object() (more bool, err error) {
	begin, answer := f.read()-1, false
	for f.more() {
		name, err := f.token()
		if err != nil {
			return false, err
		}
		open, err := f.token()
		if err != nil {
			return false, err
		}
		if key, _ := name.(string); open == json.Delim('[') && isList(key) {
			answer = true
			if more, err := f.list(); err != nil || !more {
				return false, err
			}
		} else if err := f.skip(open); err != nil {
			return false, err
		}
	}
	if _, err := f.token(); err != nil || answer {
		return err == nil, err
	}
	text := f.source.text(begin, f.read())
	if text == nil {
		return f.take(User{}, f.read(), errEntryTooLong), nil
	}
	u, err := f.decode(text)
	return f.take(u, f.read(), err), nil
}

// skip reads the rest of a value that has begun with open.
func (f *jsonFile) skip(open json.Token) error {
	for depth := depthOf(open); depth > 0; {
		next, err := f.token()
		if err != nil {
			return err
		}
		depth += depthOf(next)
	}
	return nil
}

func depthOf(t json.Token) int {
	switch t {
	case json.Delim('{'), json.Delim('['):
		return 1
	case json.Delim('}'), json.Delim(']'):
		return -1
	}
	return 0
}

// list reads the users up to the closing bracket.
func (f *jsonFile) list() (more bool, err error) {
	for f.more() {
		var text json.RawMessage
		if err := f.decoder.Decode(&text); err != nil {
			return false, err
		}
		u, err := f.decode(text)
		if !f.take(u, f.read(), err) {
			return false, nil
		}
	}
	_, err = f.token()
	return err == nil, err
}

func (f *jsonFile) decode(text json.RawMessage) (User, error) {
	members, err := object(text)
	if err != nil {
		return User{}, err
	}
	return decodeEntry(members, f.now)
}

// member is one of an object, or one column of a table.
type member struct {
	name  string
	value json.RawMessage
}

// object reads an object's members in order and refuses one that comes twice,
// of which encoding/json would silently take the last.
func object(raw json.RawMessage) ([]member, error) {
	d := json.NewDecoder(bytes.NewReader(raw))
	if open, err := d.Token(); err != nil || open != json.Delim('{') {
		return nil, errors.New("expected a user as a JSON object")
	}
	var members []member
	seen := map[string]bool{}
	for d.More() {
		key, err := d.Token()
		if err != nil {
			return nil, err
		}
		name, _ := key.(string) // a member's name always is one
		if seen[name] {
			return nil, fmt.Errorf("duplicate field %q", name)
		}
		seen[name] = true
		var value json.RawMessage
		if err := d.Decode(&value); err != nil {
			return nil, err
		}
		members = append(members, member{name, value})
	}
	if _, err := d.Token(); err != nil && !errors.Is(err, io.EOF) {
		return nil, err
	}
	return members, nil
}
