package metrics

import (
	"sync/atomic"

	"sojourn/actors"
	"sojourn/actors/node"
	"sojourn/internal/realm"
)

// Reason is the category of a failed login in the metrics.
type Reason byte

// The categories of failed logins.
const (
	ReasonCredentials Reason = iota // wrong password, code or username
	ReasonLocked                    // the account is locked or inactive
	ReasonError                     // a node failed with an error
	ReasonOther                     // the journey ended in failure for any other reason
	numReasons
)

// LoginCounts is a snapshot of a LoginCounter.
type LoginCounts struct {
	// Started counts started logins, indexed by the realm.JourneyStore that holds their state
	// between steps.
	Started   [realm.JWT + 1]uint64
	Succeeded uint64
	Failed    [numReasons]uint64
}

// LoginCounter counts the logins on one member. The zero value is ready to use, and all methods are
// safe for concurrent use.
type LoginCounter struct {
	started   [realm.JWT + 1]atomic.Uint64
	succeeded atomic.Uint64
	failed    [numReasons]atomic.Uint64
}

// CountStart counts a started login by the kind of storage that holds its state. A login that ends
// in its first request is never stored, and counts as in-memory.
func (c *LoginCounter) CountStart(store realm.JourneyStore) { c.started[min(store, realm.JWT)].Add(1) }

// CountSuccess counts a successful login.
func (c *LoginCounter) CountSuccess() { c.succeeded.Add(1) }

// CountFailure counts a login that ended in failure or with an error.
func (c *LoginCounter) CountFailure(reason Reason) { c.failed[min(reason, ReasonOther)].Add(1) }

// Counts returns the current values of the login counters.
func (c *LoginCounter) Counts() LoginCounts {
	l := LoginCounts{Succeeded: c.succeeded.Load()}
	for i := range c.started {
		l.Started[i] = c.started[i].Load()
	}
	for i := range c.failed {
		l.Failed[i] = c.failed[i].Load()
	}
	return l
}

// ObserveStep counts a successful or failed login if the reported step ended the login.
func (c *LoginCounter) ObserveStep(r actors.Report) {
	if r.CountsStart {
		c.CountStart(r.Store)
	}
	switch {
	case r.Done == nil:
	case r.Done.Success:
		c.CountSuccess()
	default:
		c.CountFailure(classifyFailure(r.FailureReason))
	}
}

// classifyFailure maps the detailed cause of a failed login to one of the few categories that the
// metrics use.
func classifyFailure(cause node.Reason) Reason {
	switch cause {
	case node.WrongPassword, node.NoSuchUser, node.WrongCode, node.WrongAnswer, node.NoPasskey, node.NoApproval:
		return ReasonCredentials
	case node.AccountLocked, node.AccountInactive, node.TooManyAttempts:
		return ReasonLocked
	case node.InternalError:
		return ReasonError
	case node.PasswordExpired, node.NameTaken, node.PasswordRejected, node.PasswordManaged, node.Repeated, node.Denied, node.NoProvider, node.NotLinked,
		node.LinkedElsewhere, node.EmailTaken, node.NotAllowed, node.NoCaptcha, node.Revoked, node.LoginRequired, node.MFARequired:
	}
	return ReasonOther
}
