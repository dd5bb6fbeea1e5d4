package record

import (
	"encoding/binary"
	"errors"
	"math"
	"slices"
	"time"

	"sojourn/cts/token"
)

// Staged refers to data that is too large for one message or raft entry, and was therefore stored in
// several tokens. If its writer fails, those expire.
type Staged struct {
	// ID is random. The ID of each token has the number of its part in the last four bytes.
	ID    token.ID
	Parts uint64
}

// Stage returns the writes that store data until expires, and the reference to it.
func Stage(id token.ID, data []byte, expires time.Time) (Staged, []token.Put) {
	staged := Staged{ID: id}
	var puts []token.Put
	for part := range slices.Chunk(data, token.MaxBodyBytes) {
		puts = append(puts, token.Put{Kind: token.Staged, ID: staged.partID(staged.Parts), Expires: expires, Body: part})
		staged.Parts++
	}
	return staged, puts
}

func (s Staged) partID(part uint64) token.ID {
	binary.BigEndian.PutUint32(s.ID[len(s.ID)-4:], uint32(part)) //nolint:gosec // decoding limits the number of parts
	return s.ID
}

// Read returns the staged data, or ErrNoToken if a part is gone. get reads a database key.
func (s Staged) Read(get func(key []byte) ([]byte, bool, error)) ([]byte, error) {
	var data []byte
	for part := range s.Parts {
		value, found, err := get(TokenKey(token.Staged, s.partID(part)))
		if err != nil {
			return nil, err
		}
		if !found {
			return nil, ErrNoToken
		}
		t, err := DecodeToken(token.Staged, s.partID(part), value)
		if err != nil {
			return nil, err
		}
		data = append(data, t.Body...)
	}
	return data, nil
}

func (c *recordCodec) serializeStaged(s *Staged) {
	c.SerializeBytes(s.ID[:])
	if c.SerializeUint64(&s.Parts); s.Parts > math.MaxUint32 {
		c.Fail("%d staged parts", s.Parts)
	}
}

// StagedWrite is the operation that stands for a staged WriteRequest message.
type StagedWrite struct{ Staged }

func (StagedWrite) operationCode() byte { return opStagedWrite }

func (o StagedWrite) serializeOperation(c *recordCodec) Operation {
	c.serializeStaged(&o.Staged)
	return o
}

// ApplyStaged is the command that applies the commands of a staged Entry, and deletes its tokens. It
// has the result of the first command. It fails with ErrNoToken, and changes nothing, if a part is gone.
type ApplyStaged struct{ Staged }

func (ApplyStaged) op() Op { return OpApplyStaged }

func (cmd ApplyStaged) serialize(c *recordCodec) Command {
	c.serializeStaged(&cmd.Staged)
	return cmd
}

func (cmd ApplyStaged) apply(a *applier) Result {
	data, err := cmd.Read(func(key []byte) ([]byte, bool, error) {
		value, found := a.Get(key)
		return value, found, nil
	})
	if errors.Is(err, ErrNoToken) || cmd.Parts == 0 {
		return Result{Err: ErrNoToken}
	}
	if a.failed(err) {
		return Result{}
	}
	entry, err := DecodeEntry(data)
	if a.failed(err) {
		return Result{}
	}
	var first Result
	for i, encoded := range entry.Commands {
		staged, err := DecodeCommand(encoded)
		if a.failed(err) {
			return Result{}
		}
		if result := staged.apply(a); i == 0 {
			first = result
		}
	}
	for part := range cmd.Parts {
		a.removeToken(token.Staged, cmd.partID(part))
	}
	return first
}

// removeToken deletes a stored token and its entry in the expiry index.
func (a *applier) removeToken(kind token.Kind, id token.ID) {
	key := TokenKey(kind, id)
	value, _ := a.Get(key)
	if t, err := decodeToken(kind, id, value); !a.failed(err) {
		a.Remove(key, value)
		a.Remove(t.expiryKey(t.minute), []byte{presenceMarker})
	}
}
