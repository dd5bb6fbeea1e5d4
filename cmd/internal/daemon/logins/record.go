package logins

import (
	"encoding/binary"
	"encoding/hex"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"sojourn/http/logbook"
)

// record is a login as stored in a history file, with each string replaced by its index in the
// file's string table. This dictionary encoding reduces a login to about 60 to 100 bytes, and lets
// a query test each string only once.
type record struct {
	id compactID
	// These are the times of the login's latest activity, its start and its expiry, in Unix
	// nanoseconds. Zero means not set.
	latest, began, expires int64
	attributes

	steps []stepRecord
	nodes []nodeRecord // the nodes of all steps, in order

	// version is the journey's version number, and application an index into the string table. They
	// are stored last, where earlier releases ignore them, and are zero in the records of those.
	version     int64
	application uint32
}

// attributes holds the fields of a record that many logins share: the outcome code, and indexes
// into the string table.
type attributes struct {
	outcome                                   byte
	realm, tree, user, client, device, reason uint32
}

// groupKey identifies the group in which a login is counted. minute is the Unix time in minutes,
// and is set only when grouping by minute.
type groupKey struct {
	attributes

	minute int64
}

// groupKey returns the key under which a login record is counted: its outcome plus the fields of
// the given grouping, such as the realm and the user.
func (r *record) groupKey(by logbook.By) groupKey {
	f, key := &r.attributes, groupKey{attributes: attributes{outcome: r.outcome}}
	switch by {
	case logbook.ByJourney:
		key.realm, key.tree = f.realm, f.tree
	case logbook.ByUser:
		key.realm, key.user = f.realm, f.user
	case logbook.ByRealm:
		key.realm = f.realm
	case logbook.ByClient:
		key.client = f.client
	case logbook.ByReason:
		key.reason = f.reason
	case logbook.ByMinute:
		key.minute = r.latest / int64(time.Minute)
	case logbook.ByMember:
	}
	return key
}

type stepRecord struct {
	at             int64
	outcome        byte
	request        compactID
	client, reason uint32
	nodeCount      int
}

type nodeRecord struct {
	at      int64
	details uint32 // string table index of the node's other fields, encoded as one string
}

// compactID is the stored form of a login ID or transaction ID. It holds either the 16 bytes of a
// journey ID, or an interned prefix and an optional numeric suffix.
type compactID struct {
	journey     [16]byte
	isJourneyID bool
	prefix      uint32
	suffix      uint64 // the numeric suffix plus one, or zero if the ID has no suffix
}

// outcomes maps the outcome codes in history files to outcomes. The order is part of the file
// format, so add new outcomes only at the end.
//
//nolint:gochecknoglobals // a table
var outcomes = [...]logbook.Outcome{logbook.Waits, logbook.Suspended, logbook.Refused, logbook.Succeeded, logbook.Failed}

// encodeOutcome returns the code that represents an outcome in history files, or 0 for an unknown
// outcome.
func encodeOutcome(o logbook.Outcome) byte {
	for code, known := range outcomes {
		if o == known {
			return byte(code) //nolint:gosec // there are only a few outcomes
		}
	}
	return 0
}

// appendTo appends the encoded record to b: first the header, which is all that most queries need,
// then the steps, then their nodes. Integers are varints, and times are delta-encoded. prevLatest
// is the latest time of the previous record in the frame.

// appendTo appends the binary encoding of a login record to b. prevLatest is the previous record's
// time of last activity; this record's time is stored as the difference from it.
func (r *record) appendTo(b []byte, prevLatest int64) []byte {
	b = append(b, r.outcome)
	b = binary.AppendVarint(b, r.latest-prevLatest)
	b = binary.AppendVarint(b, r.latest-r.began)
	b = binary.AppendVarint(b, expiryDelta(r.began, r.expires))
	b = r.id.appendTo(b)
	for _, index := range []uint32{r.realm, r.tree, r.user, r.client, r.device, r.reason} {
		b = binary.AppendUvarint(b, uint64(index))
	}
	b = binary.AppendUvarint(b, uint64(len(r.steps)))
	for i := range r.steps {
		s := &r.steps[i]
		b = append(b, s.outcome)
		b = binary.AppendVarint(b, s.at-r.began)
		b = s.request.appendTo(b)
		for _, n := range []uint64{uint64(s.client), uint64(s.reason), uint64(s.nodeCount)} { //nolint:gosec // a count is never negative
			b = binary.AppendUvarint(b, n)
		}
	}
	for _, v := range r.nodes {
		b = binary.AppendVarint(b, v.at-r.began)
		b = binary.AppendUvarint(b, uint64(v.details))
	}
	return binary.AppendUvarint(binary.AppendVarint(b, r.version), uint64(r.application))
}

