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

// jsonReader reads users from a JSON file. The file may contain any sequence of users, lists of
// users, and objects that contain a list of users.
type jsonReader struct {
	*fileReader
	decoder *json.Decoder
	skipped int64 // bytes of leading whitespace consumed before the decoder started
}

// readJSON yields all users in a JSON file. On failure, it also returns the file offset of the
// error.
func (r *fileReader) readJSON() (offset int64, err error) {
	j := &jsonReader{fileReader: r, decoder: json.NewDecoder(r.source), skipped: r.source.offset}
	for more := true; more && err == nil; {
		more, err = j.readTopLevelValue()
	}
	if errors.Is(err, io.EOF) {
		err = nil
	}
	return j.nextTokenOffset(), err
}

// decodedOffset returns the file offset up to which the input has been decoded.
func (r *jsonReader) decodedOffset() int64 { return r.skipped + r.decoder.InputOffset() }

// nextTokenOffset returns the file offset of the first non-whitespace byte that has not been
// decoded yet.
func (r *jsonReader) nextTokenOffset() int64 {
	rest, _ := io.ReadAll(r.decoder.Buffered()) // reading an in-memory buffer cannot fail
	return r.decodedOffset() + int64(len(rest)-len(bytes.TrimLeft(rest, " \t\r\n")))
}

// token returns the next JSON token, which may be up to MaxEntryBytes long.
func (r *jsonReader) token() (json.Token, error) {
	r.source.remaining = MaxEntryBytes
	return r.decoder.Token()
}

func (r *jsonReader) more() bool {
	r.source.remaining = MaxEntryBytes
	return r.decoder.More()
}

// readTopLevelValue reads one top-level JSON object or list and yields its users. It reports
// whether the consumer wants more users, and returns io.EOF at the end of the file.
func (r *jsonReader) readTopLevelValue() (more bool, err error) {
	switch open, err := r.token(); {
	case err != nil:
		return false, err
	case open == json.Delim('['):
		more, err := r.readUserList()
		return more, unexpectedEOF(err)
	case open != json.Delim('{'):
		return false, errUnknownFormat
	}
	more, err = r.readObject()
	return more, unexpectedEOF(err)
}

// unexpectedEOF converts io.EOF to io.ErrUnexpectedEOF, for a file that ends in the middle of a
// value.
func unexpectedEOF(err error) error {
	if errors.Is(err, io.EOF) {
		return io.ErrUnexpectedEOF
	}
	return err
}

// isUserListField reports whether a JSON field holds the list of users in an export or API response
// of AM, IDM, Keycloak, Cognito, SCIM, Django or Microsoft Graph.
func isUserListField(name string) bool {
	return slices.Contains([]string{"result", "users", "resources", "results", "value"}, strings.ToLower(name))
}

// readObject reads the rest of a JSON object after its opening brace. The object is either one user
// or a wrapper around a list of users. A wrapper's other fields are skipped and may have any size.
func (r *jsonReader) readObject() (more bool, err error) {
	start, hasUserList := r.decodedOffset()-1, false
	for r.more() {
		name, err := r.token()
		if err != nil {
			return false, err
		}
		open, err := r.token()
		if err != nil {
			return false, err
		}
		if key, _ := name.(string); open == json.Delim('[') && isUserListField(key) {
			hasUserList = true
			if more, err := r.readUserList(); err != nil || !more {
				return false, err
			}
		} else if err := r.skipValue(open); err != nil {
			return false, err
		}
	}
	if _, err := r.token(); err != nil || hasUserList {
		return err == nil, err
	}
	raw := r.source.bytesBetween(start, r.decodedOffset())
	if raw == nil {
		return r.emit(User{}, r.decodedOffset(), errEntryTooLong), nil
	}
	u, err := r.decodeUser(raw)
	return r.emit(u, r.decodedOffset(), err), nil
}

// skipValue consumes the rest of a JSON value, given its first token, which the caller has already
// read.
func (r *jsonReader) skipValue(open json.Token) error {
	for depth := depthChange(open); depth > 0; {
		next, err := r.token()
		if err != nil {
			return err
		}
		depth += depthChange(next)
	}
	return nil
}

// depthChange returns 1 for a token that opens an object or list, -1 for one that closes it, and
// otherwise 0.
func depthChange(t json.Token) int {
	switch t {
	case json.Delim('{'), json.Delim('['):
		return 1
	case json.Delim('}'), json.Delim(']'):
		return -1
	}
	return 0
}

// readUserList yields the users of a JSON list, up to and including the closing bracket. It reports
// whether the consumer wants more users.
func (r *jsonReader) readUserList() (more bool, err error) {
	for r.more() {
		var raw json.RawMessage
		if err := r.decoder.Decode(&raw); err != nil {
			return false, err
		}
		u, err := r.decodeUser(raw)
		if !r.emit(u, r.decodedOffset(), err) {
			return false, nil
		}
	}
	_, err = r.token()
	return err == nil, err
}

func (r *jsonReader) decodeUser(raw json.RawMessage) (User, error) {
	fields, err := parseObject(raw)
	if err != nil {
		return User{}, err
	}
	return decodeEntry(fields, r.now)
}

// field is a named value of an entry: a JSON object field, an LDIF attribute or a CSV column.
type field struct {
	name  string
	value json.RawMessage
}

// parseObject returns the fields of a JSON object in order. It rejects duplicate names, for which
// encoding/json would silently use the last value.
func parseObject(raw json.RawMessage) ([]field, error) {
	d := json.NewDecoder(bytes.NewReader(raw))
	if open, err := d.Token(); err != nil || open != json.Delim('{') {
		return nil, errors.New("expected a user as a JSON object")
	}
	var fields []field
	seen := map[string]bool{}
	for d.More() {
		key, err := d.Token()
		if err != nil {
			return nil, err
		}
		name, _ := key.(string) // an object key is always a string
		if seen[name] {
			return nil, fmt.Errorf("duplicate field %q", name)
		}
		seen[name] = true
		var value json.RawMessage
		if err := d.Decode(&value); err != nil {
			return nil, err
		}
		fields = append(fields, field{name, value})
	}
	if _, err := d.Token(); err != nil && !errors.Is(err, io.EOF) {
		return nil, err
	}
	return fields, nil
}
