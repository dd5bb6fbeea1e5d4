package record

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"reflect"
	"strconv"
	"strings"
	"time"

	"sojourn/cts/session"
	"sojourn/cts/token"
	"sojourn/internal/octets"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// Every value in the store but present starts with the version of its form, which
// each kind of record counts for itself. A release reads every version up to its
// own. Since all members store the same bytes, a record is written in a new version
// only for a command that older releases do not take.
const (
	sessionVersion    = 1
	accessVersion     = 1
	originVersion     = 1
	identityVersion   = 1
	changeVersion     = 1
	documentVersion   = 1
	tokenVersion      = 1
	denialVersion     = 1
	userDenialVersion = 1
)

// AppendSession writes a session in the form that commands and records share.
func AppendSession(b []byte, s session.Session) []byte {
	f := write(b)
	f.session(&s)
	return f.Bytes()
}

// ReadSession reads what AppendSession wrote. It keeps no reference to b, and
// allocates four times at most: the texts of a session are parts of one.
func ReadSession(b []byte) (s session.Session, err error) {
	f := read(b)
	f.session(&s)
	return s, f.Finish()
}

func (f *form) session(s *session.Session) {
	f.SerializeBytes(s.ID[:])
	f.SerializeBytes(s.Journey[:])
	f.time(&s.Created)
	f.time(&s.LastAccess)
	f.Serialize(&s.Policy.MaxSession, &s.Policy.MaxIdle, &s.Policy.TouchInterval, &s.AuthLevel, &s.Admin)
	if !f.IsEncoding() {
		f.ShareStrings()
	}
	f.Serialize((*string)(&s.Principal.Realm), &s.Principal.Username, &s.Principal.UniversalID)
	list(f, &s.Trees, math.MaxInt32, 1, func(tree *string) { f.Serialize(tree) })
	f.strings(&s.Properties)
}

// open starts reading a record whose newest version is given.
func open(what string, newest byte, value []byte) (form, error) { //nolint:unparam // each kind of record counts its versions for itself
	f := form{Codec: octets.NewDecoder(value, ErrMalformed)}
	var version byte
	if f.Serialize(&version); f.Err() != nil {
		return f, f.Err()
	}
	return f, CheckVersion(what, version, newest)
}

// begin starts writing a record of about so many bytes.
func begin(version byte, size int) form { //nolint:unparam // as above
	return form{Codec: octets.NewEncoder(append(make([]byte, 0, size), version), ErrMalformed)}
}

// sessionHead is the length of version and index, before the session.
const sessionHead = 1 + 8

// sessionRecord is the value under SessionKey: version, index, session.
func sessionRecord(index uint64, s session.Session) []byte {
	f := begin(sessionVersion, 256)
	f.SerializeUint64(&index)
	f.session(&s)
	return f.Bytes()
}

// DecodeSession reads the value under SessionKey: the session as it was
// created, and the index of the log entry that created it. Use WithAccess to
// add the latest access.
func DecodeSession(value []byte) (s session.Session, index uint64, err error) {
	f, err := open("a session", sessionVersion, value)
	if err != nil {
		return s, 0, err
	}
	f.SerializeUint64(&index)
	f.session(&s)
	return s, index, f.Finish()
}

// access is the value under AccessKey: when a session was accessed last, and
// the minute under which the expiry index has it.
type access struct {
	at     time.Time
	minute uint64
}

func (a *access) pass(f *form) {
	f.time(&a.at)
	f.SerializeUint64(&a.minute)
}

func (a access) record() []byte {
	f := begin(accessVersion, 17)
	a.pass(&f)
	return f.Bytes()
}

func decodeAccess(value []byte) (a access, err error) {
	f, err := open("a last access time", accessVersion, value)
	if err != nil {
		return a, err
	}
	a.pass(&f)
	return a, f.Finish()
}

// WithAccess returns s with the latest access that the value under AccessKey
// tells.
func WithAccess(s session.Session, value []byte) (session.Session, error) {
	a, err := decodeAccess(value)
	if err != nil {
		return s, err
	}
	return s.Touched(a.at), nil
}

// origin is the value under JourneyKey: the session that a journey created.
type origin struct {
	session session.ID
	index   uint64
	minute  uint64 // in the expiry index; 0 while the session lives
}

func (o *origin) pass(f *form) {
	f.SerializeBytes(o.session[:])
	f.SerializeUint64(&o.index, &o.minute)
}

func (o origin) record() []byte {
	f := begin(originVersion, 33)
	o.pass(&f)
	return f.Bytes()
}

func decodeOrigin(value []byte) (o origin, err error) {
	f, err := open("a journey's session", originVersion, value)
	if err != nil {
		return o, err
	}
	o.pass(&f)
	return o, f.Finish()
}

