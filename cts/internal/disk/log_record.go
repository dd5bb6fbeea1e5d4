package disk

import (
	"encoding/binary"
	"errors"
	"hash/crc32"

	"github.com/hashicorp/raft"

	"sojourn/cts/record"
)

// The data of each raft-wal entry is wrapped in a record with this format:
//
//	0xC7 | version 1 | mode (0 plain, 1 encrypted) | 0 | batch offset (4) | body
//
// The batch offset is the entry's position among the entries that were flushed together. It
// distinguishes a torn last batch from corruption earlier in the log. A plain body is the data
// followed by a CRC-32C (4) of the header, index, term, type and data. An encrypted body
// authenticates the same fields with AES-GCM.
const (
	recordMagic   = 0xC7
	recordVersion = 1
	modePlain     = 0
	modeSealed    = 1
	headerLen     = 8
	crcLen        = 4
)

var errCorruptRecord = errors.New("the log entry is corrupt")

// recordCodec wraps raft log entries in checksummed or encrypted records, and unwraps them.
type recordCodec struct {
	cipher   *Cipher
	crcTable *crc32.Table
}

func newRecordCodec(cipher *Cipher) recordCodec {
	return recordCodec{cipher: cipher, crcTable: crc32.MakeTable(crc32.Castagnoli)}
}

// associatedData returns the bytes that a record's checksum or AEAD tag covers in addition to its
// data: the record header and the log entry's index, term and type.
func associatedData(header []byte, l *raft.Log) []byte {
	b := make([]byte, 0, headerLen+17)
	b = append(b, header...)
	b = binary.BigEndian.AppendUint64(b, l.Index)
	b = binary.BigEndian.AppendUint64(b, l.Term)
	return append(b, byte(l.Type))
}

// appendRecord appends the checksummed or encrypted record for log entry l to b. batchOffset is the
// entry's position among the entries that are flushed together.
func (c recordCodec) appendRecord(b []byte, l *raft.Log, batchOffset int) []byte {
	start := len(b)
	mode := byte(modePlain)
	if c.cipher != nil {
		mode = modeSealed
	}
	b = append(b, recordMagic, recordVersion, mode, 0)
	b = binary.BigEndian.AppendUint32(b, uint32(batchOffset)) //nolint:gosec // a batch has few entries
	aad := associatedData(b[start:], l)
	if c.cipher != nil {
		return c.cipher.Seal(b, l.Data, aad)
	}
	b = append(b, l.Data...)
	return binary.BigEndian.AppendUint32(b, c.checksum(aad, l.Data))
}

func (c recordCodec) checksum(aad, data []byte) uint32 {
	return crc32.Update(crc32.Checksum(aad, c.crcTable), c.crcTable, data)
}

// decodeRecord verifies or decrypts the record in l.Data and replaces l.Data with its payload. It
// returns the entry's position in the batch in which it was flushed.
func (c recordCodec) decodeRecord(l *raft.Log) (int, error) {
	raw := l.Data
	if len(raw) < headerLen || raw[0] != recordMagic {
		return 0, errCorruptRecord
	}
	if err := record.CheckVersion("a log entry record", raw[1], recordVersion); err != nil {
		return 0, err
	}
	header, body := raw[:headerLen], raw[headerLen:]
	offset := int(binary.BigEndian.Uint32(header[4:]))
	aad := associatedData(header, l)
	switch raw[2] {
	case modeSealed:
		if c.cipher == nil {
			return 0, errors.New("encrypted, but no key is configured")
		}
		plain, err := c.cipher.Open(nil, body, aad)
		if err != nil {
			return 0, err
		}
		l.Data = plain
	case modePlain:
		if c.cipher != nil {
			return 0, errors.New("not encrypted, but a key is configured")
		}
		n := len(body) - crcLen
		if n < 0 || c.checksum(aad, body[:n]) != binary.BigEndian.Uint32(body[n:]) {
			return 0, errCorruptRecord
		}
		l.Data = body[:n:n]
	default:
		return 0, errCorruptRecord
	}
	return offset, nil
}
