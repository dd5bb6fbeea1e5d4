package identity

import (
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"maps"
	"time"
)

// Digest is a 128-bit identifier derived from a hash. It identifies a login, a password guess, a
// change or a version of an identity.
type Digest [16]byte

func (d Digest) String() string { return hex.EncodeToString(d[:]) }

// MarshalText encodes the digest in hexadecimal.
func (d Digest) MarshalText() ([]byte, error) { return hex.AppendEncode(nil, d[:]), nil }

// UnmarshalText decodes a digest from 32 hexadecimal digits.
func (d *Digest) UnmarshalText(text []byte) error {
	raw, err := hex.DecodeString(string(text))
	if err == nil && len(raw) != len(d) {
		err = hex.ErrLength
	}
	if err == nil {
		copy(d[:], raw)
	}
	return err
}

// Once wraps a change with an idempotency key. If the store receives the same Key again, it changes
// nothing and returns a result that is equivalent, for the caller, to the first one. The key is
// retained until Until, which must be the same in every retry.
//
// Keys are stored only for changes that increment a counter: CountLogin, CountFailure, CountRetry,
// and SettlePermit with the result Wrong. All other changes are already idempotent and need no
// extra storage.
type Once struct {
	Key    Digest
	Until  time.Time
	Change Change
}

func (c Once) apply(i Identity) Identity { return c.Change.apply(i) }

// replayable is a change that is not applied again if its idempotency key is already stored.
type replayable interface {
	// replay returns the identity with which to answer a duplicate of a change that was already
	// applied. current is the user as stored now, and result is the data that was saved with the
	// change's idempotency key the first time.
	replay(current Identity, result []byte) Identity
}

// recordable is a change that stores its idempotency key, together with the data that replay needs.
type recordable interface {
	replayable
	recordResult(after Identity) (result []byte, ok bool)
}

// RecordResult returns the data to store with c's idempotency key, from which Replay answers a
// duplicate request. Its argument is the identity with the change applied. ok is false if the
// change is safe to repeat, so that not even the key must be stored.
func (c Once) RecordResult(after Identity) (result []byte, ok bool) {
	if r, implements := c.Change.(recordable); implements {
		return r.recordResult(after)
	}
	return nil, false
}

// Replay returns the identity with which to answer a duplicate of an already applied change,
// without applying it again. result is the data that was stored with the idempotency key. ok is
// false if the change is safe to repeat, and the caller must then apply it again.
func (c Once) Replay(current Identity, result []byte) (i Identity, ok bool) {
	if r, implements := c.Change.(replayable); implements {
		return r.replay(current, result), true
	}
	return current, false
}

func (CountLogin) recordResult(Identity) ([]byte, bool)       { return nil, true }
func (CountLogin) replay(current Identity, _ []byte) Identity { return current }

//nolint:unparam // the recordable interface requires both results
func (c SettlePermit) recordResult(Identity) ([]byte, bool) { return nil, c.Outcome == Wrong }

func (SettlePermit) replay(current Identity, _ []byte) Identity { return current }

func (c CountRetry) recordResult(after Identity) ([]byte, bool) {
	return binary.AppendUvarint(nil, uint64(max(after.Retries[c.Node], 0))), true
}

// replay answers a duplicate request without counting it again. It returns the current identity,
// with the Retry Limit node's counter set to the value that the original request stored in result.
func (c CountRetry) replay(current Identity, result []byte) Identity {
	count, _ := binary.Uvarint(result)
	current.Retries = maps.Clone(current.Retries)
	if current.Retries == nil {
		current.Retries = map[string]int{}
	}
	current.Retries[c.Node] = int(min(count, maxRetries)) //nolint:gosec // the count is capped at maxRetries
	return current
}

// lockoutResult is the lockout state after a CountFailure. It is stored as JSON with the
// idempotency key, so that a retried login step gets the same response.
type lockoutResult struct {
	Failures Failures
	Status   Status
}

func (CountFailure) recordResult(after Identity) ([]byte, bool) {
	result, err := json.Marshal(lockoutResult{after.Failures, after.Status})
	return result, err == nil
}

// replay answers a duplicate request without counting the failure again. It returns the current
// identity, with the lockout state and status that the original request stored in result.
func (CountFailure) replay(current Identity, result []byte) Identity {
	var s lockoutResult
	if json.Unmarshal(result, &s) == nil {
		current.Failures, current.Status = s.Failures, s.Status
	}
	return current
}
