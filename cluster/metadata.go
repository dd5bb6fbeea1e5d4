package cluster

import (
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"strconv"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/hashicorp/memberlist"

	"sojourn/cluster/placement"
)

// These constants limit the fields of a member's gossip metadata and its encoded size. The field
// limits add up to more than maxMetadataSize, but a server stays below it, because its store ID has
// 32 bytes and its HTTP address is an IP address.
const (
	maxID      = 64
	maxName    = 63
	maxStore   = 64
	maxAddress = 160
	maxZone    = 63
	maxExpect  = 255

	metadataVersion   = 1
	metadataFixedSize = 1 + 1 + 2 + 2 + 1 + 16 + 8
	epochSize         = 8
	heldLevelSize     = 2
	maxMetadataSize   = memberlist.MetaMaxSize
)

const (
	flagDraining = 1 << iota
	flagLeaving
	flagStarting
	// diskShift is the bit position, in the flags byte of the gossiped metadata, of a two-bit level
	// that shows how short of disk space the member is.
	diskShift = 3
	maxDisk   = 3

	flagStandby     = 1 << 5
	flagClockSkewed = 1 << 6
	// flagStarted means that the member has finished starting although flagStarting is set. A
	// standby member, or one with a skewed clock, sets both flags because it must get no work.
	flagStarted = 1 << 7
)

// metadata is what a member gossips about itself: its placement.Member plus fields that only this
// package needs. The member ID is not encoded, because it is memberlist's node name.
type metadata struct {
	member placement.Member
	// oldestProtocol is the oldest protocol version that the member supports, which rises with the
	// cluster's feature level. The newest is member.Protocol.
	oldestProtocol int
	// started is when the member's process joined gossip, by its own clock. If gossip reports two
	// processes with the same address or data directory, the later start time identifies the
	// running one, until a message from either arrives.
	started time.Time
	// leaving is true once the member has announced, through Membership.Leave, that it is exiting
	// on purpose. Peers use it to distinguish a clean exit from a crash. The Draining flag cannot
	// show that, because a member can drain for minutes and then crash.
	leaving bool
}

// errMetadata is wrapped by all errors about invalid gossip metadata.
var errMetadata = errors.New("invalid member metadata")

// encode validates the metadata and returns its wire format. Integers are big-endian. The fields
// are, in order:
//
//   - the format version (1 byte)
//   - flags (bit 0 draining, bit 1 leaving, bit 2 starting, bits 3 and 4 disk level, bit 5
//     standby, bit 6 clock skewed, bit 7 started)
//   - the oldest and newest protocol versions (2 bytes each)
//   - the expected cluster size (1 byte)
//   - the cluster ID (16 bytes)
//   - the start time in microseconds since 1970 (8 bytes)
//   - the store ID, name, address and HTTP address, each prefixed with a one-byte length
//   - the zone with a one-byte length, only if it is not empty or another field follows
//   - the epoch (8 bytes), only if it is not 0 or another field follows
//   - the held feature level (2 bytes), only if it is not 0
func (md metadata) encode() ([]byte, error) {
	if err := md.validate(); err != nil {
		return nil, err
	}
	m := md.member
	var flags byte
	if m.Draining {
		flags |= flagDraining
	}
	if md.leaving {
		flags |= flagLeaving
	}
	if m.Starting {
		flags |= flagStarting
	} else if !m.MayRunLogins() {
		flags |= flagStarting | flagStarted
	}
	if m.Standby {
		flags |= flagStandby
	}
	if m.ClockSkewed {
		flags |= flagClockSkewed
	}
	flags |= byte(m.Disk) << diskShift //nolint:gosec // validate has checked the range
	b := make([]byte, 0, maxMetadataSize)
	b = append(b, metadataVersion, flags)
	b = binary.BigEndian.AppendUint16(b, uint16(md.oldestProtocol)) //nolint:gosec // validate has checked the range
	b = binary.BigEndian.AppendUint16(b, uint16(m.Protocol))        //nolint:gosec // validate has checked the range
	b = append(b, byte(m.Expect))                                   //nolint:gosec // validate has checked the range
	b = append(b, m.Cluster[:]...)
	b = binary.BigEndian.AppendUint64(b, uint64(md.started.UnixMicro())) //nolint:gosec // validate has checked the range
	for _, s := range md.stringFields() {
		b = append(b, byte(len(s))) //nolint:gosec // validate has checked the length
		b = append(b, s...)
	}
	return append(b, md.trailer()...), nil
}

// trailer returns the encoding of the optional fields that follow the zone.
func (md metadata) trailer() []byte {
	m := md.member
	var b []byte
	if m.Epoch != 0 || m.HeldLevel != 0 {
		b = binary.BigEndian.AppendUint64(b, m.Epoch)
	}
	if m.HeldLevel != 0 {
		b = binary.BigEndian.AppendUint16(b, uint16(m.HeldLevel)) //nolint:gosec // validate checks the range
	}
	return b
}

// stringFields returns the length-prefixed fields in the order of the wire format.
func (md metadata) stringFields() []string {
	m := md.member
	fields := []string{m.Store, m.Name, m.Address, m.HTTP}
	if m.Zone != "" || len(md.trailer()) > 0 {
		fields = append(fields, m.Zone)
	}
	return fields
}

func (md metadata) encodedSize() int {
	size := metadataFixedSize
	for _, s := range md.stringFields() {
		size += 1 + len(s)
	}
	return size + len(md.trailer())
}

