package record

import (
	"errors"

	"sojourn/actors/internal/register"
	"sojourn/actors/journey"
	"sojourn/internal/octets"
)

// Carried is what the reference of such a journey holds.
type Carried struct {
	// Set are the members that the guard was written to.
	Set   register.Set
	State []byte // as journey.State.Encode wrote it; never empty
}

// The encoding is: version byte, set, and the state as the rest.
const carriedVersion = 1

var errCarried = errors.New("not what a client carries of a journey")

func (c Carried) Encode() journey.ClientState {
	f := octets.NewEncoder(append(make([]byte, 0, 2+17*len(c.Set)+len(c.State)), carriedVersion), errCarried)
	c.Set.Pass(&f, nil)
	raw := f.Bytes()
	return append(raw, c.State...)
}

func DecodeCarried(raw journey.ClientState, names register.Names) (*Carried, error) {
	f, c := octets.NewDecoder(raw, errCarried), &Carried{}
	var version byte
	if f.Serialize(&version); version != carriedVersion {
		return nil, errCarried
	}
	c.Set.Pass(&f, names)
	if f.SerializeRest(&c.State); f.Err() != nil || len(c.Set) == 0 || len(c.State) == 0 {
		return nil, errCarried
	}
	return c, nil
}
