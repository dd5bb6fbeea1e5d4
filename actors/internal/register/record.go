package register

import (
	"cmp"
	"errors"
	"fmt"

	"sojourn/cluster/placement"
	"sojourn/internal/codec"
)

// Version is the first byte of an encoded Record. An Epoch or ReplicaSet has no version byte,
// because it is always part of a versioned format.
const Version = 1

// ErrMalformed means that the input is not a valid encoding of a record, epoch or replica set. The
// error never quotes the input.
var ErrMalformed = errors.New("not a journey's record")

// Record is the value of the Paxos register: the state of one login, as its leader proposed it. The
// leader may modify a record until its own acceptor has accepted it. After that the record is
// immutable, and no other record has the same Epoch and Seq.
type Record struct {
	// Epoch is the Paxos ballot under which the record was written, and Seq its sequence number;
	// together they order a login's records. Seq increases by one with each record, even when the
	// leader changes.
	Epoch Epoch
	Seq   uint64
	// Replicas lists the members that hold the login. PrevReplicas is set only while the replica
	// set is changing (joint consensus). It then lists the old members, a majority of which must
	// also accept the record.
	Replicas, PrevReplicas ReplicaSet
	// Expires is the Unix time in seconds at which the login times out. It is never earlier than in
	// the previous record.
	Expires int64
	// Body is the login's state, which this package treats as opaque. It is nil in a stub, the
	// record that a former replica retains to point to the new replica set.
	Body []byte
}

// Compare orders records by Epoch and then Seq, and returns a negative number if r is older than
// other. A nil record is the oldest. The body is ignored, so a copy without its body compares equal
// to the original.
func (r *Record) Compare(other *Record) int {
	switch {
	case r == nil && other == nil:
		return 0
	case r == nil:
		return -1
	case other == nil:
		return 1
	}
	if c := r.Epoch.Compare(other.Epoch); c != 0 {
		return c
	}
	return cmp.Compare(r.Seq, other.Seq)
}

// IsStub reports whether the record has no body, and so only points to the members that now hold
// the login.
func (r *Record) IsStub() bool { return r.Body == nil }

// Members returns every member that must receive the record: Replicas, followed by the other
// members of PrevReplicas. The caller must not modify the result.
func (r *Record) Members() ReplicaSet {
	if len(r.PrevReplicas) == 0 {
		return r.Replicas
	}
	all := make(ReplicaSet, 0, len(r.Replicas)+len(r.PrevReplicas))
	all = append(all, r.Replicas...)
	for _, m := range r.PrevReplicas {
		if !r.Replicas.Has(m) {
			all = append(all, m)
		}
	}
	return all
}

// FirstRecord returns the first record of a login, without Expires and Body. initial is the replica
// set that the client's first authId names, or nil if no other member knows the login yet. target
// is the set that should hold the login. If the two differ, the record begins a joint-consensus
// change from initial to target.
func FirstRecord(e Epoch, initial, target ReplicaSet) *Record {
	r := &Record{Epoch: e, Seq: 1, Replicas: target}
	switch {
	case len(target) == 0:
		r.Replicas = initial
	case len(initial) > 0 && !initial.SameMembers(target):
		r.PrevReplicas = initial
	}
	return r
}

// Next returns a copy of r with epoch e and the next sequence number. A leader must call it only on
// the newest record that it has proposed or adopted, whether or not that record is committed.
func (r *Record) Next(e Epoch) *Record {
	next := *r
	next.Epoch, next.Seq = e, r.Seq+1
	return &next
}

// BeginChange returns the record that follows r and begins moving the login to the target replica
// set by joint consensus. The sets stay unchanged if target is empty or r is already in the middle
// of a change. The caller may set Epoch and Body, so that the same record also commits a login step
// or a new leader's epoch.
func BeginChange(r *Record, target ReplicaSet) *Record {
	next := r.Next(r.Epoch)
	if len(r.PrevReplicas) > 0 || len(target) == 0 {
		return next
	}
	next.Replicas = target
	if !r.Replicas.SameMembers(target) {
		next.PrevReplicas = r.Replicas
	}
	return next
}