// expiryDelta returns the time from a login's start to its expiry in nanoseconds, which is how
// history files store the expiry. It returns math.MinInt64 if expires is zero (not set).
func expiryDelta(began, expires int64) int64 {
	if expires == 0 {
		return math.MinInt64
	}
	return expires - began
}

// appendTo appends the binary encoding of a login ID or transaction ID to b: a tag byte, followed
// by either 16 raw bytes or a string index and a numeric suffix.
func (id *compactID) appendTo(b []byte) []byte {
	if id.isJourneyID {
		return append(append(b, 1), id.journey[:]...)
	}
	return binary.AppendUvarint(binary.AppendUvarint(append(b, 0), uint64(id.prefix)), id.suffix)
}

// decodeHeader decodes a login record up to, but not including, its steps. prevLatest is the
// previous record's time of last activity; this record's time is stored as the difference from it.
func (r *record) decodeHeader(c *cursor, prevLatest int64) {
	r.outcome = c.readOutcome()
	r.latest = prevLatest + c.readVarint()
	r.began = r.latest - c.readVarint()
	r.expires = 0
	if after := c.readVarint(); after != math.MinInt64 {
		r.expires = r.began + after
	}
	c.readID(&r.id)
	r.realm, r.tree, r.user, r.client, r.device, r.reason = c.readStringIndex(), c.readStringIndex(), c.readStringIndex(), c.readStringIndex(), c.readStringIndex(), c.readStringIndex()
}

// decodeSteps decodes the steps, their nodes and the other fields that follow the record's header.
func (r *record) decodeSteps(c *cursor) {
	r.steps, r.nodes = r.steps[:0], r.nodes[:0]
	nodes := 0
	for range c.readCount() {
		s := stepRecord{outcome: c.readOutcome(), at: r.began + c.readVarint()}
		c.readID(&s.request)
		s.client, s.reason, s.nodeCount = c.readStringIndex(), c.readStringIndex(), c.readCount()
		r.steps, nodes = append(r.steps, s), nodes+s.nodeCount
	}
	for range min(nodes, len(c.rest)) {
		r.nodes = append(r.nodes, nodeRecord{at: r.began + c.readVarint(), details: c.readStringIndex()})
	}
	r.version, r.application = c.readVarint(), c.readStringIndex()
}

// cursor decodes values from a byte slice. A read past the end or of malformed data returns zero
// and leaves the cursor empty.
type cursor struct{ rest []byte }

func (c *cursor) readUvarint() uint64 {
	if len(c.rest) > 0 && c.rest[0] < 0x80 { // fast path for one-byte varints, the most common case
		n := c.rest[0]
		c.rest = c.rest[1:]
		return uint64(n)
	}
	n, size := binary.Uvarint(c.rest)
	if size <= 0 {
		c.rest = nil
		return 0
	}
	c.rest = c.rest[size:]
	return n
}

func (c *cursor) readVarint() int64 {
	n := c.readUvarint()
	return int64(n>>1) ^ -int64(n&1) //nolint:gosec // zigzag decoding, the inverse of binary.AppendVarint
}

func (c *cursor) readStringIndex() uint32 { return uint32(c.readUvarint()) } //nolint:gosec // a file has far fewer than 2^32 strings

// readCount reads the number of items that follow. Each item takes at least one byte, so the result
// is capped at the remaining length in case the data is corrupt.
func (c *cursor) readCount() int {
	return int(min(c.readUvarint(), uint64(len(c.rest)))) //nolint:gosec // capped at a slice length
}

