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

// digester tells by a few bytes whether two requests gave the same answers. What it works with is kept for the
// next one, and empty of answers by then.
type digester struct{ works sync.Pool }

type work struct {
	hash hash.Hash
	text bytes.Buffer
	sum  [sha256.Size]byte
}

// newDigester returns one for a key, which is the cluster's.
func newDigester(key []byte) *digester {
	return &digester{works: sync.Pool{New: func() any { return &work{hash: hmac.New(sha256.New, key)} }}}
}

// Sum is the digest of an encoded state. Its first byte is one that no answers
// begin with.
func (d *digester) Sum(state []byte) record.Digest {
	w, _ := d.works.Get().(*work)
	defer d.works.Put(w)
	defer w.hash.Reset()
	w.hash.Write(state)
	return record.Digest(w.hash.Sum(w.sum[:0])[:16])
}

// Of is the digest of answers.
func (d *digester) Of(answers []callback.Answer) (record.Digest, error) {
	w, _ := d.works.Get().(*work)
	defer d.works.Put(w)
	defer func() {
		clear(w.text.Bytes())
		w.text.Reset()
		w.hash.Reset()
	}()
	if text, ok := plain(w.text.AvailableBuffer(), answers); ok {
		w.text.Write(text)
	} else if err := json.NewEncoder(&w.text).Encode(answers); err != nil {
		return record.Digest{}, err
	}
	w.hash.Write(w.text.Bytes())
	return record.Digest(w.hash.Sum(w.sum[:0])[:16]), nil
}

// answered is what a request says to its step. Who was sent elsewhere answers by the parameters that they come back with.
func answered(r *journey.ResumeRequest) []callback.Answer {
	sent := r.Request.Parameters
	if len(sent["code"])+len(sent["error"]) == 0 || len(r.Answers) > 1 || len(r.Answers) == 1 && r.Answers[0].Type != callback.Redirect {
		return r.Answers
	}
	return []callback.Answer{{Type: callback.Redirect, Values: []any{sent["state"], sent["code"], sent["error"]}}}
}

// plain appends answers as encoding/json writes them, which members of other releases use
// throughout. What nearly all clients send needs none of its rules; false for the rest.
func plain(text []byte, answers []callback.Answer) ([]byte, bool) {
	if answers == nil {
		return text, false
	}
	text = append(text, '[')
	for i, a := range answers {
		if a.Values == nil || !literal(string(a.Type)) {
			return text, false
		}
		if i > 0 {
			text = append(text, ',')
		}
		text = append(append(append(text, `{"Type":"`...), a.Type...), `","Values":[`...)
		for i, v := range a.Values {
			value, ok := v.(string)
			if !ok || !literal(value) {
				return text, false
			}
			if i > 0 {
				text = append(text, ',')
			}
			text = append(append(append(text, '"'), value...), '"')
		}
		text = append(text, "]}"...)
	}
	return append(text, "]\n"...), true
}

// literal reports whether encoding/json writes a text as it is.
func literal(text string) bool {
	for i := range len(text) {
		switch c := text[i]; {
		case c < ' ', c >= 0x7f, c == '"', c == '\\', c == '<', c == '>', c == '&':
			return false
		}
	}
	return true
}

// allowlists makes AM's whitelist-state: a UUID that is new on every step of a
// journey, and the same for that step wherever it is made. It says which step
// is the current one, as the record of the journey does, so nobody has to keep it.
type allowlists struct{ *digester }

// newAllowlists derives the key from that of digests.
func newAllowlists(digestKey []byte) allowlists {
	key := hmac.New(sha256.New, digestKey)
	key.Write([]byte("sojourn: allowlists of journeys"))
	return allowlists{newDigester(key.Sum(nil))}
}

// value is that of a step: a UUID of version 4 to whoever reads it.
func (a allowlists) value(id journey.ID, step uint32) [16]byte {
	uuid := [16]byte(a.Sum(binary.BigEndian.AppendUint32(id[:], step)))
	uuid[6], uuid[8] = uuid[6]&0x0f|0x40, uuid[8]&0x3f|0x80
	return uuid
}

// list gives the reference to a step of an allowlisted journey its value. Others have none, and
// each stays what it began as when the realm's setting changes.
func (all *Journeys) list(ref *journey.Ref) {
	ref.Allowlist = all.allowlists.value(ref.Journey, ref.Step)
}
