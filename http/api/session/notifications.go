package session

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"sync"
	"time"

	"sojourn/cts/session"
	"sojourn/cts/sessions"
	"sojourn/http/api"
	"sojourn/http/wire"
	"sojourn/internal/realm"
)

// Limits of a stream of notifications.
const (
	// beat is how often a quiet stream says that it is there, and how often it is
	// looked at whether its client may still have it.
	beat = 15 * time.Second
	// sendTime is how long a client may take for what it is sent.
	sendTime = 10 * time.Second
	// leastReturn is the shortest time after which a browser comes again whose stream
	// has ended.
	leastReturn = 2 * time.Second
	// trust is how long a client hears of others' sessions before it is looked at again whether
	// it may.
	trust = time.Second
	// ownStreams is how many streams one session may have at a member.
	ownStreams = 4
)

var errStreams = api.Error{Status: http.StatusServiceUnavailable, Message: "Too many notification streams: try again later", RetryAfter: 10 * time.Second}

var errOwnStreams = api.Error{Status: http.StatusServiceUnavailable, Message: "Too many notification streams for this session: close one first", RetryAfter: 10 * time.Second}

// listeners counts the streams of each session that has some. It is safe for
// concurrent use.
type listeners struct {
	mu  sync.Mutex
	all map[session.ID]int
}

// join counts one more, unless the session has as many as it may.
func (l *listeners) join(id session.ID) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.all == nil {
		l.all = map[session.ID]int{}
	}
	if l.all[id] >= ownStreams {
		return false
	}
	l.all[id]++
	return true
}

func (l *listeners) leave(id session.ID) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.all[id]--; l.all[id] == 0 {
		delete(l.all, id)
	}
}

type stream struct {
	h        *handler
	r        *api.Request
	out      *http.ResponseController
	listener *sessions.Listener
	// token is the listener's own session, own its id and handle what it is told as;
	// empty for the operator.
	token  session.TokenID
	own    session.ID
	handle session.Handle
	all    bool      // hears of everybody's sessions
	looked time.Time // when it was last looked at whether the client may listen
}

// notifications is a stream of server-sent events that tells of the sessions of
// the realm as they end, at whatever member, and of changes of the properties that
// the realm's settings list. Who has a role there hears of all of them, as it lists them,
// everybody else of the session that the request carries. Last-Event-ID, at this member or any
// other, resumes a stream.
func (h *handler) notifications(r *api.Request) error {
	s := &stream{h: h, r: r, all: true, out: http.NewResponseController(r.Writer)}
	if operator, err := r.Operator(); err != nil {
		return err
	} else if !operator {
		found, err := r.Caller()
		if err != nil {
			return err
		}
		s.token, _ = r.Token()
		if s.all, err = r.Holds(found, realm.Reader, r.Realm); err != nil {
			return err
		}
		s.own, s.handle = found.ID, found.Handle()
		if !h.listeners.join(s.own) {
			return errOwnStreams
		}
		defer h.listeners.leave(s.own)
	}
	ctx, err := h.Stream(r.Context(), s.all)
	if err != nil {
		return errStreams
	}
	r.HTTP = r.HTTP.WithContext(ctx)
	missed := s.listen()
	api.BeginEvents(r)
	if r.HTTP.Method == http.MethodHead {
		return nil
	}
	if s.text(": sojourn\nretry: 2000\n\n") && (!missed || s.send(wire.SessionChange{Kind: wire.ChangeMissed})) {
		s.run()
	}
	return nil
}

// listen begins where the client left off, or with the next change; missed says
// that there may have been some in between.
func (s *stream) listen() (missed bool) {
	changes := s.h.Changes
	last := s.r.HTTP.Header.Get("Last-Event-ID")
	if last == "" {
		s.listener = changes.Listen()
		return false
	}
	place, ok := sessions.ParsePosition(last)
	if !ok {
		s.listener = changes.Listen()
		return true
	}
	var err error
	s.listener, err = changes.Resume(place)
	return err != nil
}

// run sends until the client leaves, may listen no more, or is too slow.
func (s *stream) run() {
	for s.looked = time.Now(); ; {
		wait, stop := context.WithDeadline(s.r.Context(), s.looked.Add(beat))
		change, err := s.listener.Next(wait)
		stop()
		switch {
		case err == nil:
			if !s.tell(change) {
				return
			}
		case errors.Is(err, sessions.ErrMissed): // the client was slower than the cluster
			s.send(wire.SessionChange{Kind: wire.ChangeMissed})
			s.over("the client is too slow")
			return
		case s.r.Context().Err() != nil || errors.Is(err, sessions.ErrClosed):
			s.over("the member stops")
			return
		}
		if time.Since(s.looked) < beat {
			continue
		}
		if !s.may() {
			return
		}
		if err != nil && !s.text(": still here\n\n") {
			return
		}
	}
}