// SettleChange returns the record after r that ends joint consensus, by dropping PrevReplicas. r
// must be committed. Send the removed members a stub (WithoutBody) only after the new record is
// committed too, because until then they may hold the only copy of the body.
func SettleChange(r *Record) *Record {
	next := r.Next(r.Epoch)
	next.PrevReplicas = nil
	return next
}

// WithoutBody returns a stub: a copy of the record that names the replicas but omits the login's
// state.
func (r *Record) WithoutBody() *Record {
	next := *r
	next.Body = nil
	return &next
}

// String describes the record without its body, which may contain a user's password.
func (r Record) String() string {
	return fmt.Sprintf("record %d.%s/%d of %v, before %v, body [redacted]", r.Epoch.Counter, r.Epoch.Member, r.Seq, r.Replicas, r.PrevReplicas)
}

// GoString redacts the record's body when it is formatted with %#v.
func (r Record) GoString() string { return r.String() }

// MarshalText redacts the record's body in JSON and in logs.
func (r Record) MarshalText() ([]byte, error) { return []byte(r.String()), nil }

// IsQuorum reports whether the members selected by voted are enough to commit r: a majority of
// Replicas and, during joint consensus, also a majority of PrevReplicas.
//
// retired reports whether a member's process is known to have exited, and may be nil. It matters
// only in a set of two, where the survivor alone is a quorum. The termination must be known before
// the survivor's vote is requested. Otherwise an old vote of one member and the termination of the
// other could form a quorum although both are gone.
func IsQuorum(r *Record, voted, retired func(placement.MemberID) bool) bool {
	return r.Replicas.hasMajority(r.Replicas.maskOf(voted), r.Replicas.maskOf(retired)) &&
		(len(r.PrevReplicas) == 0 || r.PrevReplicas.hasMajority(r.PrevReplicas.maskOf(voted), r.PrevReplicas.maskOf(retired)))
}

// Encode returns the binary form of the record. It sizes the buffer tightly, because encoded
// records stay in memory for a long time.
func (r *Record) Encode() []byte {
	capacity := 32 + len(r.Body)
	for _, set := range []ReplicaSet{{r.Epoch.Member}, r.Replicas, r.PrevReplicas} {
		for _, m := range set {
			capacity += min(len(m), hexIDBytes) + 2
		}
	}
	c := codec.NewEncoder(make([]byte, 0, capacity), ErrMalformed)
	r.serialize(&c, nil)
	return c.Bytes()
}

// DecodeRecord parses the output of Record.Encode and rejects trailing bytes. The record's Body
// aliases raw, and its member IDs come from decodeID.
func DecodeRecord(raw []byte, decodeID MemberDecoder) (*Record, error) {
	c, r := codec.NewDecoder(raw, ErrMalformed), &Record{}
	r.serialize(&c, decodeID)
	if err := c.Finish(); err != nil {
		return nil, err
	}
	return r, nil
}

// serialize encodes or decodes the record in this order: version, Epoch, Seq, Replicas,
// PrevReplicas, Expires, the body's length plus one (0 for a nil body), and the body. Numbers are
// varints.
func (r *Record) serialize(c *codec.Codec, decodeID MemberDecoder) {
	version := byte(Version)
	if c.Serialize(&version); version != Version {
		c.Fail("version %d", version)
	}
	r.Epoch.Serialize(c, decodeID)
	c.Serialize(&r.Seq)
	r.Replicas.Serialize(c, decodeID)
	r.PrevReplicas.Serialize(c, decodeID)
	var size uint64
	if r.Body != nil {
		size = uint64(len(r.Body)) + 1
	}
	if c.Serialize(&r.Expires, &size); c.IsEncoding() {
		c.SerializeBytes(r.Body)
	} else if size > 0 {
		r.Body = c.ReadN(int(size - 1)) //nolint:gosec // Take rejects a negative or oversized length
	}
}
