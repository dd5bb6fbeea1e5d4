// Package incarnation defines the process registry, which the replicated store uses to record which server
// processes have definitely exited. An incarnation is one server process from start to exit, and is
// retired once it has exited. The registry lists the current and retired incarnations of each data
// directory. The package also defines the document that replaces a login's replica set after the
// original members have exited.
//
// The package is pure: it only encodes, decodes and updates documents, and the daemon decides when
// to write them. An Entry is written by the process that has locked the data directory, by an
// operator who removes a member, and by the raft leader for directories that have left the cluster.
package incarnation

import (
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"sojourn/cluster/placement"
)

const (
	// RetiredRetention is how long the cluster remembers that a server process has exited. It
	// exceeds the lifetime of any login whose state that process may have held.
	RetiredRetention = 24 * time.Hour
	// MaxRetired limits how many exited server processes are remembered per data directory. If an
	// exit is forgotten, a login whose state that process held may wait for it in vain, but never
	// gets a wrong result.
	MaxRetired = 64

	// maxIDBytes limits the length of a member ID. Package cluster has the same limit.
	maxIDBytes = 64
)

// ErrFormat is wrapped by all errors about a malformed document.
var ErrFormat = errors.New("invalid process registry document")

// Entry is the registry's record of the processes that have used one data directory. It is
// immutable: its methods return a modified copy.
type Entry struct {
	// Current is the member ID of the server process that uses the data directory, or empty if
	// there is none. Since is when that process registered.
	Current placement.MemberID `json:"current"`
	Since   time.Time          `json:"since,omitzero"`
	// Protocol is the cluster protocol version of the last process that registered for this data
	// directory, even if it has exited. Members of release 0.4.0 read it to learn what a member that
	// is down supports.
	Protocol int `json:"protocol,omitempty"`
	// Epoch identifies the latest disaster recovery failover (promotion of a standby site to primary)
	// before this data directory's last process registered. A later failover has a higher value. It is
	// 0 if there was no failover.
	Epoch uint64 `json:"epoch,omitempty"`
	// Standby is true if the data directory belongs to a member of the standby site for disaster
	// recovery. The raft leader sets it, because standby members do not write their own entries.
	Standby bool `json:"standby,omitempty"`
	// Retired lists the processes that have exited, oldest first.
	Retired []Retired `json:"retired,omitempty"`
}

// Retired records a process that has definitely exited. Its in-memory state is lost, and it will
// never respond again.
type Retired struct {
	ID placement.MemberID `json:"id"`
	At time.Time          `json:"at"`
}

// Decode parses and validates a registry entry, which records the process that uses a data
// directory and the processes that used it before. Errors wrap ErrFormat.
func Decode(body []byte) (Entry, error) {
	var e Entry
	if err := json.Unmarshal(body, &e); err != nil {
		return Entry{}, fmt.Errorf("%w: %w", ErrFormat, err)
	}
	if len(e.Current) > maxIDBytes {
		return Entry{}, fmt.Errorf("%w: process ID has %d bytes", ErrFormat, len(e.Current))
	}
	for _, r := range e.Retired {
		if r.ID == "" || len(r.ID) > maxIDBytes {
			return Entry{}, fmt.Errorf("%w: retired process ID has %d bytes", ErrFormat, len(r.ID))
		}
		if r.ID == e.Current {
			return Entry{}, fmt.Errorf("%w: process %s is both current and retired", ErrFormat, r.ID)
		}
	}
	return e, nil
}

// Encode returns the registry entry as JSON, for example:
//
//	{"current":"2f","since":"2026-11-22T03:00:00Z","retired":[{"id":"1e","at":"2026-11-22T02:59:58Z"}]}
func (e Entry) Encode() []byte {
	body, err := json.Marshal(e)
	if err != nil {
		panic(fmt.Sprintf("incarnation: cannot encode document: %v", err))
	}
	return body
}

// IsRetired reports whether the entry records that the process id has exited.
func (e Entry) IsRetired(id placement.MemberID) bool {
	return slices.ContainsFunc(e.Retired, func(r Retired) bool { return r.ID == id })
}

// Register records that the process self now uses the data directory, and that the previous process
// has exited. The exit is certain, because only one process can lock a directory. Register returns
// the entry unchanged and false if self is already the current process or is recorded as exited.
func (e Entry) Register(self placement.MemberID, now time.Time) (Entry, bool) {
	if e.Current == self || e.IsRetired(self) {
		return e, false
	}
	next, _ := e.Retire(e.Current, now)
	next.Current, next.Since = self, now.UTC()
	return next.prune(now), true
}

// Retire records that the process id has exited. It returns the entry unchanged and false if id is
// empty or already retired.
func (e Entry) Retire(id placement.MemberID, now time.Time) (Entry, bool) {
	if id == "" || e.IsRetired(id) {
		return e, false
	}
	next := e
	if e.Current == id {
		next.Current, next.Since = "", time.Time{}
	}
	next.Retired = append(slices.Clip(e.Retired), Retired{ID: id, At: now.UTC()})
	return next.prune(now), true
}