// AppendIdentity writes an identity in the form that commands and records
// share: JSON, since it gains fields more often than it is written.
func AppendIdentity(b []byte, i identity.Identity) ([]byte, error) {
	text, err := json.Marshal(i)
	if err != nil {
		return b, fmt.Errorf("encode identity %q: %w", i.Name, err)
	}
	if len(i.UnknownFields) == 0 {
		return append(b, text...), nil
	}
	later, err := json.Marshal(i.UnknownFields) // in the order of its names: the same bytes everywhere
	if err != nil {
		return b, fmt.Errorf("encode identity %q: %w", i.Name, err)
	}
	b = append(b, text[:len(text)-1]...)
	b = append(b, ',')
	return append(b, later[1:]...), nil
}

// identity passes an identity to the end of what holds it.
func (f *form) identity(i *identity.Identity) {
	if !f.IsEncoding() {
		if f.Err() != nil {
			return
		}
		var b []byte
		f.SerializeRest(&b)
		now, err := decodeIdentity(b)
		if err != nil {
			f.Abort(err)
		}
		*i = now
		return
	}
	b, err := AppendIdentity(nil, *i)
	if err != nil {
		f.Abort(err)
	}
	start := len(f.Bytes())
	f.SerializeRest(&b)
	f.bound("an identity", start, MaxRecord)
}

// DecodeIdentity reads the value under IdentityKey.
func DecodeIdentity(value []byte) (identity.Identity, error) {
	r, err := open("an identity", identityVersion, value)
	if err != nil {
		return identity.Identity{}, err
	}
	return decodeIdentity(r.Bytes())
}

func decodeIdentity(text []byte) (identity.Identity, error) {
	var i identity.Identity
	strict := json.NewDecoder(bytes.NewReader(text))
	strict.DisallowUnknownFields()
	if strict.Decode(&i) == nil && strict.InputOffset() == int64(len(text)) {
		return i, nil
	}
	i = identity.Identity{}
	if err := json.Unmarshal(text, &i); err != nil {
		return i, malformed("identity: %v", err)
	}
	if err := json.Unmarshal(text, &i.UnknownFields); err != nil {
		return i, malformed("identity: %v", err)
	}
	maps.DeleteFunc(i.UnknownFields, func(name string, _ json.RawMessage) bool { return identityHas(name) })
	return i, nil
}

// identityHas reports whether a name in JSON is that of a field of an identity.
func identityHas(name string) bool {
	for field := range reflect.TypeFor[identity.Identity]().Fields() {
		if known, _, _ := strings.Cut(field.Tag.Get("json"), ","); strings.EqualFold(known, name) {
			return true
		}
	}
	return false
}

// DecodeKept reads the value under ChangeKey: what is remembered beside the key.
func DecodeKept(value []byte) ([]byte, error) {
	r, err := open("a change", changeVersion, value)
	if err != nil {
		return nil, err
	}
	kept := r.Bytes()
	if len(kept) > MaxKept {
		return nil, malformed("the stored result of a change has %d bytes", len(kept))
	}
	return append([]byte(nil), kept...), nil
}

func (f *form) document(d *realm.Document) {
	f.Serialize((*string)(&d.Kind), (*string)(&d.Realm), &d.ID, &d.Rev)
	f.bytes("a document", (*[]byte)(&d.Body), realm.MaxDocumentBytes)
	if _, err := strconv.ParseUint(d.Rev, 10, 64); err != nil {
		f.Fail("revision %q is not a number", d.Rev)
	}
}

// DecodeDocument reads the value under DocumentKey.
func DecodeDocument(value []byte) (realm.Document, error) {
	r, err := open("a document", documentVersion, value)
	if err != nil {
		return realm.Document{}, err
	}
	var d realm.Document
	r.document(&d)
	return d, r.Finish()
}

// OpenPair reads a key and its value: a session.Session, an identity.Identity or a
// realm.Document, and nil for all else. An error means that this release cannot read it. A store
// is only restored from pairs that it can.
func OpenPair(p Pair) (holds any, err error) {
	if len(p.Key) == 0 {
		return nil, malformed("an empty key")
	}
	switch p.Key[0] {
	case tagSession:
		holds, _, err = DecodeSession(p.Value)
	case tagAccess:
		_, err = decodeAccess(p.Value)
	case tagJourney:
		_, err = decodeOrigin(p.Value)
	case tagIdentity:
		holds, err = DecodeIdentity(p.Value)
	case tagDocument:
		holds, err = DecodeDocument(p.Value)
	case tagDenial:
		_, err = DecodeDenial(p.Value)
	case tagUserDenial:
		_, err = decodeUserDenial(p.Value)
	case tagToken:
		_, err = DecodeToken(0, token.ID{}, p.Value)
	case tagUser, tagDue, tagIndex:
		if d, ok := ParseDue(p.Key); ok && d.Kind == DueChange {
			_, err = DecodeKept(p.Value)
			break
		}
		if len(p.Value) != 1 || p.Value[0] != present {
			err = malformed("an index key with a value of %d bytes", len(p.Value))
		}
	default:
		err = malformed("a key of unknown kind %q", p.Key[0])
	}
	return holds, err
}
