package keycloak

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"

	"sojourn/internal/users/userfile"
)

// maxValueBytes is the maximum size of one field of a realm, such as its list of clients. The list
// of users may have any size.
const maxValueBytes = 256 << 20

// Realm is one realm of an export.
type Realm struct {
	Name string
	// UserFiles names the files that have users of the realm.
	UserFiles []string

	fields       map[string]any // everything except the users
	usersNeedMFA bool           // whether a user has the required action to enroll a second factor
}

// Export collects the realms in the files of an export. The zero value is empty.
type Export struct {
	Realms []*Realm
}

var errNotExport = errors.New(`not a Keycloak export: expected an object with "realm", or a list of such objects, as "kc.sh export" writes it`)

// AddFile reads one file: a realm, a list of realms, or a file of users from a directory export.
func (e *Export) AddFile(name string, file io.Reader) error {
	limited := &io.LimitedReader{R: file, N: maxValueBytes}
	r := fileReader{json.NewDecoder(limited), limited}
	err := e.readFile(name, r)
	switch _, isSyntax := errors.AsType[*json.SyntaxError](err); {
	case err != nil && limited.N == 0:
		return fmt.Errorf("a field is larger than the maximum of %d MiB", maxValueBytes>>20)
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
		return errors.New("the file ends too early: export the realm again")
	case isSyntax:
		return fmt.Errorf("invalid JSON after byte %d: %w", r.InputOffset(), err)
	}
	return err
}

// fileReader decodes JSON with a limit on the size of each value.
type fileReader struct {
	*json.Decoder
	limited *io.LimitedReader
}

func (r fileReader) decode(dst any) error {
	r.limited.N = maxValueBytes
	return r.Decode(dst)
}

// readItems calls read for each item of the list or object that has just been opened, and consumes
// its end.
func (r fileReader) readItems(read func() error) error {
	for r.More() {
		if err := read(); err != nil {
			return err
		}
	}
	_, err := r.Token()
	return err
}

// expect consumes the next token, which must be the given delimiter.
func (r fileReader) expect(delimiter json.Delim) error {
	token, err := r.Token()
	if err == nil && token != delimiter {
		return errNotExport
	}
	return err
}

func (e *Export) readFile(name string, r fileReader) error {
	open, err := r.Token()
	switch {
	case err != nil:
		return err
	case open == json.Delim('{'):
		err = e.readRealm(name, r)
	case open == json.Delim('['):
		err = r.readItems(func() error {
			if err := r.expect('{'); err != nil {
				return err
			}
			return e.readRealm(name, r)
		})
	default:
		return errNotExport
	}
	if err == nil && r.More() {
		return errNotExport
	}
	return err
}

// readRealm reads the rest of a realm object, and merges it with the other parts of the same realm.
func (e *Export) readRealm(file string, r fileReader) error {
	part := &Realm{fields: map[string]any{}}
	if err := r.readItems(func() error { return part.readField(file, r) }); err != nil {
		return err
	}
	if part.Name, _ = part.fields["realm"].(string); part.Name == "" {
		return errNotExport
	}
	index := slices.IndexFunc(e.Realms, func(other *Realm) bool { return other.Name == part.Name })
	if index < 0 {
		e.Realms = append(e.Realms, part)
		return nil
	}
	known := e.Realms[index]
	if known.hasSettings() && part.hasSettings() {
		return fmt.Errorf("the realm %.80q is in the export twice: remove one copy", part.Name)
	}
	maps.Copy(known.fields, part.fields)
	known.UserFiles, known.usersNeedMFA = slices.Compact(append(known.UserFiles, part.UserFiles...)), known.usersNeedMFA || part.usersNeedMFA
	return nil
}

// hasSettings reports whether more than the realm's users has been read.
func (realm *Realm) hasSettings() bool {
	for name := range realm.fields {
		if name != "realm" && name != "federatedUsers" {
			return true
		}
	}
	return false
}

// readField reads one field of a realm. From the list of users, it retains only the facts that affect
// the realm's settings.
func (realm *Realm) readField(file string, r fileReader) error {
	token, err := r.Token()
	if err != nil {
		return err
	}
	name, _ := token.(string) // an object key is always a string
	if name != "users" && name != "federatedUsers" {
		var value any
		err := r.decode(&value)
		realm.fields[name] = value
		return err
	}
	if err := r.expect('['); err != nil {
		return err
	}
	if r.More() && name == "users" {
		realm.UserFiles = []string{file}
	} else if r.More() {
		realm.fields[name] = true
	}
	return r.readItems(func() error {
		var user struct{ RequiredActions []string }
		err := r.decode(&user)
		realm.usersNeedMFA = realm.usersNeedMFA || slices.ContainsFunc(user.RequiredActions, userfile.IsEnrollmentAction)
		if _, isInvalidUser := errors.AsType[*json.UnmarshalTypeError](err); isInvalidUser {
			return nil // the import of the users reports it
		}
		return err
	})
}