// may reports whether the client may go on listening, and tells it why not.
func (s *stream) may() bool {
	s.looked = time.Now()
	why := s.refused()
	if why != "" {
		s.over(why)
	}
	return why == ""
}

// refused says why the client may listen no more; empty when it may. A member
// that may not know of what happens says so.
func (s *stream) refused() string {
	if s.h.Ready() != nil {
		return "the member is unavailable"
	}
	if s.token == "" {
		return ""
	}
	ctx, cancel := context.WithTimeout(s.r.Context(), sendTime)
	defer cancel()
	found, err := s.h.Store.Session(ctx, s.token)
	switch {
	case absent(err), err == nil && !found.Valid(time.Now()):
		return overEnded
	case err != nil:
		return "the member is unavailable"
	case !s.all:
		return ""
	}
	may, err := s.r.Holds(found, realm.Reader, s.r.Realm)
	switch {
	case err != nil:
		return "the member is unavailable"
	case !may:
		return "the role that this takes is gone"
	}
	return ""
}

// overEnded ends the stream of a client whose session has ended.
const overEnded = "the session has ended"

// tell sends a change, if it is one for this client, and reports whether to go on.
func (s *stream) tell(e sessions.FeedEvent) bool {
	mine := s.token != "" && e.Session.ID == s.own
	if s.concerns(e, mine) {
		if !mine && time.Since(s.looked) >= trust && !s.may() {
			return false
		}
		shown := shownChange(e)
		if mine {
			shown.Handle = string(s.handle)
		}
		if !s.send(shown) {
			return false
		}
	}
	if mine && e.Kind == session.EventEnded {
		s.over(overEnded)
		return false
	}
	return true
}

// concerns reports whether a client is to be told of a change. The realm of a
// session that its holder kept is not known: administrators of every realm hear
// that it ended.
func (s *stream) concerns(e sessions.FeedEvent, mine bool) bool {
	where := e.Session.Principal.Realm
	switch {
	case !mine && !s.all, !mine && where != "" && where != s.r.Realm:
		return false
	case e.Kind == session.EventEnded:
		return true
	case e.Kind != session.EventChanged || where == "":
		return false
	}
	settings, err := s.r.SettingsOf(where)
	if err != nil || !settings.NotifiesProperties {
		return false
	}
	listed := settings.NotifiedProperties
	return len(listed) == 0 || slices.ContainsFunc(e.Changed, func(name string) bool { return slices.Contains(listed, name) })
}

// shownChange is a change as everybody is told of it. The handle of a session that
// its holder kept says its end as well, which a denial does not know: what is told
// is the id alone, whose first 21 characters behind the prefix are those of the
// session's handle.
func shownChange(e sessions.FeedEvent) wire.SessionChange {
	who := e.Session.Principal
	at := e.At.UTC()
	c := wire.SessionChange{
		Kind: wire.ChangeEnded, Place: e.Position.String(), Reason: e.Reason.String(), Time: &at,
		Handle: string(e.Session.ID.Handle()), TrackingID: e.Session.Property(session.PropertyContextID),
		Realm: string(who.Realm), Username: who.Username, UniversalID: who.UniversalID,
	}
	if e.Kind == session.EventChanged {
		c.Kind, c.Properties = wire.ChangeChanged, e.Changed
	}
	return c
}

// over says why the stream ends, and when a client may have another one.
func (s *stream) over(why string) {
	if why != overEnded {
		s.text(string(wire.AppendRetry(nil, s.r.Now, leastReturn)))
	}
	s.send(wire.SessionChange{Kind: wire.ChangeOver, Reason: why})
}

func (s *stream) send(change wire.SessionChange) bool {
	var err error
	s.r.Buf, err = wire.AppendSessionChange(s.r.Buf[:0], change)
	return err == nil && s.flush()
}

func (s *stream) text(line string) bool {
	s.r.Buf = append(s.r.Buf[:0], line...)
	return s.flush()
}

// flush sends what the buffer has, and reports whether the client took it in time.
func (s *stream) flush() bool {
	_ = s.out.SetWriteDeadline(time.Now().Add(sendTime)) // a recorder of tests has none
	if _, err := s.r.Writer.Write(s.r.Buf); err != nil {
		return false
	}
	return s.out.Flush() == nil
}