// decodeMetadata parses and validates the gossip metadata of the member id. It ignores trailing
// bytes, so that later releases can append fields.
func decodeMetadata(id string, b []byte) (metadata, error) {
	if len(b) < metadataFixedSize {
		return metadata{}, fmt.Errorf("%w: %d bytes", errMetadata, len(b))
	}
	if b[0] != metadataVersion {
		return metadata{}, fmt.Errorf("%w: version %d", errMetadata, b[0])
	}
	md := metadata{
		oldestProtocol: int(binary.BigEndian.Uint16(b[2:])),
		leaving:        b[1]&flagLeaving != 0,
		started:        time.UnixMicro(int64(binary.BigEndian.Uint64(b[23:]))), //nolint:gosec // validate rejects a value that overflows
		member: placement.Member{
			ID:          placement.MemberID(id),
			Draining:    b[1]&flagDraining != 0,
			Starting:    b[1]&(flagStarting|flagStarted) == flagStarting,
			Standby:     b[1]&flagStandby != 0,
			ClockSkewed: b[1]&flagClockSkewed != 0,
			Disk:        int(b[1] >> diskShift & maxDisk),
			Protocol:    int(binary.BigEndian.Uint16(b[4:])),
			Expect:      int(b[6]),
			Cluster:     [16]byte(b[7:23]),
		},
	}
	b = b[metadataFixedSize:]
	for _, s := range []*string{&md.member.Store, &md.member.Name, &md.member.Address, &md.member.HTTP, &md.member.Zone} {
		if len(b) == 0 && s == &md.member.Zone { // The zone is optional.
			break
		}
		if len(b) == 0 || len(b)-1 < int(b[0]) {
			return metadata{}, fmt.Errorf("%w: truncated", errMetadata)
		}
		end := 1 + int(b[0])
		*s, b = string(b[1:end]), b[end:]
	}
	if len(b) >= epochSize {
		md.member.Epoch = binary.BigEndian.Uint64(b)
	}
	if len(b) >= epochSize+heldLevelSize {
		md.member.HeldLevel = int(binary.BigEndian.Uint16(b[epochSize:]))
	}
	return md, md.validate()
}

// validate checks the sizes and ranges of all fields. It applies to both outgoing and incoming
// metadata.
func (md metadata) validate() error {
	m := md.member
	for _, f := range []struct {
		name, value string
		limit       int
	}{{"id", string(m.ID), maxID}, {"name", m.Name, maxName}, {"store", m.Store, maxStore}, {"address", m.Address, maxAddress}, {"http address", m.HTTP, maxAddress}, {"zone", m.Zone, maxZone}} {
		if err := checkPrintable(f.value, f.limit); err != nil {
			return fmt.Errorf("%w: %s %w", errMetadata, f.name, err)
		}
	}
	if size := md.encodedSize(); size > maxMetadataSize {
		return fmt.Errorf("%w: %d bytes, the maximum is %d", errMetadata, size, maxMetadataSize)
	}
	if m.ID == "" {
		return fmt.Errorf("%w: no id", errMetadata)
	}
	if err := checkAddress(m.Address); err != nil {
		return fmt.Errorf("%w: address: %w", errMetadata, err)
	}
	if m.HTTP != "" {
		if err := checkAddress(m.HTTP); err != nil {
			return fmt.Errorf("%w: http address: %w", errMetadata, err)
		}
	}
	if m.Expect < 0 || m.Expect > maxExpect {
		return fmt.Errorf("%w: expect %d", errMetadata, m.Expect)
	}
	if m.Disk < 0 || m.Disk > maxDisk {
		return fmt.Errorf("%w: disk %d", errMetadata, m.Disk)
	}
	if md.oldestProtocol < 1 || md.oldestProtocol > m.Protocol || m.Protocol > 1<<16-1 {
		return fmt.Errorf("%w: protocol %d to %d", errMetadata, md.oldestProtocol, m.Protocol)
	}
	if m.HeldLevel < 0 || m.HeldLevel > 1<<16-1 {
		return fmt.Errorf("%w: held feature level %d", errMetadata, m.HeldLevel)
	}
	if md.started.UnixMicro() < 0 {
		return fmt.Errorf("%w: started before 1970", errMetadata)
	}
	return nil
}

// CheckName returns an error if a member name is too long or contains unprintable characters, so
// that it cannot be gossiped.
func CheckName(name string) error { return checkPrintable(name, maxName) }

// checkPrintable returns an error unless s is printable UTF-8 of at most limit bytes. This protects
// log lines and the size limit of the metadata.
func checkPrintable(s string, limit int) error {
	if len(s) > limit {
		return fmt.Errorf("has %d bytes, the maximum is %d", len(s), limit)
	}
	if !utf8.ValidString(s) {
		return errors.New("is not UTF-8")
	}
	for _, c := range s {
		if !unicode.IsPrint(c) {
			return fmt.Errorf("contains the unprintable character %q", c)
		}
	}
	return nil
}

// checkAddress returns an error unless s is HOST:PORT with a non-empty host and a port from 1 to
// 65535.
func checkAddress(s string) error {
	host, port, err := net.SplitHostPort(s)
	if err != nil {
		return err
	}
	if n, err := strconv.ParseUint(port, 10, 16); err != nil || n == 0 {
		return fmt.Errorf("%q needs a port from 1 to 65535", s)
	}
	if host == "" {
		return fmt.Errorf("%q has no host", s)
	}
	return nil
}