// IsStale reports whether the entry can be deleted, because it has no current process and all its
// exit records have expired.
func (e Entry) IsStale(now time.Time) bool {
	return e.Current == "" && len(e.prune(now).Retired) == 0
}

// prune returns the entry without exit records older than RetiredRetention, and with only the
// newest MaxRetired records.
func (e Entry) prune(now time.Time) Entry {
	kept := make([]Retired, 0, len(e.Retired))
	for _, r := range e.Retired {
		if now.Sub(r.At) < RetiredRetention {
			kept = append(kept, r)
		}
	}
	e.Retired = kept[max(0, len(kept)-MaxRetired):]
	return e
}

// Registry is an immutable snapshot of the entries of all data directories. The zero Registry is
// empty.
type Registry struct {
	current    []placement.MemberID
	successors map[placement.MemberID]placement.MemberID // maps each exited process to the current process of its data directory
}

// NewRegistry builds a Registry from the entries of all data directories.
func NewRegistry(entries []Entry) Registry {
	r := Registry{successors: map[placement.MemberID]placement.MemberID{}}
	for _, e := range entries {
		for _, retired := range e.Retired {
			r.successors[retired.ID] = e.Current
		}
	}
	for _, e := range entries {
		if e.Current != "" && !r.IsRetired(e.Current) {
			r.current = append(r.current, e.Current)
		}
	}
	slices.Sort(r.current)
	return r
}

// IsRetired reports whether the process id has definitely exited.
func (r Registry) IsRetired(id placement.MemberID) bool {
	_, ok := r.successors[id]
	return ok
}

// Successor returns the process that now uses the data directory of a retired process. It returns
// "" if the directory is unused or the given process is not known to have exited.
func (r Registry) Successor(retired placement.MemberID) placement.MemberID {
	if successor := r.successors[retired]; !r.IsRetired(successor) {
		return successor
	}
	return ""
}

// Current returns the sorted IDs of the processes that currently use a data directory. The caller
// must not modify the slice.
func (r Registry) Current() []placement.MemberID { return r.current }

// maxReplicas limits the size of a decoded replica set. Real sets have at most five members.
const maxReplicas = 16

// ReplicaChoiceGrace is how long a ReplicaChoice is retained after its login expires. It allows for
// clock skew, and for a member that is still handling the login's last request.
const ReplicaChoiceGrace = 10 * time.Minute

// ReplicaChoice is the stored document (of kind "founding") that gives a login a new replica set
// after the members that could have started it have exited. If several members store a choice, the
// first one wins.
type ReplicaChoice struct {
	// Set lists the members that replicate the login's state. The first member leads the set.
	Set []placement.MemberID `json:"set"`
	// Expires is the time at which the login expires.
	Expires time.Time `json:"expires"`
}

// ReplicaChoiceID returns the document ID of a login's ReplicaChoice, which is the journey ID in
// hex.
func ReplicaChoiceID(journeyID [16]byte) string { return hex.EncodeToString(journeyID[:]) }

// DecodeReplicaChoice parses and validates the stored record of which members replicate a login's
// state. Errors wrap ErrFormat.
func DecodeReplicaChoice(body []byte) (ReplicaChoice, error) {
	var c ReplicaChoice
	if err := json.Unmarshal(body, &c); err != nil {
		return ReplicaChoice{}, fmt.Errorf("%w: %w", ErrFormat, err)
	}
	if c.Expires = c.Expires.UTC(); c.Expires.Year() > 9999 {
		return ReplicaChoice{}, fmt.Errorf("%w: expiry year %d is out of range", ErrFormat, c.Expires.Year())
	}
	if len(c.Set) == 0 || len(c.Set) > maxReplicas {
		return ReplicaChoice{}, fmt.Errorf("%w: replica set has %d members", ErrFormat, len(c.Set))
	}
	for _, id := range c.Set {
		if id == "" || len(id) > maxIDBytes {
			return ReplicaChoice{}, fmt.Errorf("%w: member ID has %d bytes", ErrFormat, len(id))
		}
	}
	return c, nil
}

// Encode returns the replica choice as JSON, for example:
//
//	{"set":["2f","3a"],"expires":"2026-11-22T03:05:00Z"}
func (c ReplicaChoice) Encode() []byte {
	c.Expires = c.Expires.UTC()
	body, err := json.Marshal(c)
	if err != nil {
		panic(fmt.Sprintf("incarnation: cannot encode document: %v", err))
	}
	return body
}

// IsStale reports whether the document can be deleted, because its login expired more than
// ReplicaChoiceGrace ago.
func (c ReplicaChoice) IsStale(now time.Time) bool { return now.Sub(c.Expires) > ReplicaChoiceGrace }
