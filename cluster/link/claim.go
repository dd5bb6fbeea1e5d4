package link

import (
	"encoding/binary"
	"sync"
	"sync/atomic"
	"time"

	"sojourn/internal/cache"
)

// maxHolders limits the data directories whose holders a link remembers.
const maxHolders = 256

// Directory describes the data directory that this process uses, and gives the link what it needs
// to refuse a second process for any member's directory. Such a process runs on a copy of the
// directory. Raft would take it for the member, and count its votes.
type Directory struct {
	// Store is the ID of the data directory, which a copy shares.
	Store string
	// Address is where other members reach this process.
	Address string
	// Lock identifies the lock that this process holds on the directory, or is empty if that is
	// unknown. Two processes with the same lock cannot both be running, so a restart needs no probe.
	Lock string
	// FindHolder returns the process that gossip lists as alive for a store, and prefers the one with
	// the member ID last. It must not block.
	FindHolder func(store, last string) (Member, bool)
	// OnDuplicate is called when this member has refused the process duplicate, because the process
	// holder uses the same store. It must not block.
	OnDuplicate func(duplicate, holder string)
	// OnRefused is called when a peer has refused this process because an older one uses its store. It
	// must not block.
	OnRefused func(*RefusedError)
}

// claim is a process's statement, in the handshake, of which data directory it uses. It is zero if
// the process has opened none, or runs release 0.4.0.
type claim struct {
	store, lock string
	// age is how long the process has used the directory. Unlike a start time, it does not depend on
	// the wall clock.
	age time.Duration
}

// appendTo appends the claim to a preamble or its response, unless it is zero.
func (c claim) appendTo(b []byte) []byte {
	if c.store == "" {
		return b
	}
	b = appendString(b, c.store, maxMemberIDLen)
	b = appendString(b, c.lock, maxMemberIDLen)
	return binary.BigEndian.AppendUint64(b, uint64(c.age)) //nolint:gosec // an age is never negative
}

// decodeClaim returns the claim at the start of b, or zero if there is none.
func decodeClaim(b []byte) claim {
	store, b, storeErr := cutString(b)
	lock, b, lockErr := cutString(b)
	if storeErr != nil || lockErr != nil || len(b) < 8 || store == "" || max(len(store), len(lock)) > maxMemberIDLen {
		return claim{}
	}
	return claim{store: store, lock: lock, age: time.Duration(binary.BigEndian.Uint64(b))} //nolint:gosec // any value is harmless
}

// sharesLock reports whether two processes certainly used the same directory, one after the other.
func (c claim) sharesLock(other claim) bool { return c.lock != "" && c.lock == other.lock }

// claims records which process holds each data directory.
type claims struct {
	own atomic.Pointer[ownClaim] // nil while this process uses no directory

	mu      sync.Mutex
	holders cache.Map[string, holder] // by store ID
}

type ownClaim struct {
	Directory
	since time.Time
}

// holder is the last process that this member has admitted for a data directory.
type holder struct {
	member string
	claim  claim
}

// ClaimDirectory makes this process state its data directory on all new connections, and check the
// directories of its peers.
func (l *Link) ClaimDirectory(d Directory) {
	l.claims.own.Store(&ownClaim{Directory: d, since: time.Now()})
}

// ReleaseDirectory undoes ClaimDirectory. Call it before the directory is unlocked.
func (l *Link) ReleaseDirectory() { l.claims.own.Store(nil) }

// current returns the claim to send in a handshake. own may be nil.
func (own *ownClaim) current() claim {
	if own == nil {
		return claim{}
	}
	return claim{store: own.Store, lock: own.Lock, age: time.Since(own.since)}
}

// admit decides whether the process member may use the data directory that it claims. It refuses
// the process if the directory's holder is another process that still responds. Otherwise the
// process becomes the holder, and the connections of the previous one are closed. own is this
// process's claim, and without one nothing is checked.
func (l *Link) admit(own *ownClaim, member string, c claim) *RefusedError {
	if own == nil || c.store == "" || member == l.config.Member {
		return nil
	}
	if c.store == own.Store {
		return refuseDuplicate(c, own.current(), own.Address)
	}
	l.claims.mu.Lock()
	last := l.claims.holders[c.store]
	l.claims.mu.Unlock()
	if last.member == member {
		return nil
	}
	rival, found := own.FindHolder(c.store, last.member)
	isRestart := rival.ID == last.member && c.sharesLock(last.claim)
	if found && rival.ID != member && !isRestart {
		if theirs, responds := l.probe(rival); responds {
			own.OnDuplicate(member, rival.ID)
			return refuseDuplicate(c, theirs, rival.Addr)
		}
	}
	l.claims.mu.Lock()
	l.claims.holders.Put(c.store, holder{member: member, claim: c}, maxHolders)
	l.claims.mu.Unlock()
	l.disconnect(last.member)
	return nil
}

// refuseDuplicate returns the refusal for a process whose directory the process at address holds. A
// holder without a claim counts as the older one.
func refuseDuplicate(duplicate, holder claim, address string) *RefusedError {
	if holder.store != "" && holder.age < duplicate.age {
		return &RefusedError{RefusedReplaced, address}
	}
	return &RefusedError{RefusedCopy, address}
}

// probe reports whether a process accepts a new connection, and returns its claim. The probe states
// no claim itself, so two members that probe each other do not wait for each other.
func (l *Link) probe(m Member) (theirs claim, responds bool) {
	s, err := l.connectAs(l.ctx, nil, Call, m.Addr)
	if err != nil {
		return claim{}, false
	}
	_ = s.Close()
	return s.claim, s.member == m.ID
}

// disconnect closes all connections to and from the process with the given member ID.
func (l *Link) disconnect(member string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for conn, peer := range l.conns {
		if member != "" && peer.member == member {
			_ = conn.Close()
		}
	}
}
