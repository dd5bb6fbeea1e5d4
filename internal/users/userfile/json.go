package userfile

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"
	"strings"
)

// jsonReader reads users from a JSON file. The file may contain any sequence of users, lists of
// users, and objects that contain a list of users.
type jsonReader struct {
	*Reader
	decoder *json.Decoder
	skipped int64 // bytes of leading whitespace consumed before the decoder started
	// itemOffset is the file offset of the item of a top-level list that is being read, or zero.
	itemOffset int64

	selectedRealm string   // the Keycloak realm whose users were read
	otherRealms   []string // the Keycloak realms that were skipped
	hasNextPage   bool     // whether the last API response in the file refers to a further page
}

// readJSON yields all users in a JSON file. On failure, it also returns the file offset of the
// error.
func (r *Reader) readJSON() (offset int64, err error) {
	r.report.Format = formatJSON
	j := &jsonReader{Reader: r, decoder: json.NewDecoder(r.source), skipped: r.source.offset}
	for more := true; more && err == nil; {
		more, err = j.readTopLevelValue()
	}
	if errors.Is(err, io.EOF) {
		err = j.finish()
	}
	if j.itemOffset > 0 && errors.Is(err, io.ErrUnexpectedEOF) {
		return j.itemOffset, err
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
		more, err := r.readTopLevelList()
		return more, unexpectedEOF(err)
	case open != json.Delim('{'):
		return false, errUnknownFormat
	}
	more, err = r.readObject(false)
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
// of AM, IDM, Keycloak, Cognito, SCIM, Django, Google or Microsoft Graph.
func isUserListField(name string) bool {
	return slices.Contains([]string{"result", "users", "resources", "results", "value"}, strings.ToLower(name))
}

// jsonObject is what is known about an object while it is read. The object is a user, a wrapper
// around a list of users, or a Keycloak realm.
type jsonObject struct {
	inList      bool // whether the object is an item of a top-level list
	hasName     bool // whether it has a field that names a user
	hasUserList bool
	realm       string
	hasNextPage bool
}

// readObject reads the rest of a JSON object after its opening brace. A wrapper's other fields are
// skipped and may have any size.
func (r *jsonReader) readObject(inList bool) (more bool, err error) {
	start, object := r.decodedOffset()-1, jsonObject{inList: inList}
	for r.more() {
		if more, err := r.readObjectField(&object); err != nil || !more {
			return false, err
		}
	}
	if _, err := r.token(); err != nil {
		return false, err
	}
	raw := r.source.bytesBetween(start, r.decodedOffset())
	switch isRealm := object.realm != "" && !object.hasName; {
	case isRealm && !r.selectRealm(object):
		return true, nil
	case object.hasUserList:
		r.hasNextPage = object.hasNextPage
		return true, nil
	case isRealm:
		return false, fmt.Errorf(`the Keycloak realm %.80q has no users in this file: import its files NAME-users-N.json, or export it with "kc.sh export --users same_file"`, object.realm)
	case raw == nil:
		return r.emit(decoded{}, r.line(), errEntryTooLong), nil
	}
	d, err := r.decodeUser(raw)
	return r.emit(d, r.line(), err), nil
}

// readObjectField reads one field of an object, and yields its users if it is a list of users. It
// reports whether the consumer wants more users.
func (r *jsonReader) readObjectField(object *jsonObject) (more bool, err error) {
	name, err := r.token()
	if err != nil {
		return false, err
	}
	open, err := r.token()
	if err != nil {
		return false, err
	}
	key, _ := name.(string)
	switch {
	case object.hasName:
	case open == json.Delim('[') && isUserListField(key), open == json.Delim('{') && key == "users":
		if object.realm == "" && r.options.SourceRealm != "" {
			return false, errors.New(`cannot tell which realm these users belong to: put the field "realm" before "users", as Keycloak does`)
		}
		if target := r.options.ImplicitTarget; target != "" && object.realm != "" && !strings.EqualFold(path.Base(target), path.Base(object.realm)) {
			return false, fmt.Errorf("the users of the Keycloak realm %.80q would overwrite those of realm %s: name the target with --realm", object.realm, target)
		}
		if object.hasUserList = true; object.realm == "" || r.selectRealm(*object) {
			return r.readUserList(open == json.Delim('{'))
		}
	case key == "pagination" && open == json.Delim('{'): // authentik: the number of the next page, or zero
		page := jsonObject{}
		for r.more() && err == nil {
			_, err = r.readObjectField(&page)
		}
		if object.hasNextPage = page.hasNextPage; err == nil {
			_, err = r.token()
		}
		return err == nil, err
	case key == "realm":
		object.realm, _ = open.(string)
	case key == "federatedUsers" && r.more():
		r.report.warn("Keycloak's federatedUsers are not imported, because they belong to an external user store")
	case slices.Contains([]string{"pagedResultsCookie", "@odata.nextLink", "nextPageToken", "PaginationToken", "next"}, key):
		object.hasNextPage = open != nil && open != "" && open != 0.0
	default:
		object.hasName = key == "name" && !object.hasUserList || r.canNameUser(key) && key != "_id"
	}
	return true, r.skipValue(open)
}

// selectRealm reports whether to import the users of a Keycloak realm. The realms of a list are
// never merged, so the operator must select one.
func (r *jsonReader) selectRealm(object jsonObject) bool {
	selected := r.options.SourceRealm == object.realm
	if r.options.SourceRealm == "" {
		selected = !object.inList && (r.selectedRealm == "" || r.selectedRealm == object.realm)
	}
	if selected {
		r.selectedRealm = object.realm
	} else {
		r.otherRealms = appendNew(r.otherRealms, object.realm)
	}
	return selected
}

// finish reports what the file as a whole lacks.
func (r *jsonReader) finish() error {
	if r.hasNextPage {
		r.report.warn("the file is only one page of a longer list: fetch and import the other pages too")
	}
	switch {
	case r.options.SourceRealm != "" && r.selectedRealm == "":
		return fmt.Errorf("the file has no Keycloak realm %q, only %.80q", r.options.SourceRealm, r.otherRealms)
	case r.options.SourceRealm == "" && len(r.otherRealms) > 0:
		return fmt.Errorf("the file has the Keycloak realms %.80q: select one with --source-realm", r.otherRealms)
	}
	return nil
}

// line returns the number of the line up to which the input has been decoded.
func (r *jsonReader) line() int { return r.source.lineNumber(r.decodedOffset()) }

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

// readTopLevelList yields the users of a list whose items are users or Keycloak realms, up to and
// including the closing bracket. It reports whether the consumer wants more users.
func (r *jsonReader) readTopLevelList() (more bool, err error) {
	for more = true; more && err == nil && r.more(); {
		var open json.Token
		if open, err = r.token(); open == json.Delim('{') {
			r.itemOffset = r.decodedOffset()
			if more, err = r.readObject(true); err == nil {
				r.itemOffset = 0
			}
		} else if err == nil {
			err = r.skipValue(open)
			more = err == nil && r.emit(decoded{}, r.line(), errors.New("expected a user as a JSON object"))
		}
	}
	if more && err == nil {
		_, err = r.token()
	}
	return more && err == nil, err
}

// readUserList yields the users of a JSON list, up to and including the closing bracket. If byName
// is true, it reads an object whose keys are the usernames instead, as in Authelia's JSON. It
// reports whether the consumer wants more users.
func (r *jsonReader) readUserList(byName bool) (more bool, err error) {
	for r.more() {
		var name []field
		if byName {
			key, err := r.token()
			if err != nil {
				return false, err
			}
			name = []field{textField("userName", fmt.Sprint(key))}
		}
		var raw json.RawMessage
		if err := r.decoder.Decode(&raw); err != nil {
			return false, err
		}
		d, err := r.decodeUser(raw, name...)
		if !r.emit(d, r.line(), err) {
			return false, nil
		}
	}
	_, err = r.token()
	return err == nil, err
}

// decodeUser converts a JSON object, in Sojourn's or another system's format, to a user. known holds
// the fields that the file gives outside the object.
func (r *jsonReader) decodeUser(raw json.RawMessage, known ...field) (decoded, error) {
	fields, err := parseObject(raw)
	if err != nil {
		return decoded{}, err
	}
	if fields = append(known, fields...); r.isNativeFormat(fields) {
		return r.decodeNative(fields)
	}
	u := r.newEntry()
	if _, isMapped := r.mapping.targets["id"]; !isMapped {
		if u.SourceID = keycloakID(fields); u.SourceID != "" {
			u.store(field{name: "id"}, "user ID")
			fields = slices.DeleteFunc(fields, func(f field) bool { return f.name == "id" })
		}
	}
	return u.decodeForeign(fields)
}
