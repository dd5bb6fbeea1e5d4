package history

import "time"

// Kind is the type of a recorded client request.
type Kind uint8

// Begin requests the first page of a journey and stores nothing on the server. Login is the request
// that creates a session: the last or only step of a login.
const (
	Begin Kind = iota
	Login
	Validate
	Logout
)

// Kinds returns all values of Kind, in order.
func Kinds() []Kind { return []Kind{Begin, Login, Validate, Logout} }

func (k Kind) String() string { return [...]string{"begin", "login", "validate", "logout"}[k] }

// Outcome is the result of a request as the client saw it.
type Outcome uint8

// With Unavailable, ConnBroken, Timeout and InvalidResponse, the client cannot know whether the
// request took effect, because a member may fail or time out after it has written.
const (
	OK              Outcome = iota
	Gone                    // the member reported that the session does not exist
	Unauthorized            // HTTP status 401 or 403
	Unavailable             // HTTP status 503 with Retry-After
	ConnRefused             // no connection was made, so the request had no effect
	ConnBroken              // the connection broke before the response was complete
	Timeout                 // no response before the client's deadline
	InvalidResponse         // anything else, such as 500, 503 without Retry-After, or invalid JSON
)

// Outcomes returns all values of Outcome, in order.
func Outcomes() []Outcome {
	return []Outcome{OK, Gone, Unauthorized, Unavailable, ConnRefused, ConnBroken, Timeout, InvalidResponse}
}

func (o Outcome) String() string {
	return [...]string{"ok", "gone", "unauthorized", "unavailable", "refused", "cut", "timeout", "wrong"}[o]
}

// isDefinite reports whether the member gave a definite result: a success or a rejection.
func (o Outcome) isDefinite() bool { return o == OK || o == Gone || o == Unauthorized }

// isRejection reports whether the member definitely rejected the session or the credentials, as
// opposed to failing temporarily.
func (o Outcome) isRejection() bool { return o == Gone || o == Unauthorized }

// Op records one request that creates, validates or ends a session, and its outcome.
type Op struct {
	Kind    Kind
	Outcome Outcome
	// Final marks the reads that run after the load has ended and all faults are repaired. They
	// count in correctness checks, but not in gaps and latencies.
	Final bool
	// Watch marks the reads of a watcher: a client that keeps querying one member during faults,
	// even if the member is unhealthy. These reads count in correctness checks, but not in gaps and
	// latencies.
	Watch bool
	// Member is the index of the member that received the request.
	Member int
	// Session numbers the session that the request concerns, starting at 1. It is 0 for a request
	// that only starts a login. The test assigns the number before it sends a login's last step, so
	// that retries of that step share it.
	Session int
	// Token is a hash of the session token that a Login returned, or 0 if there was none.
	Token uint64
	// Start and End are offsets on one monotonic clock, taken before the request is sent and after
	// the whole response is read.
	Start, End time.Duration
}

// Step records one request of a multi-step login, and its outcome.
//
// A test journey has a fixed number of steps, and each page shows the answers that the server
// accepted last. Clients submit unique answers, so the next page reveals whether a step was lost or
// executed twice.
type Step struct {
	// Journey is the login's number, starting at 1. Retries of the request that starts a login
	// share its number.
	Journey int
	// Number is the step that the request submits, from 1 to TotalSteps, or 0 for the request that
	// starts the login.
	Number, TotalSteps int
	// AnswerHash identifies the submitted answers, so a retry with the same answers has the same
	// hash. It is 0 for the request that starts the login.
	AnswerHash uint64
	Outcome    Outcome
	// Reply records which page the server returned for this login step, and a hash of the answer or
	// session token on it. It is set only if the request succeeded.
	Reply Reply
	// Watch is true if a watcher sent the request. A watcher is a test client that keeps
	// resubmitting already accepted login steps to one fixed member, even while that member is
	// unhealthy.
	Watch bool
	// Member is the index of the member that received the request.
	Member int
	// Start and End are when the request was sent and when it finished, as offsets on the monotonic
	// clock that all records of the test share.
	Start, End time.Duration
}

// Reply summarizes a successful response to a login step.
type Reply struct {
	Page Page
	// Hash identifies the content of the response. Pages of the test journey echo an answer that
	// the server accepted earlier, and Hash is the hash of that answer, or 0 if there is none. For
	// the response that completes the login, it is the hash of the session token.
	Hash uint64
}

// Page is the kind of response that a test journey returns for a step.
type Page uint8

// MorePage asks for another answer, LastPage asks for the name and password, and SessionPage
// completes the login. The last page is distinct so that a login that counts a step twice visibly
// reaches it too early.
const (
	MorePage Page = iota
	LastPage
	SessionPage
)

func (p Page) String() string { return [...]string{"more", "last", "session"}[p] }

// expectedPage returns the page that a successful response to this step must show.
func (s Step) expectedPage() Page {
	switch s.Number {
	case s.TotalSteps:
		return SessionPage
	case s.TotalSteps - 1:
		return LastPage
	}
	return MorePage
}

// hasExpectedReply reports whether the response shows the expected page and, unless the login is
// complete, the answers that this request submitted.
func (s Step) hasExpectedReply() bool {
	return s.Reply.Page == s.expectedPage() && (s.Reply.Page == SessionPage || s.Reply.Hash == s.AnswerHash)
}

// isIndeterminate reports whether the client cannot know if the request took effect.
func (o Outcome) isIndeterminate() bool {
	return o == Unavailable || o == ConnBroken || o == Timeout || o == InvalidResponse
}
