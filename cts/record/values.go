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
	"sojourn/internal/codec"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// Every stored value except presenceMarker starts with a format version, which is numbered
// separately for each kind of record. A release reads all versions up to its own. All members must
// store identical bytes, so a record is written in a new version only by a command that older
// releases reject.
const (
	sessionVersion     = 1
	accessVersion      = 1
	journeyLinkVersion = 1
	identityVersion    = 1
	changeVersion      = 1
	documentVersion    = 1
	tokenVersion       = 1
	revocationVersion  = 1
	cutoffVersion      = 1
)

// AppendSession appends a session to b, in the encoding that both raft commands and database values
// use.
func AppendSession(b []byte, s session.Session) []byte {
	c := newEncoder(b)
	c.serializeSession(&s)
	return c.Bytes()
}

// ReadSession decodes a session that AppendSession encoded. The result does not alias b. Decoding
// allocates at most four times, because all strings of the session share one allocation.
func ReadSession(b []byte) (s session.Session, err error) {
	c := newDecoder(b)
	c.serializeSession(&s)
	return s, c.Finish()
}

func (c *recordCodec) serializeSession(s *session.Session) {
	c.SerializeBytes(s.ID[:])
	c.SerializeBytes(s.Journey[:])
	c.serializeTime(&s.Created)
	c.serializeTime(&s.LastAccess)
	c.Serialize(&s.Policy.MaxSession, &s.Policy.MaxIdle, &s.Policy.TouchInterval, &s.AuthLevel, &s.Admin)
	if !c.IsEncoding() {
		c.ShareStrings()
	}
	c.Serialize((*string)(&s.Principal.Realm), &s.Principal.Username, &s.Principal.UniversalID)
	serializeList(c, &s.Trees, math.MaxInt32, 1, func(tree *string) { c.Serialize(tree) })
	c.serializeStringMap(&s.Properties)
}

// newRecordDecoder returns a decoder for a stored value, positioned after the version byte. It
// returns a *VersionError unless the version is between 1 and newest. what describes the record in
// the error message.
func newRecordDecoder(what string, newest byte, value []byte) (recordCodec, error) { //nolint:unparam // each kind of record has a separate version number
	c := recordCodec{Codec: codec.NewDecoder(value, ErrMalformed)}
	var version byte
	if c.Serialize(&version); c.Err() != nil {
		return c, c.Err()
	}
	return c, CheckVersion(what, version, newest)
}

// newRecordEncoder returns an encoder for a stored value that starts with the given version byte.
// capacity is the expected size in bytes.
func newRecordEncoder(version byte, capacity int) recordCodec { //nolint:unparam // each kind of record has a separate version number
	return recordCodec{Codec: codec.NewEncoder(append(make([]byte, 0, capacity), version), ErrMalformed)}
}

// sessionHeaderLen is the size of the version byte and raft index that precede the session in a
// stored value.
const sessionHeaderLen = 1 + 8

// encodeSessionRecord returns the value to store under a SessionKey: the format version, the raft
// index of the session's creation, and the session.
func encodeSessionRecord(index uint64, s session.Session) []byte {
	c := newRecordEncoder(sessionVersion, 256)
	c.SerializeUint64(&index)
	c.serializeSession(&s)
	return c.Bytes()
}

// DecodeSession decodes the value of a SessionKey and returns the session and the raft index at
// which it was created. Later access times are stored separately; use WithAccess to add them.
func DecodeSession(value []byte) (s session.Session, index uint64, err error) {
	c, err := newRecordDecoder("a session", sessionVersion, value)
	if err != nil {
		return s, 0, err
	}
	c.SerializeUint64(&index)
	c.serializeSession(&s)
	return s, index, c.Finish()
}

// accessRecord is the value of an AccessKey: the session's last access time, and the minute under
// which the expiry index lists the session.
type accessRecord struct {
	at     time.Time
	minute uint64
}

