package link

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
)

// Kind is the protocol that a connection carries: gossip, raft or RPC.
type Kind byte

// These values are part of the wire format and must not change.
const (
	Gossip Kind = 1
	Raft   Kind = 2
	Call   Kind = 3
)

func (k Kind) String() string {
	switch k {
	case Gossip:
		return "gossip"
	case Raft:
		return "raft"
	case Call:
		return "call"
	}
	return fmt.Sprintf("kind %d", byte(k))
}

const (
	protocolMin = 1
	protocolMax = 1

	magic          = "SJRN"
	maxBlock       = 512
	maxMemberIDLen = 64
	maxDetail      = 255
	clusterIDLen   = 16
)

var errPreamble = errors.New("malformed preamble")

// preamble is the first message that the dialing side sends after the TLS handshake.
type preamble struct {
	min, max byte // range of supported protocol versions
	kind     Kind
	cluster  [clusterIDLen]byte
	member   string
	claim    claim
}

// preambleResponse is the accepting side's response to a preamble. A zero refusal means that the
// connection is accepted.
type preambleResponse struct {
	refusal Refusal
	version byte
	cluster [clusterIDLen]byte
	member  string
	detail  string
	claim   claim
}

func (p preamble) encode() []byte {
	b := beginBlock()
	b = append(b, p.min, p.max, byte(p.kind))
	b = append(b, p.cluster[:]...)
	b = appendString(b, p.member, maxMemberIDLen)
	return endBlock(p.claim.appendTo(b))
}

func (r preambleResponse) encode() []byte {
	b := beginBlock()
	b = append(b, byte(r.refusal), r.version)
	b = append(b, r.cluster[:]...)
	b = appendString(b, r.member, maxMemberIDLen)
	b = appendString(b, r.detail, maxDetail)
	return endBlock(r.claim.appendTo(b))
}

func decodePreamble(b []byte) (preamble, error) {
	var p preamble
	if len(b) < 3+clusterIDLen {
		return p, fmt.Errorf("%w: %d bytes", errPreamble, len(b))
	}
	p.min, p.max, p.kind = b[0], b[1], Kind(b[2])
	copy(p.cluster[:], b[3:])
	member, rest, err := cutString(b[3+clusterIDLen:])
	if err != nil {
		return preamble{}, err
	}
	p.member = member
	p.claim = decodeClaim(rest)
	if p.min == 0 || p.max < p.min {
		return preamble{}, fmt.Errorf("%w: protocol versions %d to %d", errPreamble, p.min, p.max)
	}
	return p, checkMemberID(p.member)
}

func decodePreambleResponse(b []byte) (preambleResponse, error) {
	var resp preambleResponse
	if len(b) < 2+clusterIDLen {
		return resp, fmt.Errorf("%w: response of %d bytes", errPreamble, len(b))
	}
	resp.refusal, resp.version = Refusal(b[0]), b[1]
	copy(resp.cluster[:], b[2:])
	var err error
	rest := b[2+clusterIDLen:]
	if resp.member, rest, err = cutString(rest); err != nil {
		return preambleResponse{}, err
	}
	if resp.detail, rest, err = cutString(rest); err != nil {
		return preambleResponse{}, err
	}
	resp.claim = decodeClaim(rest)
	return resp, checkMemberID(resp.member)
}

// checkMemberID validates the length and characters of a member ID, which is written to logs and
// certificates.
func checkMemberID(id string) error {
	if id == "" || len(id) > maxMemberIDLen {
		return fmt.Errorf("member ID has %d bytes, must have 1 to %d", len(id), maxMemberIDLen)
	}
	for _, c := range []byte(id) {
		alphanumeric := c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' || c >= '0' && c <= '9'
		if !alphanumeric && c != '-' && c != '_' && c != '.' {
			return fmt.Errorf("member ID %q may contain only letters, digits, hyphens, underscores and dots", id)
		}
	}
	return nil
}

// readBlock reads one length-prefixed preamble or preamble response and returns its payload. It
// does not read ahead, because the following bytes belong to the stream's protocol.
func readBlock(r io.Reader) ([]byte, error) {
	var header [blockHeaderSize]byte
	if _, err := io.ReadFull(r, header[:]); err != nil {
		return nil, err
	}
	if !bytes.Equal(header[:len(magic)], []byte(magic)) {
		return nil, fmt.Errorf("%w: starts with %q", errPreamble, header[:len(magic)])
	}
	n := binary.BigEndian.Uint16(header[len(magic):])
	if n > maxBlock {
		return nil, fmt.Errorf("%w: %d bytes long", errPreamble, n)
	}
	b := make([]byte, n)
	_, err := io.ReadFull(r, b)
	return b, err
}

const blockHeaderSize = len(magic) + 2

func beginBlock() []byte { return append(make([]byte, 0, 128), magic+"\x00\x00"...) }

// endBlock fills in the length field of a block that was started with beginBlock.
func endBlock(b []byte) []byte {
	binary.BigEndian.PutUint16(b[len(magic):], uint16(len(b)-blockHeaderSize)) //nolint:gosec // the strings are truncated, so the length is at most maxBlock
	return b
}

// appendString appends s, truncated to limit bytes and prefixed with a one-byte length.
func appendString(b []byte, s string, limit int) []byte {
	s = s[:min(len(s), limit)]
	return append(append(b, byte(len(s))), s...) //nolint:gosec // all limits are below 256
}

// cutString decodes a string with a one-byte length prefix, and returns it with the remaining
// bytes.
func cutString(b []byte) (s string, rest []byte, err error) {
	if len(b) == 0 || len(b) < 1+int(b[0]) {
		return "", nil, fmt.Errorf("%w: truncated", errPreamble)
	}
	n := 1 + int(b[0])
	return string(b[1:n]), b[n:], nil
}
