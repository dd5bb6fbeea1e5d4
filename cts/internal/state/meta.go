package state

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math/bits"

	"github.com/cespare/xxhash/v2"

	"sojourn/cts/record"
)

// Meta is the state machine's metadata, which every transaction writes in this format:
//
//	version 1 | applied (8) | term (8) | count (8) | sum (8) | config index (8) | configuration
type Meta struct {
	Applied, Term uint64
	Totals        record.Totals
	// Config is the latest committed cluster configuration in raft's encoding, and ConfigIndex is
	// its log index.
	ConfigIndex uint64
	Config      []byte
}

const (
	metaVersion = 1
	metaLen     = 1 + 5*8
)

func (m Meta) encode() []byte {
	b := make([]byte, 0, metaLen+len(m.Config))
	b = append(b, metaVersion)
	b = binary.BigEndian.AppendUint64(b, m.Applied)
	b = binary.BigEndian.AppendUint64(b, m.Term)
	b = binary.BigEndian.AppendUint64(b, m.Totals.Count)
	b = binary.BigEndian.AppendUint64(b, m.Totals.Sum)
	b = binary.BigEndian.AppendUint64(b, m.ConfigIndex)
	return append(b, m.Config...)
}

func decodeMeta(b []byte) (Meta, error) {
	if len(b) < metaLen {
		return Meta{}, errors.New("the store metadata is truncated")
	}
	if err := record.CheckVersion("the store metadata", b[0], metaVersion); err != nil {
		return Meta{}, err
	}
	return Meta{
		Applied: binary.BigEndian.Uint64(b[1:]),
		Term:    binary.BigEndian.Uint64(b[9:]),
		Totals: record.Totals{
			Count: binary.BigEndian.Uint64(b[17:]),
			Sum:   binary.BigEndian.Uint64(b[25:]),
		},
		ConfigIndex: binary.BigEndian.Uint64(b[33:]),
		Config:      append([]byte(nil), b[metaLen:]...),
	}, nil
}

// AddToTotals adds one key-value pair to the key count and checksum in t. The checksum is a sum of
// hashes and is independent of order, so it can be updated incrementally and verified in one scan.
func AddToTotals(t *record.Totals, key, value []byte) {
	t.Count++
	t.Sum += hashPair(key, value)
}

// removeFromTotals subtracts one key-value pair from the key count and checksum in t.
func removeFromTotals(t *record.Totals, key, value []byte) {
	t.Count--
	t.Sum -= hashPair(key, value)
}

// hashPair returns the 64-bit hash that a key-value pair contributes to the store's checksum.
func hashPair(key, value []byte) uint64 {
	const multiplier = 0x9E3779B97F4A7C15
	h := bits.RotateLeft64(xxhash.Sum64(key), 31)*multiplier ^ xxhash.Sum64(value)
	h = (h ^ h>>32) * multiplier
	return h ^ h>>29
}

func (m Meta) String() string {
	return fmt.Sprintf("entry %d: %d keys, sum %016x", m.Applied, m.Totals.Count, m.Totals.Sum)
}
