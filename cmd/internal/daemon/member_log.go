package daemon

import (
	"context"
	"log/slog"
	"sync"

	"sojourn/cluster/placement"
	"sojourn/internal/cache"
)

// maxMemberNames limits the IDs that memberNames retains. Each restart of a member adds one.
const maxMemberNames = 1024

// memberNames maps the process IDs and store IDs of members to their names.
// It has a separate lock, because code that holds the lock of memberLinks may log.
type memberNames struct {
	mu   sync.Mutex
	byID cache.Map[string, string]
}

// addView records the names of the members in view, a snapshot of the live members, for use in log
// lines. A name stays known after its member has left.
func (n *memberNames) addView(view placement.View) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, m := range view.Members() {
		n.byID.Put(string(m.ID), m.Name, maxMemberNames)
		if m.Store != "" {
			n.byID.Put(m.Store, m.Name, maxMemberNames)
		}
	}
}

// findName returns the name for a process ID or store ID, or "" if the ID is unknown.
func (n *memberNames) findName(id string) string {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.byID[id]
}

// findMemberName returns a member's name, given the ID of its process or of its data directory, or
// "" if the ID is unknown. It checks the live members first, because the recorded names are updated
// asynchronously and may lag behind.
func (l *memberLinks) findMemberName(id string) string {
	if m := l.membership.Load(); m != nil {
		l.names.addView(m.View())
	}
	return l.names.findName(id)
}

// memberLogHandler makes the attribute "member" the member's name in every log line.
// Gossip and logins identify a member by its process ID, and raft by its store ID, so no ID
// would find all lines about one member. The handler moves the ID to the attribute "memberId".
// If the name is unknown, the line is left unchanged.
type memberLogHandler struct {
	slog.Handler
	findName func(id string) string
}

// Handle logs r with the member's name in the attribute "member", and the member's ID in
// "memberId".
func (h memberLogHandler) Handle(ctx context.Context, r slog.Record) error {
	var id, name string
	r.Attrs(func(a slog.Attr) bool {
		switch a.Key {
		case "member":
			id = a.Value.String()
		case "name": // gossip logs a member's name before the member is in a view
			name = a.Value.String()
		}
		return true
	})
	if id != "" && name == "" {
		name = h.findName(id)
	}
	if id == "" || name == "" {
		return h.Handler.Handle(ctx, r)
	}
	named := slog.NewRecord(r.Time, r.Level, r.Message, r.PC)
	r.Attrs(func(a slog.Attr) bool {
		if a.Key == "member" {
			named.AddAttrs(slog.String("member", name), slog.String("memberId", id))
		} else {
			named.AddAttrs(a)
		}
		return true
	})
	return h.Handler.Handle(ctx, named)
}

// WithAttrs implements slog.Handler.
func (h memberLogHandler) WithAttrs(attrs []slog.Attr) slog.Handler {
	return memberLogHandler{h.Handler.WithAttrs(attrs), h.findName}
}

// WithGroup implements slog.Handler.
func (h memberLogHandler) WithGroup(name string) slog.Handler {
	return memberLogHandler{h.Handler.WithGroup(name), h.findName}
}