func (c *cursor) readN(n int) []byte {
	b := c.rest[:min(n, len(c.rest))]
	c.rest = c.rest[len(b):]
	return b
}

// readBytes reads a length-prefixed byte string.
func (c *cursor) readBytes() []byte { return c.readN(c.readCount()) }

// readOutcome reads the one-byte code of a login's outcome. It returns 0 if the code is missing or
// unknown.
func (c *cursor) readOutcome() byte {
	if b := c.readN(1); len(b) > 0 && int(b[0]) < len(outcomes) {
		return b[0]
	}
	return 0
}

// readID decodes the next login ID or transaction ID into id.
func (c *cursor) readID(id *compactID) {
	if b := c.readN(1); len(b) > 0 && b[0] == 1 {
		id.isJourneyID = true
		copy(id.journey[:], c.readN(len(id.journey)))
		return
	}
	id.isJourneyID, id.prefix, id.suffix = false, c.readStringIndex(), c.readUvarint()
}

// resize returns a slice of length n that reuses the memory of s if its capacity is sufficient. The
// elements are not cleared.
func resize[T any](s []T, n int) []T { return slices.Grow(s[:0], n)[:n] }

// toUnixNano returns t in Unix nanoseconds, or 0 for the zero time.
func toUnixNano(t time.Time) int64 {
	if t.IsZero() {
		return 0
	}
	return t.UnixNano()
}

// fromUnixNano converts Unix nanoseconds to a time, and 0 to the zero time.
func fromUnixNano(n int64) time.Time {
	if n == 0 {
		return time.Time{}
	}
	return time.Unix(0, n)
}

// dictionary builds the string table of a history file while the file is written. The empty string
// has index 0.
type dictionary struct {
	indexes    map[string]uint32
	newStrings []string // strings added since the last frame was encoded
	scratch    []byte
}

// intern returns the index of s in the file's string table, and adds s if it is new.
func (d *dictionary) intern(s string) uint32 {
	if s == "" {
		return 0
	}
	if n, ok := d.indexes[s]; ok {
		return n
	}
	n := uint32(len(d.indexes) + 1) //nolint:gosec // a file of a few megabytes has far fewer than 2^32 strings
	s = strings.Clone(s)
	d.indexes[s], d.newStrings = n, append(d.newStrings, s)
	return n
}

// parseCompactID converts a login ID or transaction ID to the compact form in history files. An ID
// of 32 lowercase hex digits becomes 16 bytes. Any other ID is split into a numeric suffix and a
// prefix, which is returned for the caller to add to the file's string table.
func parseCompactID(id string) (l compactID, prefix string) {
	if len(id) == 2*len(l.journey) && strings.ToLower(id) == id {
		if _, err := hex.Decode(l.journey[:], []byte(id)); err == nil {
			l.isJourneyID = true
			return l, ""
		}
	}
	prefix, l.suffix = splitNumericSuffix(id)
	return l, prefix
}

func (d *dictionary) internID(id string) compactID {
	l, prefix := parseCompactID(id)
	l.prefix = d.intern(prefix)
	return l
}

// splitNumericSuffix splits an ID such as "abc-41" into the prefix "abc-" and the number plus one
// (42). If the ID does not end in a canonical decimal number, it returns the whole ID and 0.
func splitNumericSuffix(id string) (prefix string, suffix uint64) {
	at := strings.LastIndexByte(id, '-') + 1
	n, err := strconv.ParseUint(id[at:], 10, 63)
	if err != nil || strconv.FormatUint(n, 10) != id[at:] {
		return id, 0
	}
	return id[:at], n + 1
}

// internNode encodes all fields of a visited node except its time as one string, and returns that
// string's table index. Logins that take the same path share the string.
func (d *dictionary) internNode(n *logbook.Node) uint32 {
	d.scratch = d.scratch[:0]
	for _, field := range []string{n.Tree, n.ID, n.Type, n.Name, n.Outcome, n.Reason} {
		d.scratch = append(binary.AppendUvarint(d.scratch, uint64(len(field))), field...)
	}
	if index, ok := d.indexes[string(d.scratch)]; ok {
		return index
	}
	return d.intern(string(d.scratch))
}

