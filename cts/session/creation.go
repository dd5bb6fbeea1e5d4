package session

import (
	"errors"

	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// CreateRequest describes the session to create for a successful login.
type CreateRequest struct {
	// Session is the session to create. All of its fields must be set, including ID and Journey.
	Session Session
	// Replaces is the existing session that the new session supersedes, or nil. The old session is
	// ended atomically with the creation, unless KeepReplaced is set.
	Replaces     *Session
	KeepReplaced bool
	// ClientSide requests a client-side session, which is stored in its token instead of in the
	// replicated store.
	ClientSide bool
	Quota      realm.Quota
	// Release, if set, is an update to the user's account lockout state, which records that this
	// login's password was correct. The store may write it in the same raft log entry as the
	// session, and CreateResult.Released reports whether it did. In either case, the caller must
	// call Release.Done afterward.
	Release *identity.Release
}

// StoreResult is the replicated store's result for a CreateRequest.
type StoreResult struct {
	Session Session
	// Index is the raft index of the log entry that created the session.
	Index uint64
	// Existed is true if an earlier request for the same login already created the session.
	Existed bool
	// Evicted lists the sessions that were ended, atomically with the creation, to enforce the
	// user's session quota.
	Evicted []Session
	// Released is true if the write that created the session also stored CreateRequest.Release, the
	// account lockout update that records a correct password. The caller then need not write that
	// update separately.
	Released bool
}

// CreateResult is a new session together with the session token to give to the client.
type CreateResult struct {
	Session Session
	Token   TokenID
	// Existed is true if an earlier request for the same login already created the session.
	Existed bool
	// Released is true if the write that created the session also stored CreateRequest.Release, the
	// account lockout update that records a correct password. The caller then need not write that
	// update separately.
	Released bool
}

// ErrQuotaExceeded means that the user already has the maximum number of sessions and the quota's
// action is DenyAccess. It corresponds to PingAM's error 115.
var ErrQuotaExceeded = errors.New("You have reached your session limit.") //nolint:revive,staticcheck // PingAM's exact message, which is sent to clients

// EndReason is the reason why a session ended.
type EndReason byte

// The reasons that PingAM's logout webhooks and events distinguish.
const (
	Logout      EndReason = iota + 1 // the user logged out, or was logged out by another party
	Upgraded                         // a session upgrade replaced the session with a new one
	Destroyed                        // an administrator or the session quota ended the session
	IdleTimeout                      // the session was unused for longer than its idle timeout
	MaxTimeout                       // the session reached its maximum lifetime
)

// String returns the reason's name in PingAM's logout webhooks, or "" for an unknown reason.
func (r EndReason) String() string {
	switch r {
	case Logout:
		return "LOGOUT"
	case Upgraded:
		return "UPGRADE"
	case Destroyed:
		return "DESTROY"
	case IdleTimeout:
		return "IDLE_TIMEOUT"
	case MaxTimeout:
		return "MAX_TIMEOUT"
	}
	return ""
}
