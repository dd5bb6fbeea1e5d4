package record

import (
	"encoding/json"
	"fmt"
	"reflect"
	"time"

	"sojourn/internal/users/identity"
)

// identityChangeTypes returns a zero value of each identity.Change type, indexed by the number that
// identifies the type on the wire. A number must never be reused.
func identityChangeTypes() []identity.Change {
	return []identity.Change{
		1:          identity.SetStatus{},
		2:          identity.CountLogin{},
		3:          identity.CountFailure{},
		4:          identity.ClearFailures{},
		5:          identity.SetRetries{},
		6:          identity.SetPassword{},
		7:          identity.ReplaceHash{},
		8:          identity.SetAttributes{},
		changeOnce: identity.Once{},
		10:         identity.CountRetry{},
		11:         identity.ReservePermit{},
		12:         identity.SettlePermit{},
		13:         identity.CompareAndSet{},
	}
}

const changeOnce = 9

// serializeChange encodes or decodes a change to a user as a type number (1 byte) followed by JSON,
// which extends to the end of the message. An identity.Once is encoded as its type number,
// idempotency key and expiry time, followed by the wrapped change.
func (c *recordCodec) serializeChange(change *identity.Change) {
	once, hasKey := (*change).(identity.Once)
	number := byte(changeOnce)
	if c.IsEncoding() && !hasKey {
		number = changeTypeNumber(*change)
	}
	if c.Serialize(&number); number != changeOnce {
		c.serializeChangeJSON(number, change)
		return
	}
	c.SerializeBytes(once.Key[:])
	until := uint64(once.Until.Unix()) //nolint:gosec // decoding reverses this conversion
	c.SerializeUint64(&until)
	once.Until = time.Unix(int64(until), 0).UTC() //nolint:gosec // reverses the conversion made when encoding
	if c.IsEncoding() {
		number = changeTypeNumber(once.Change)
	}
	c.Serialize(&number)
	c.serializeChangeJSON(number, &once.Change)
	*change = once
}

// changeTypeNumber returns the number that identifies the type of change on the wire. It panics for
// an unknown type.
func changeTypeNumber(change identity.Change) byte {
	for number, candidate := range identityChangeTypes() {
		if candidate != nil && reflect.TypeOf(candidate) == reflect.TypeOf(change) {
			return byte(number) //nolint:gosec // there are fewer than 256 change types
		}
	}
	panic(fmt.Sprintf("record: change of type %T", change))
}

// serializeChangeJSON encodes or decodes the JSON body of a change to a user. When decoding, the
// argument number identifies the type of the change, which must not be the wrapper identity.Once.
func (c *recordCodec) serializeChangeJSON(number byte, change *identity.Change) {
	if c.IsEncoding() {
		data, err := json.Marshal(*change)
		if err != nil {
			c.Abort(fmt.Errorf("encode a change of type %T: %w", *change, err))
		}
		c.SerializeRest(&data)
		return
	}
	changeTypes := identityChangeTypes()
	if c.Err() != nil {
		return
	}
	if int(number) >= len(changeTypes) || changeTypes[number] == nil || number == changeOnce {
		c.Fail("unknown change %d", number)
		return
	}
	var data []byte
	c.SerializeRest(&data)
	decoded := reflect.New(reflect.TypeOf(changeTypes[number]))
	if err := json.Unmarshal(data, decoded.Interface()); err != nil {
		c.Fail("cannot decode change: %T", err) // only the error's type: its message could quote a password hash
		return
	}
	*change, _ = reflect.TypeAssert[identity.Change](decoded.Elem())
}