func (a *accessRecord) serialize(c *recordCodec) {
	c.serializeTime(&a.at)
	c.SerializeUint64(&a.minute)
}

func (a accessRecord) encode() []byte {
	c := newRecordEncoder(accessVersion, 17)
	a.serialize(&c)
	return c.Bytes()
}

// decodeAccess decodes the stored record of a session's last access time.
func decodeAccess(value []byte) (a accessRecord, err error) {
	c, err := newRecordDecoder("a last access time", accessVersion, value)
	if err != nil {
		return a, err
	}
	a.serialize(&c)
	return a, c.Finish()
}

// WithAccess decodes value, the stored value of an AccessKey, and returns s with that last access
// time.
func WithAccess(s session.Session, value []byte) (session.Session, error) {
	a, err := decodeAccess(value)
	if err != nil {
		return s, err
	}
	return s.WithLastAccess(a.at), nil
}

// journeyLink is the value of a JourneyKey. It links a login to the session that it created, so
// that a retry cannot create another session.
type journeyLink struct {
	session session.ID
	index   uint64
	minute  uint64 // minute in the expiry index; 0 until the session is deleted
}

func (link *journeyLink) serialize(c *recordCodec) {
	c.SerializeBytes(link.session[:])
	c.SerializeUint64(&link.index, &link.minute)
}

func (link journeyLink) encode() []byte {
	c := newRecordEncoder(journeyLinkVersion, 33)
	link.serialize(&c)
	return c.Bytes()
}

// decodeJourneyLink decodes the stored record that maps a login to the session that it created.
func decodeJourneyLink(value []byte) (link journeyLink, err error) {
	c, err := newRecordDecoder("a journey's session", journeyLinkVersion, value)
	if err != nil {
		return link, err
	}
	link.serialize(&c)
	return link, c.Finish()
}

// AppendIdentity appends a user to b, in the encoding that both raft commands and database values
// use. The encoding is JSON, because user records often gain fields and are rarely written. Unknown
// fields from newer releases are preserved.
func AppendIdentity(b []byte, user identity.Identity) ([]byte, error) {
	data, err := json.Marshal(user)
	if err != nil {
		return b, fmt.Errorf("encode identity %q: %w", user.Name, err)
	}
	if len(user.UnknownFields) == 0 {
		return append(b, data...), nil
	}
	unknownFields, err := json.Marshal(user.UnknownFields) // json.Marshal sorts map keys, so all members write identical bytes
	if err != nil {
		return b, fmt.Errorf("encode identity %q: %w", user.Name, err)
	}
	b = append(b, data[:len(data)-1]...)
	b = append(b, ',')
	return append(b, unknownFields[1:]...), nil
}

// serializeIdentity encodes or decodes a user as JSON without a length prefix, so the user must be
// the last item in the data.
func (c *recordCodec) serializeIdentity(user *identity.Identity) {
	if !c.IsEncoding() {
		if c.Err() != nil {
			return
		}
		var b []byte
		c.SerializeRest(&b)
		decoded, err := decodeIdentity(b)
		if err != nil {
			c.Abort(err)
		}
		*user = decoded
		return
	}
	b, err := AppendIdentity(nil, *user)
	if err != nil {
		c.Abort(err)
	}
	start := len(c.Bytes())
	c.SerializeRest(&b)
	c.checkSize("an identity", start, MaxRecordBytes)
}

// DecodeIdentity decodes the user record that is stored under an IdentityKey.
func DecodeIdentity(value []byte) (identity.Identity, error) {
	c, err := newRecordDecoder("an identity", identityVersion, value)
	if err != nil {
		return identity.Identity{}, err
	}
	return decodeIdentity(c.Bytes())
}

