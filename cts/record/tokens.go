package record

import (
	"bytes"
	"errors"
	"time"

	"sojourn/cts/token"
)

// ErrNoToken means that the token that a PutToken command was to replace does not exist or has
// expired.
var ErrNoToken = errors.New("no such token")

// PutToken is the command that creates or replaces a generic token by compare-and-set on its
// sequence number.
type PutToken struct {
	Put token.Put
	// At is the leader's time for the write. A stored token that has expired by this time is
	// treated as absent.
	At time.Time
}

// expiryTokenBase is added to a token.Kind to get the ExpiryKind of its entries in the expiry
// index. The base itself is unused, because no token kind is 0.
const expiryTokenBase ExpiryKind = 64

// maxTokenKind is the highest allowed token.Kind, chosen so that its ExpiryKind fits into a byte.
const maxTokenKind = 127

// TokenKey returns the database key of a generic token.
func TokenKey(kind token.Kind, id token.ID) []byte {
	b := make([]byte, 0, 18)
	b = append(b, tagToken, byte(kind))
	return append(b, id[:]...)
}

// TokensPrefix returns the common prefix of the database keys of the tokens of one kind whose IDs
// start with prefix.
func TokensPrefix(kind token.Kind, prefix []byte) []byte {
	return append([]byte{tagToken, byte(kind)}, prefix...)
}

// TokenIDFromKey returns the token ID in a key that TokenKey created. ok is false for any other
// key.
func TokenIDFromKey(key []byte) (id token.ID, ok bool) {
	if len(key) != 2+len(id) || key[0] != tagToken {
		return id, false
	}
	return token.ID(key[2:]), true
}

// tokenRecord is the value of a TokenKey: the token, and the minute under which the expiry index
// lists it.
type tokenRecord struct {
	token.Token
	minute uint64
}

func (t *tokenRecord) serialize(c *recordCodec) {
	c.SerializeUint64(&t.Seq, &t.Index)
	c.serializeTime(&t.Expires)
	c.SerializeUint64(&t.minute)
	c.SerializeRest((*[]byte)(&t.Body))
}

func (t tokenRecord) encode() []byte {
	c := newRecordEncoder(tokenVersion, 33+len(t.Body))
	t.serialize(&c)
	return c.Bytes()
}

// expiryKey returns the database key that lists the token in the expiry index under the given
// minute.
func (t tokenRecord) expiryKey(minute uint64) []byte {
	return expiryKey(ExpiryEntry{Minute: minute, Kind: expiryTokenBase + ExpiryKind(t.Kind), ID: t.ID})
}

// DecodeToken decodes the stored value of the generic token with the given kind and ID. The token's
// body is a subslice of value, not a copy.
func DecodeToken(kind token.Kind, id token.ID, value []byte) (token.Token, error) {
	t, err := decodeToken(kind, id, value)
	return t.Token, err
}

func decodeToken(kind token.Kind, id token.ID, value []byte) (tokenRecord, error) {
	t := tokenRecord{Token: token.Token{Kind: kind, ID: id}}
	c, err := newRecordDecoder("a token", tokenVersion, value)
	if err != nil {
		return tokenRecord{}, err
	}
	if t.serialize(&c); len(t.Body) > token.MaxBodyBytes {
		return tokenRecord{}, malformedf("a token of %d bytes", len(t.Body))
	}
	return t, c.Err()
}

func (PutToken) op() Op { return OpPutToken }

// serialize encodes or decodes the command that stores a token, depending on the direction of the
// codec c. It returns the command with any decoded fields set. An unknown token kind, an oversized
// body or a missing expiry time sets an error on c.
func (cmd PutToken) serialize(c *recordCodec) Command {
	put := &cmd.Put
	c.serializeTime(&cmd.At)
	c.Serialize((*byte)(&put.Kind))
	c.SerializeBytes(put.ID[:])
	c.SerializeUint64(&put.Seq)
	c.serializeTime(&put.Expires)
	c.serializeBoundedBytes("a token", (*[]byte)(&put.Body), token.MaxBodyBytes)
	switch {
	case c.Err() != nil:
	case put.Kind == 0 || put.Kind > maxTokenKind:
		c.Fail("unknown token kind %d", put.Kind)
	case put.Expires.IsZero():
		c.Fail("token has no expiry time")
	}
	return cmd
}

// apply writes the token if the stored sequence number matches the expected one, and otherwise
// returns the stored token. A retry of the last successful write succeeds without changing
// anything.
func (cmd PutToken) apply(a *applier) Result {
	put := cmd.Put
	key := TokenKey(put.Kind, put.ID)
	old, exists := a.Get(key)
	var prev tokenRecord
	if exists {
		var err error
		if prev, err = decodeToken(put.Kind, put.ID, old); a.failed(err) {
			return Result{}
		}
	}
	if exists && cmd.At.Before(prev.Expires) {
		switch {
		case prev.Seq == put.Seq && put.Seq > 0:
		case prev.Seq == put.Seq+1 && prev.Expires.Equal(put.Expires) && bytes.Equal(prev.Body, put.Body):
			return Result{Token: &prev.Token, Swapped: true} // a retry of the write that stored this value
		default:
			return Result{Token: &prev.Token}
		}
	} else if put.Seq > 0 {
		return Result{Err: ErrNoToken}
	}
	next := tokenRecord{
		Token:  token.Token{Kind: put.Kind, ID: put.ID, Seq: put.Seq + 1, Index: a.index, Expires: put.Expires, Body: put.Body},
		minute: nextExpiryMinute(put.Expires, cmd.At),
	}
	switch {
	case !exists:
		a.Insert(next.expiryKey(next.minute), []byte{presenceMarker})
		a.Insert(key, next.encode())
	case prev.minute <= next.minute:
		// The token is already scheduled in the expiry index, no later than its new expiry time.
		// Leave that entry in place: the Expire command reschedules it when it is due, which is
		// cheaper than moving it on every write.
		next.minute = prev.minute
		a.Replace(key, old, next.encode())
	default:
		a.Remove(prev.expiryKey(prev.minute), []byte{presenceMarker})
		a.Insert(next.expiryKey(next.minute), []byte{presenceMarker})
		a.Replace(key, old, next.encode())
	}
	if put.Kind.IsJob() {
		a.report(JobStored{Token: next.Token})
	}
	return Result{Token: &next.Token, Swapped: true}
}

// JobStored is the effect of creating or replacing the token of a job.
type JobStored struct{ Token token.Token }

func (JobStored) effect() {}

// expireToken deletes the token of an expiry index entry if it has expired. If the token has been
// extended, it moves the entry to a later minute.
func (a *applier) expireToken(entry ExpiryEntry, now time.Time) {
	kind := token.Kind(entry.Kind - expiryTokenBase)
	key := TokenKey(kind, entry.ID)
	value, ok := a.Get(key)
	if !ok {
		return
	}
	prev, err := decodeToken(kind, entry.ID, value)
	if a.failed(err) || prev.minute != entry.Minute {
		return
	}
	if now.Before(prev.Expires) {
		rescheduled := prev
		rescheduled.minute = nextExpiryMinute(prev.Expires, now)
		if rescheduled.minute == entry.Minute {
			return
		}
		a.Replace(key, value, rescheduled.encode())
		a.Insert(prev.expiryKey(rescheduled.minute), []byte{presenceMarker})
	} else {
		a.Remove(key, value)
	}
	a.Remove(expiryKey(entry), []byte{presenceMarker})
}
