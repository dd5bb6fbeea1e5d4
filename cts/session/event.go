package session

import "time"

// EventKind specifies whether a session was created, ended or changed.
type EventKind byte

// Kinds of session events.
const (
	EventCreated EventKind = iota + 1 // the session was created
	EventEnded                        // the session ended; Event.Reason gives the reason
	EventChanged                      // the session's properties changed
)

// String returns the name of the event kind for logs.
func (k EventKind) String() string {
	switch k {
	case EventCreated:
		return "created"
	case EventEnded:
		return "ended"
	case EventChanged:
		return "changed"
	}
	return ""
}

// Event reports a change to a session. All running members receive every event once and in the same
// order. A member that was disconnected or restarted may miss some events and receive others twice.
type Event struct {
	Kind EventKind
	// Session is the session after the change. Its last access time may be out of date. For a
	// revoked client-side session, only ID and ClientSide are set.
	Session Session
	// Reason is the reason why the session ended. It is zero unless Kind is EventEnded.
	Reason EndReason
	// Changed lists the names of the changed session properties in sorted order. It is set only if
	// Kind is EventChanged.
	Changed []string
	// Index is the raft index of the log entry that caused the event. It is the same on all
	// members, and events with the same index arrive in the same order everywhere.
	Index uint64
	// At is the time of the event, by the clock of the member that created or ended the session.
	// For a change of session properties, it is instead the time at which this member received the
	// event.
	At time.Time
	// Local is true if the member that receives the event is the raft leader, and therefore
	// performs cluster-wide actions such as sending webhooks. Just after a leader change, Local may
	// be true on no member or on two members.
	Local bool
}
