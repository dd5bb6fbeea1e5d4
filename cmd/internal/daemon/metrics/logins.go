package metrics

import (
	"sync/atomic"

	"sojourn/actors"
	"sojourn/actors/node"
	"sojourn/internal/realm"
)

// Reason is why a login failed.
type Reason byte

// The reasons.
const (
	Credentials Reason = iota // a password, a code or a name was wrong
	Locked                    // the account is locked or inactive
	Fault                     // a node could not do its work
	Other                     // the journey's tree wanted it so, for any other reason
	reasons
)

// Logins are counts of them.
type Logins struct {
	// Begun is by realm.JourneyStore: where the journeys waited for their next answers.
	Begun     [realm.JWT + 1]uint64
	Succeeded uint64
	Failed    [reasons]uint64
}

// LoginCounter counts logins at one member. Its zero value is ready, and all methods may be
// called concurrently.
type LoginCounter struct {
	begun     [realm.JWT + 1]atomic.Uint64
	succeeded atomic.Uint64
	failed    [reasons]atomic.Uint64
}

// Begun counts a journey that a client has begun. One that ends with the request that began it
// waits nowhere, and counts as one in memory.
func (c *LoginCounter) Begun(in realm.JourneyStore) { c.begun[min(in, realm.JWT)].Add(1) }

// Succeeded counts a journey that ended in Success.
func (c *LoginCounter) Succeeded() { c.succeeded.Add(1) }

// Failed counts a journey that ended in Failure, or by a fault.
func (c *LoginCounter) Failed(why Reason) { c.failed[min(why, Other)].Add(1) }

// Counts returns what was counted until now.
func (c *LoginCounter) Counts() Logins {
	l := Logins{Succeeded: c.succeeded.Load()}
	for i := range c.begun {
		l.Begun[i] = c.begun[i].Load()
	}
	for i := range c.failed {
		l.Failed[i] = c.failed[i].Load()
	}
	return l
}

// Reported counts a journey that a step has brought to its end.
func (c *LoginCounter) Reported(r actors.Report) {
	switch {
	case r.Done == nil:
	case r.Done.Success:
		c.Succeeded()
	default:
		c.Failed(reasonOf(r.FailureReason))
	}
}

// reasonOf sums up why journeys fail.
func reasonOf(cause node.Reason) Reason {
	switch cause {
	case node.WrongPassword, node.NoSuchUser, node.WrongCode, node.WrongAnswer, node.NoPasskey, node.NoApproval:
		return Credentials
	case node.AccountLocked, node.AccountInactive, node.TooManyAttempts:
		return Locked
	case node.InternalError:
		return Fault
	case node.PasswordExpired, node.NameTaken, node.PasswordRejected, node.Repeated, node.Denied, node.NoProvider, node.NotLinked, node.LinkedElsewhere,
		node.Revoked, node.LoginRequired, node.MFARequired:
	}
	return Other
}
