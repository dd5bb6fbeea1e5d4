package wire

import (
	"time"

	"sojourn/internal/amjson"
)

// Values of SessionChange.Kind, which are the event names in the server-sent event stream. The
// server never sends ChangeOpen: the client yields it to report that the stream is open.
const (
	ChangeOpen    = "open"
	ChangeEnded   = "ended"
	ChangeChanged = "changed"
	// ChangeMissed is the event that tells a subscriber that some session events were lost. A
	// subscriber that needs the current state must query the sessions again.
	ChangeMissed = "missed"
	// ChangeOver means that the server is closing the stream. SessionChange.Reason gives the cause.
	ChangeOver = "over"
)

// SessionChange is one event in a stream of session notifications. It identifies the session by its
// handle and audit ID, neither of which can be used to authenticate.
type SessionChange struct {
	// Kind is the name of the server-sent event. Place is the event's ID, which a client sends as
	// Last-Event-ID to resume the stream. Neither is part of the JSON data.
	Kind  string `json:"-"`
	Place string `json:"-"`
	// Reason is PingAM's name for why the session ended (such as LOGOUT), or the reason why the
	// stream is closing.
	Reason string `json:"reason,omitempty"`
	// Handle identifies the session that ended or changed, without revealing its token. For a
	// client-side session (one that is stored in its token), only the handle is set; the tracking
	// ID, realm and user fields are empty.
	Handle      string `json:"sessionHandle,omitempty"`
	TrackingID  string `json:"trackingId,omitempty"`
	Realm       string `json:"realm,omitempty"`
	Username    string `json:"username,omitempty"`
	UniversalID string `json:"universalId,omitempty"`
	// Properties lists the names of the session properties that changed.
	Properties []string   `json:"properties,omitempty"`
	Time       *time.Time `json:"timestamp,omitempty"`
}

// AppendSessionChange appends c to b as a server-sent event (text/event-stream).
func AppendSessionChange(b []byte, c SessionChange) ([]byte, error) {
	data, err := amjson.Marshal(c)
	if err != nil {
		return b, err
	}
	b = append(append(b, "event: "...), c.Kind...)
	if c.Place != "" {
		b = append(append(b, "\nid: "...), c.Place...)
	}
	b = append(append(b, "\ndata: "...), data...) // compact JSON has no line breaks, so one data line is enough
	return append(b, "\n\n"...), nil
}