// decodeIdentity decodes a user from JSON. It saves fields that this release does not know in
// Identity.UnknownFields, so that rewriting the record does not lose them.
func decodeIdentity(data []byte) (identity.Identity, error) {
	var user identity.Identity
	strict := json.NewDecoder(bytes.NewReader(data))
	strict.DisallowUnknownFields()
	if strict.Decode(&user) == nil && strict.InputOffset() == int64(len(data)) {
		return user, nil
	}
	user = identity.Identity{}
	if err := json.Unmarshal(data, &user); err != nil {
		return user, malformedf("identity: %v", err)
	}
	if err := json.Unmarshal(data, &user.UnknownFields); err != nil {
		return user, malformedf("identity: %v", err)
	}
	maps.DeleteFunc(user.UnknownFields, func(name string, _ json.RawMessage) bool { return isIdentityField(name) })
	return user, nil
}

// isIdentityField reports whether name is the JSON name of a field of identity.Identity, ignoring
// case.
func isIdentityField(name string) bool {
	for field := range reflect.TypeFor[identity.Identity]().Fields() {
		if known, _, _ := strings.Cut(field.Tag.Get("json"), ","); strings.EqualFold(known, name) {
			return true
		}
	}
	return false
}

// DecodeChangeResult decodes the value of a ChangeKey and returns a copy of the result that was
// saved for retries of a change to a user.
func DecodeChangeResult(value []byte) ([]byte, error) {
	c, err := newRecordDecoder("a change", changeVersion, value)
	if err != nil {
		return nil, err
	}
	result := c.Bytes()
	if len(result) > MaxChangeResultBytes {
		return nil, malformedf("the stored result of a change has %d bytes", len(result))
	}
	return append([]byte(nil), result...), nil
}

func (c *recordCodec) serializeDocument(doc *realm.Document) {
	c.Serialize((*string)(&doc.Kind), (*string)(&doc.Realm), &doc.ID, &doc.Rev)
	c.serializeBoundedBytes("a document", (*[]byte)(&doc.Body), realm.MaxDocumentBytes)
	if _, err := strconv.ParseUint(doc.Rev, 10, 64); err != nil {
		c.Fail("revision %q is not a number", doc.Rev)
	}
}

// DecodeDocument decodes the configuration document that is stored under a DocumentKey.
func DecodeDocument(value []byte) (realm.Document, error) {
	c, err := newRecordDecoder("a document", documentVersion, value)
	if err != nil {
		return realm.Document{}, err
	}
	var doc realm.Document
	c.serializeDocument(&doc)
	return doc, c.Finish()
}

// DecodeKeyValue validates a database key and its value. It returns the decoded session.Session,
// identity.Identity or realm.Document, or nil for other kinds of record. An error means that this
// release cannot read the record, so a backup that contains it must not be restored.
func DecodeKeyValue(kv KeyValue) (decoded any, err error) {
	if len(kv.Key) == 0 {
		return nil, malformedf("an empty key")
	}
	switch kv.Key[0] {
	case tagSession:
		decoded, _, err = DecodeSession(kv.Value)
	case tagAccess:
		_, err = decodeAccess(kv.Value)
	case tagJourney:
		_, err = decodeJourneyLink(kv.Value)
	case tagIdentity:
		decoded, err = DecodeIdentity(kv.Value)
	case tagDocument:
		decoded, err = DecodeDocument(kv.Value)
	case tagRevocation:
		_, err = DecodeRevocation(kv.Value)
	case tagCutoff:
		_, err = decodeStoredCutoff(kv.Value)
	case tagToken:
		_, err = DecodeToken(0, token.ID{}, kv.Value)
	case tagUser, tagExpiry, tagAttributeIndex:
		if entry, ok := ParseExpiryKey(kv.Key); ok && entry.Kind == ExpiryChange {
			_, err = DecodeChangeResult(kv.Value)
			break
		}
		if len(kv.Value) != 1 || kv.Value[0] != presenceMarker {
			err = malformedf("an index key with a value of %d bytes", len(kv.Value))
		}
	default:
		err = malformedf("a key of unknown kind %q", kv.Key[0])
	}
	return decoded, err
}
