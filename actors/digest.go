package actors

import (
	"bytes"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"hash"
	"sync"

	"sojourn/actors/callback"
	"sojourn/actors/internal/record"
	"sojourn/actors/journey"
)

// digester computes truncated HMAC-SHA256 digests, which show whether two requests submitted the
// same answers. It pools its buffers, and clears the answers from a buffer before reusing it.
type digester struct{ pool sync.Pool }

type digestScratch struct {
	hash hash.Hash
	buf  bytes.Buffer
	sum  [sha256.Size]byte
}

// newDigester returns a digester for an HMAC key. All members must use the same key.
func newDigester(key []byte) *digester {
	return &digester{pool: sync.Pool{New: func() any { return &digestScratch{hash: hmac.New(sha256.New, key)} }}}
}

// HashBytes returns the keyed digest of data, such as an encoded login state. An encoded state
// never starts with the same byte as encoded answers, so it cannot collide with HashAnswers.
func (d *digester) HashBytes(data []byte) record.Digest {
	w, _ := d.pool.Get().(*digestScratch)
	defer d.pool.Put(w)
	defer w.hash.Reset()
	w.hash.Write(data)
	return record.Digest(w.hash.Sum(w.sum[:0])[:16])
}

// HashAnswers returns the keyed digest of the JSON encoding of the answers that a user submitted.
func (d *digester) HashAnswers(answers []callback.Answer) (record.Digest, error) {
	w, _ := d.pool.Get().(*digestScratch)
	defer d.pool.Put(w)
	defer func() {
		clear(w.buf.Bytes())
		w.buf.Reset()
		w.hash.Reset()
	}()
	if encoded, ok := appendAnswersJSON(w.buf.AvailableBuffer(), answers); ok {
		w.buf.Write(encoded)
	} else if err := json.NewEncoder(&w.buf).Encode(answers); err != nil {
		return record.Digest{}, err
	}
	w.hash.Write(w.buf.Bytes())
	return record.Digest(w.hash.Sum(w.sum[:0])[:16]), nil
}

// effectiveAnswers returns the values that identify a request as a retry. Normally these are its
// callback answers. For a user who returns from an external identity provider, they are the state,
// code and error parameters of the redirect.
func effectiveAnswers(r *journey.ResumeRequest) []callback.Answer {
	params := r.Request.Parameters
	if len(params["code"])+len(params["error"]) == 0 || len(r.Answers) > 1 || len(r.Answers) == 1 && r.Answers[0].Type != callback.Redirect {
		return r.Answers
	}
	return []callback.Answer{{Type: callback.Redirect, Values: []any{params["state"], params["code"], params["error"]}}}
}

// appendAnswersJSON is a fast path that appends the same bytes as json.Encoder would for the
// answers. The bytes must match, because members of other releases use encoding/json. It returns
// false unless all values are strings that need no escaping, as they are in nearly all requests.
func appendAnswersJSON(buf []byte, answers []callback.Answer) ([]byte, bool) {
	if answers == nil {
		return buf, false
	}
	buf = append(buf, '[')
	for i, a := range answers {
		if a.Values == nil || !needsNoEscaping(string(a.Type)) {
			return buf, false
		}
		if i > 0 {
			buf = append(buf, ',')
		}
		buf = append(append(append(buf, `{"Type":"`...), a.Type...), `","Values":[`...)
		for i, v := range a.Values {
			value, ok := v.(string)
			if !ok || !needsNoEscaping(value) {
				return buf, false
			}
			if i > 0 {
				buf = append(buf, ',')
			}
			buf = append(append(append(buf, '"'), value...), '"')
		}
		buf = append(buf, "]}"...)
	}
	return append(buf, "]\n"...), true
}

// needsNoEscaping reports whether s consists only of ASCII characters that encoding/json writes
// unchanged.
func needsNoEscaping(s string) bool {
	for i := range len(s) {
		switch c := s[i]; {
		case c < ' ', c >= 0x7f, c == '"', c == '\\', c == '<', c == '>', c == '&':
			return false
		}
	}
	return true
}

// allowlistGenerator computes PingAM's whitelist-state, a UUID in the authId that changes with
// every step to prevent replay. The value is an HMAC of the login ID and the step, so any member
// can compute it without storing it.
type allowlistGenerator struct{ *digester }

// newAllowlistGenerator returns a generator of whitelist-state values, with an HMAC key that is
// derived from digestKey.
func newAllowlistGenerator(digestKey []byte) allowlistGenerator {
	key := hmac.New(sha256.New, digestKey)
	key.Write([]byte("sojourn: allowlists of journeys"))
	return allowlistGenerator{newDigester(key.Sum(nil))}
}

// valueFor returns the whitelist-state value for one step of a login, formatted as a version 4
// UUID.
func (a allowlistGenerator) valueFor(id journey.ID, step uint32) [16]byte {
	uuid := [16]byte(a.HashBytes(binary.BigEndian.AppendUint32(id[:], step)))
	uuid[6], uuid[8] = uuid[6]&0x0f|0x40, uuid[8]&0x3f|0x80
	return uuid
}

// setAllowlistValue sets the whitelist-state value in ref to the one for its login and step. Call
// it only for logins that started with allowlisting, because changing the realm's setting does not
// affect logins in progress.
func (js *Journeys) setAllowlistValue(ref *journey.Ref) {
	ref.Allowlist = js.allowlists.valueFor(ref.Journey, ref.Step)
}
