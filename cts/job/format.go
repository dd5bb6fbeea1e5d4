package job

import (
	"errors"
	"slices"
	"time"

	"sojourn/cts/token"
	"sojourn/internal/codec"
)

// Format converts between jobs that are pending or failed and generic tokens. In every format, the
// token of a job that is done has an empty body.
type Format interface {
	// Kinds returns the kinds of token that hold the jobs.
	Kinds() []token.Kind
	// Encode returns the write that stores j, without a sequence number. The token's kind and ID may
	// depend on j.State.
	Encode(j Job, now time.Time) token.Put
	// Decode returns false if t is empty or has an unknown version.
	Decode(t token.Token) (j Job, ok bool)
}

const (
	// FailureRetention is how long operators can list a failed job.
	FailureRetention = 7 * 24 * time.Hour
	// doneRetention is the minimum time for which the ID of a finished job stays in use, so that a
	// member that queues the same job a moment later does not repeat it.
	doneRetention = time.Minute
	// forever is the lifetime of a pending job that does not expire. Every token needs an expiry time.
	forever = 100 * 365 * 24 * time.Hour

	formatVersion = 1
)

var errMalformed = errors.New("malformed job")

// standardFormat stores a job in one token of the kind token.Job, whatever its state. The payload that
// it reads and writes is the encrypted one.
type standardFormat struct{}

func (standardFormat) Kinds() []token.Kind { return []token.Kind{token.Job} }

func (standardFormat) Encode(j Job, now time.Time) token.Put {
	c := codec.NewEncoder([]byte{formatVersion}, errMalformed)
	j.serialize(&c)
	expires := latest(now, j.Expires).Add(FailureRetention)
	if j.State == Pending && j.Expires.IsZero() {
		expires = now.Add(forever)
	}
	return token.Put{Kind: token.Job, ID: j.ID, Expires: expires.UTC(), Body: c.Bytes()}
}

func (standardFormat) Decode(t token.Token) (Job, bool) {
	if len(t.Body) == 0 || t.Body[0] != formatVersion {
		return Job{}, false
	}
	j := Job{ID: t.ID}
	c := codec.NewDecoder(t.Body[1:], errMalformed)
	j.serialize(&c)
	return j, c.Finish() == nil
}

func (j *Job) serialize(c *codec.Codec) {
	c.Serialize((*string)(&j.Kind), (*string)(&j.State), (*string)(&j.Realm), &j.Destination, &j.Subject, &j.origin)
	c.Serialize(&j.Created, &j.Expires, &j.Attempts, &j.Error, &j.NextAttempt, &j.wasKept, &j.Payload)
}

func latest(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

// associatedData binds an encrypted payload to the ID and kind of its job.
func associatedData(j Job) []byte { return slices.Concat(j.ID[:], []byte(j.Kind)) }
