package disk

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/hashicorp/raft"
	wal "github.com/hashicorp/raft-wal"
)

// A raft-wal segment file consists of a header followed by frames. Each frame has an 8-byte header
// (type, three zero bytes, length) and a payload that is padded to a multiple of 8 bytes.
const (
	segmentHeaderLen = 32
	frameHeaderLen   = 8
	frameTypeEntry   = 1
)

// checkTail scans the last segment file for valid entries beyond the end of the log that raft-wal
// found. A crash can tear only the last batch, because each batch is flushed before the next is
// written. An entry from a later batch therefore proves that flushed, and possibly acknowledged,
// entries were lost, and checkTail returns a *DamagedError.
func (s *Log) checkTail(path string) error {
	last, err := s.wal.LastIndex()
	if err != nil {
		return fmt.Errorf("read last raft log index: %w", err)
	}
	data, err := os.ReadFile(path) //nolint:gosec // the path is inside the data directory
	if err != nil {
		return WrapDamaged(path, err)
	}
	for offset := segmentHeaderLen; offset+frameHeaderLen <= len(data); {
		l, size, ok := s.parseEntryFrame(data[offset:])
		if !ok {
			offset += frameHeaderLen
			offset += leadingZeroPagesLen(data[offset:])
			continue
		}
		offset += size
		if l.Index <= last {
			continue
		}
		batchOffset, err := s.codec.decodeRecord(l)
		if err == nil && l.Index-uint64(batchOffset) > last+1 { //nolint:gosec // a batch offset is never negative
			return WrapDamaged(path, fmt.Errorf("entry %d is readable, but the entries between it and entry %d are not",
				l.Index, last))
		}
	}
	return nil
}

// parseEntryFrame parses the raft-wal frame at the start of data and returns its log entry and
// padded size. ok is false if data does not start with a valid entry frame.
func (s *Log) parseEntryFrame(data []byte) (l *raft.Log, size int, ok bool) {
	if data[0] != frameTypeEntry || data[1] != 0 || data[2] != 0 || data[3] != 0 {
		return nil, 0, false
	}
	n := int(binary.LittleEndian.Uint32(data[4:]))
	if n == 0 || n > len(data)-frameHeaderLen {
		return nil, 0, false
	}
	l, ok = decodeWALEntry(data[frameHeaderLen : frameHeaderLen+n])
	if !ok {
		return nil, 0, false
	}
	if len(l.Data) < headerLen || l.Data[0] != recordMagic {
		return nil, 0, false
	}
	return l, frameHeaderLen + (n+7)/8*8, true
}

// decodeWALEntry decodes a log entry in raft-wal's binary format. It recovers from panics, because
// raft-wal's decoder may panic on invalid input.
func decodeWALEntry(payload []byte) (l *raft.Log, ok bool) {
	defer func() {
		if recover() != nil {
			ok = false
		}
	}()
	l = new(raft.Log)
	return l, new(wal.BinaryCodec).Decode(payload, l) == nil
}

// leadingZeroPagesLen returns the total length in bytes of the all-zero 4 KiB pages at the start of
// data.
func leadingZeroPagesLen(data []byte) int {
	var zeros [4096]byte
	n := 0
	for len(data)-n >= len(zeros) && bytes.Equal(data[n:n+len(zeros)], zeros[:]) {
		n += len(zeros)
	}
	return n
}

// HasEntries reports whether dir contains a raft log. It only checks for raft-wal's metadata file
// and does not open the log.
func HasEntries(dir string) (bool, error) {
	_, err := os.Stat(filepath.Join(dir, metaFile))
	if errors.Is(err, os.ErrNotExist) {
		return false, nil
	}
	return err == nil, err
}
