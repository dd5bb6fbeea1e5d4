package record

import (
	"encoding/json"
	"fmt"
	"reflect"
	"time"

	"sojourn/internal/users/identity"
)

// changes are all changes of identities, each at the number that it has in a message.
// Numbers are never used again.
func changes() []identity.Change {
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

// change passes a change: its number (1), and then it as JSON, to the end; for an
// identity.Once its key, its time and the change inside.
func (f *form) change(c *identity.Change) {
	once, keyed := (*c).(identity.Once)
	number := byte(changeOnce)
	if f.IsEncoding() && !keyed {
		number = numberOf(*c)
	}
	if f.Serialize(&number); number != changeOnce {
		f.plainChange(number, c)
		return
	}
	f.SerializeBytes(once.Key[:])
	until := uint64(once.Until.Unix()) //nolint:gosec // the same bits come back
	f.SerializeUint64(&until)
	once.Until = time.Unix(int64(until), 0).UTC() //nolint:gosec // as above
	if f.IsEncoding() {
		number = numberOf(once.Change)
	}
	f.Serialize(&number)
	f.plainChange(number, &once.Change)
	*c = once
}

func numberOf(c identity.Change) byte {
	for number, one := range changes() {
		if one != nil && reflect.TypeOf(one) == reflect.TypeOf(c) {
			return byte(number) //nolint:gosec // small
		}
	}
	panic(fmt.Sprintf("record: change of type %T", c))
}

// plainChange passes a change that is not a Once.
func (f *form) plainChange(number byte, c *identity.Change) {
	if f.IsEncoding() {
		text, err := json.Marshal(*c)
		if err != nil {
			f.Abort(fmt.Errorf("encode a change of type %T: %w", *c, err))
		}
		f.SerializeRest(&text)
		return
	}
	all := changes()
	if f.Err() != nil {
		return
	}
	if int(number) >= len(all) || all[number] == nil || number == changeOnce {
		f.Fail("unknown change %d", number)
		return
	}
	var text []byte
	f.SerializeRest(&text)
	found := reflect.New(reflect.TypeOf(all[number]))
	if err := json.Unmarshal(text, found.Interface()); err != nil {
		f.Fail("cannot decode change: %T", err) // the text could quote a hash
		return
	}
	*c, _ = reflect.TypeAssert[identity.Change](found.Elem())
}