// decodeNode returns the node that internNode has encoded as details.
func decodeNode(details string) (n logbook.Node) {
	c := cursor{[]byte(details)}
	for _, field := range []*string{&n.Tree, &n.ID, &n.Type, &n.Name, &n.Outcome, &n.Reason} {
		*field = string(c.readBytes())
	}
	return n
}

// fillRecord overwrites r with the stored form of login l, and adds the login's strings to the
// string table.
func (d *dictionary) fillRecord(r *record, l *logbook.Login) {
	*r = record{
		id: d.internID(l.ID), latest: toUnixNano(l.Latest), began: toUnixNano(l.Began), expires: toUnixNano(l.Expires),
		attributes: attributes{encodeOutcome(l.Outcome), d.intern(l.Realm), d.intern(l.Tree), d.intern(l.User), d.intern(l.Client), d.intern(l.Device), d.intern(l.Reason)},
		steps:      r.steps[:0], nodes: r.nodes[:0], version: int64(l.Version), application: d.intern(l.Application),
	}
	for i := range l.Steps {
		s := &l.Steps[i]
		r.steps = append(r.steps, stepRecord{
			at: toUnixNano(s.At), outcome: encodeOutcome(s.Outcome), request: d.internID(s.Request), client: d.intern(s.Client), reason: d.intern(s.Reason), nodeCount: len(s.Nodes),
		})
		for j := range s.Nodes {
			r.nodes = append(r.nodes, nodeRecord{at: toUnixNano(s.Nodes[j].At), details: d.internNode(&s.Nodes[j])})
		}
	}
}

// stringTable holds the strings of a history file that has been read, by index.
type stringTable []string

func (t stringTable) at(index uint32) string {
	if int(index) >= len(t) {
		return "" // only a corrupt file has an index out of range
	}
	return t[index]
}

// formatID converts a login ID or transaction ID from its compact stored form back to the original
// string.
func (t stringTable) formatID(id *compactID) string {
	switch {
	case id.isJourneyID:
		return hex.EncodeToString(id.journey[:])
	case id.suffix == 0:
		return t.at(id.prefix)
	}
	return t.at(id.prefix) + strconv.FormatUint(id.suffix-1, 10)
}

// loginFromHeader converts a record to a login that has its attributes and times, but no ID or
// steps.
func (t stringTable) loginFromHeader(r *record) logbook.Login {
	l := t.loginFromAttributes(r.attributes)
	l.Began, l.Latest, l.Expires = fromUnixNano(r.began), fromUnixNano(r.latest), fromUnixNano(r.expires)
	return l
}

// loginFromAttributes returns a login with only the realm, tree, user, client, device, outcome and
// reason set.
func (t stringTable) loginFromAttributes(attrs attributes) logbook.Login {
	return logbook.Login{Realm: t.at(attrs.realm), Tree: t.at(attrs.tree), User: t.at(attrs.user), Client: t.at(attrs.client), Device: t.at(attrs.device), Outcome: outcomes[attrs.outcome], Reason: t.at(attrs.reason)}
}

// loginFromRecord converts a fully decoded record to a login, with each step attributed to the
// member memberName.
func (t stringTable) loginFromRecord(r *record, memberName string) logbook.Login {
	l := t.loginFromHeader(r)
	l.ID, l.Steps = t.formatID(&r.id), make([]logbook.Step, len(r.steps))
	l.Version, l.Application = int(r.version), t.at(r.application)
	nodes := r.nodes
	for i := range r.steps {
		s := &r.steps[i]
		count := min(s.nodeCount, len(nodes))
		l.Steps[i] = logbook.Step{
			At: fromUnixNano(s.at), Member: memberName, Request: t.formatID(&s.request), Client: t.at(s.client), Outcome: outcomes[s.outcome], Reason: t.at(s.reason),
			Nodes: make([]logbook.Node, count),
		}
		for j, v := range nodes[:count] {
			n := &l.Steps[i].Nodes[j]
			*n = decodeNode(t.at(v.details))
			n.At = fromUnixNano(v.at)
		}
		nodes = nodes[count:]
	}
	return l
}
