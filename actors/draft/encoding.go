package draft

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"

	"sojourn/internal/amjson"
	"sojourn/internal/cache"
)

// format is the version of a draft's encoding.
const format = 1

// encodedDraft is the JSON form of a Draft.
type encodedDraft struct {
	Format int    `json:"format"`
	Base   string `json:"base"`
	// Published holds all parts of the published journey, and Changes the parts that the draft has changed.
	Published json.RawMessage `json:"published"`
	Changes   patch           `json:"changes"`
	Undo      []step          `json:"undo,omitempty"`
	Redo      []step          `json:"redo,omitempty"`
}

// Encode returns the draft as a JSON object.
func (d *Draft) Encode() (json.RawMessage, error) {
	if d.encodedPublished == nil {
		all, err := parts{}.patchTo(d.published)
		if err == nil {
			d.encodedPublished, err = amjson.Marshal(all)
		}
		if err != nil {
			return nil, err
		}
	}
	changes, err := d.published.patchTo(d.current)
	if err != nil {
		return nil, err
	}
	return amjson.Marshal(encodedDraft{format, d.Base, d.encodedPublished, changes, d.undo, d.redo})
}

// Decode is the inverse of Encode, for the journey with the given name.
func Decode(name string, data []byte) (*Draft, error) { return new(Decoder).Decode(name, data) }

// maxCachedJourneys limits the memory of a Decoder.
const maxCachedJourneys = 8

// Decoder decodes drafts, and caches their published journeys. Those are the same from one edit to the next, and
// decoding them would take half of an edit's time. The zero value is ready. A Decoder is not safe for concurrent
// use, but the drafts that it returns are independent of each other.
type Decoder struct {
	published cache.Map[publishedKey, parts]
}

type publishedKey struct {
	name   string
	digest [sha256.Size]byte
}

// Decode is the inverse of Draft.Encode, for the journey with the given name.
func (dec *Decoder) Decode(name string, data []byte) (*Draft, error) {
	var e encodedDraft
	err := json.Unmarshal(data, &e)
	if err != nil {
		return nil, err
	}
	if e.Format != format {
		return nil, fmt.Errorf("the format version %d is not supported", e.Format)
	}
	d := &Draft{Base: e.Base, name: name, encodedPublished: e.Published, undo: e.Undo, redo: e.Redo}
	if d.published, err = dec.decodePublished(name, e.Published); err != nil {
		return nil, err
	}
	if d.current, err = d.published.apply(name, e.Changes); err != nil {
		return nil, err
	}
	return d, nil
}

func (dec *Decoder) decodePublished(name string, raw json.RawMessage) (parts, error) {
	k := publishedKey{name, sha256.Sum256(raw)}
	if published, isCached := dec.published[k]; isCached {
		return published, nil
	}
	var all patch
	if err := json.Unmarshal(raw, &all); err != nil {
		return nil, err
	}
	published, err := parts{}.apply(name, all)
	if err == nil {
		dec.published.Put(k, published, maxCachedJourneys)
	}
	return published, err
}
