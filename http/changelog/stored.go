package changelog

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"strings"
	"time"
)

// NewID returns the ID for a change at the given time. IDs sort from newest to oldest. nonce
// distinguishes changes that several members make in the same microsecond.
func NewID(at time.Time, nonce uint32) string {
	return fmt.Sprintf("%016x%08x", math.MaxInt64-max(0, at.UnixMicro()), nonce)
}

// TimeOfID returns the time from which NewID made id, or the zero time if id is malformed.
func TimeOfID(id string) time.Time {
	var inverted int64
	if _, err := fmt.Sscanf(id, "%16x", &inverted); err != nil {
		return time.Time{}
	}
	return time.UnixMicro(math.MaxInt64 - inverted)
}

// A stored change is one line of search keys, followed by the change as JSON, so that a query decodes
// only its results. The keys are separated by tabs, in this order.
const (
	keyVersion = iota
	keyRealm
	keyVia
	keyAuthor
	keyKinds   // each kind is enclosed in spaces
	keyObjects // the objects' IDs and names
	keyCount
)

const formatVersion = "1"

// Encode returns the stored form of c.
func (c Change) Encode() []byte {
	var kinds, objects strings.Builder
	for i, o := range c.Objects {
		if i == 0 || o.Kind != c.Objects[i-1].Kind {
			kinds.WriteString(" " + o.Kind + " ")
		}
		objects.WriteString(searchText(o.ID) + "\x00" + searchText(o.Name) + "\x00")
	}
	keys := [keyCount]string{
		keyVersion: formatVersion, keyRealm: escapeKey(c.Realm), keyVia: string(c.Via), keyAuthor: searchText(c.Author),
		keyKinds: kinds.String(), keyObjects: objects.String(),
	}
	return append([]byte(strings.Join(keys[:], "\t")+"\n"), encodeJSON(c)...)
}

// escapeKey replaces the separators of search keys in text.
func escapeKey(text string) string {
	return strings.Map(func(c rune) rune {
		if c < ' ' {
			return '\uFFFD'
		}
		return c
	}, text)
}

// searchText returns the form in which names are compared, which ignores case.
func searchText(name string) string { return escapeKey(strings.ToLower(name)) }

var errFormat = errors.New("the entry of the change history has an unknown format")

// split returns the search keys and the JSON of a stored change.
func split(stored []byte) (keys [][]byte, encoded []byte, err error) {
	line, encoded, _ := bytes.Cut(stored, []byte("\n"))
	if keys = bytes.Split(line, []byte("\t")); len(keys) < keyCount || string(keys[keyVersion]) != formatVersion {
		return nil, nil, errFormat
	}
	return keys, encoded, nil
}

// Decode is the inverse of Change.Encode.
func Decode(stored []byte) (c Change, err error) {
	_, encoded, err := split(stored)
	if err == nil {
		err = json.Unmarshal(encoded, &c)
	}
	return c, err
}

// maxChangeBytes limits the objects of one change, as JSON.
const maxChangeBytes = 32 << 10

// Pack divides objects into lists that each fit into one change. It shortens long names, and leaves out
// the last fields of an object that is too large.
func Pack(objects []Object) (packs [][]Object) {
	size := 0
	for _, o := range objects {
		o = o.withinLimits()
		objectSize := len(encodeJSON(o))
		if size += objectSize; len(packs) == 0 || size > maxChangeBytes {
			packs, size = append(packs, nil), objectSize
		}
		packs[len(packs)-1] = append(packs[len(packs)-1], o)
	}
	return packs
}

func (o Object) withinLimits() Object {
	o.ID, o.Name = shorten(o.ID), shorten(o.Name)
	size := 0
	for i, f := range o.Fields {
		if size += len(encodeJSON(f)) + len(","); size > maxObjectBytes {
			o.Fields, o.Incomplete = o.Fields[:i], true
			break
		}
	}
	return o
}
