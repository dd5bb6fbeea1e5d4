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

// Timeouts and limits of session event streams.
const (
	// keepaliveInterval is how often an idle stream sends a keepalive and checks that its client is
	// still authorized.
	keepaliveInterval = 15 * time.Second
	// sendTimeout limits the wait for writing one event to a subscriber, and for checking the
	// subscriber's session, so that a stalled stream does not hang forever.
	sendTimeout = 10 * time.Second
	// minReconnectDelay is the shortest delay after which a browser reconnects to a closed stream.
	minReconnectDelay = 2 * time.Second
	// recheckInterval is how long a stream may send events about other users' sessions before it
	// must check the subscriber's authorization again.
	recheckInterval = time.Second
	// maxStreamsPerSession limits the open streams of one session on one member.
	maxStreamsPerSession = 4
)

var errTooManyStreams = api.Error{Status: http.StatusServiceUnavailable, Message: "Too many notification streams: try again later", RetryAfter: 10 * time.Second}

var errTooManySessionStreams = api.Error{Status: http.StatusServiceUnavailable, Message: "Too many notification streams for this session: close one first", RetryAfter: 10 * time.Second}

// streamLimiter limits the number of open event streams per session. It is safe for concurrent use.
type streamLimiter struct {
	mu     sync.Mutex
	counts map[session.ID]int
}

// acquire takes a slot for a new event stream of a session. It returns false if the session already
// has maxStreamsPerSession streams.
func (l *streamLimiter) acquire(id session.ID) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.counts == nil {
		l.counts = map[session.ID]int{}
	}
	if l.counts[id] >= maxStreamsPerSession {
		return false
	}
	l.counts[id]++
	return true
}

// release frees the slot that acquire took for one of a session's streams.
func (l *streamLimiter) release(id session.ID) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.counts[id]--; l.counts[id] == 0 {
		delete(l.counts, id)
	}
}

// eventStream is the state of one client's stream of server-sent session events.
type eventStream struct {
	h          *handler
	r          *api.Request
	controller *http.ResponseController
	listener   *sessions.Listener
	// token, sessionID and handle identify the session of the user who opened this event stream.
	// They are empty if the caller authenticated with the operator token, which has no session.
	token       session.TokenID
	sessionID   session.ID
	handle      session.Handle
	allSessions bool      // the subscriber receives events for all sessions in the realm
	lastCheck   time.Time // time of the last authorization check
}

// streamNotifications sends server-sent events when sessions of the realm end on any member, or
// when their properties change and the realm's settings enable that event. The operator and users
// with an administrative role receive events for all sessions, and other users only for their
// current session. A client can resume the stream on any member with Last-Event-ID.
func (h *handler) streamNotifications(r *api.Request) error {
	s := &eventStream{h: h, r: r, allSessions: true, controller: http.NewResponseController(r.Writer)}
	if operator, err := r.IsOperator(); err != nil {
		return err
	} else if !operator {
		found, err := r.CallerSession()
		if err != nil {
			return err
		}
		s.token, _ = r.Token()
		if s.allSessions, err = r.HasRole(found, realm.Reader, r.Realm); err != nil {
			return err
		}
		s.sessionID, s.handle = found.ID, found.Handle()
		if !h.streamLimiter.acquire(s.sessionID) {
			return errTooManySessionStreams
		}
		defer h.streamLimiter.release(s.sessionID)
	}
	ctx, err := h.BeginStream(r.Context(), s.allSessions)
	if err != nil {
		return errTooManyStreams
	}
	r.HTTP = r.HTTP.WithContext(ctx)
	missed := s.subscribe()
	api.BeginEventStream(r)
	if r.HTTP.Method == http.MethodHead {
		return nil
	}
	if s.sendRaw(": sojourn\nretry: 2000\n\n") && (!missed || s.send(wire.SessionChange{Kind: wire.ChangeMissed})) {
		s.run()
	}
	return nil
}

// subscribe subscribes to session changes, starting after the request's Last-Event-ID or else at
// the next change. It reports whether the client may have missed events.
func (s *eventStream) subscribe() (missed bool) {
	changes := s.h.Changes
	last := s.r.HTTP.Header.Get("Last-Event-ID")
	if last == "" {
		s.listener = changes.Listen()
		return false
	}
	position, ok := sessions.ParsePosition(last)
	if !ok {
		s.listener = changes.Listen()
		return true
	}
	var err error
	s.listener, err = changes.Resume(position)
	return err != nil
}

// run sends events and keepalives until the client disconnects, loses its authorization or falls
// too far behind.
func (s *eventStream) run() {
	for s.lastCheck = time.Now(); ; {
		waitCtx, cancel := context.WithDeadline(s.r.Context(), s.lastCheck.Add(keepaliveInterval))
		change, err := s.listener.Next(waitCtx)
		cancel()
		switch {
		case err == nil:
			if !s.deliver(change) {
				return
			}
		case errors.Is(err, sessions.ErrMissed): // the client fell behind, and older events were overwritten
			s.send(wire.SessionChange{Kind: wire.ChangeMissed})
			s.sendClose("the client is too slow")
			return
		case s.r.Context().Err() != nil || errors.Is(err, sessions.ErrClosed):
			s.sendClose("the member stops")
			return
		}
		if time.Since(s.lastCheck) < keepaliveInterval {
			continue
		}
		if !s.recheckAccess() {
			return
		}
		if err != nil && !s.sendRaw(": still here\n\n") {
			return
		}
	}
}

// recheckAccess reports whether the stream may stay open. If not, it sends the client a final event
// with the reason.
func (s *eventStream) recheckAccess() bool {
	s.lastCheck = time.Now()
	reason := s.closeReason()
	if reason != "" {
		s.sendClose(reason)
	}
	return reason == ""
}

// closeReason returns why the stream must close, or "" if it may stay open. A stream closes if the
// subscriber's session or role is gone, or if this member may be missing events.
func (s *eventStream) closeReason() string {
	if s.h.Ready() != nil {
		return "the member is unavailable"
	}
	if s.token == "" {
		return ""
	}
	ctx, cancel := context.WithTimeout(s.r.Context(), sendTimeout)
	defer cancel()
	found, err := s.h.Store.Session(ctx, s.token)
	switch {
	case isNotFound(err), err == nil && !found.Valid(time.Now()):
		return reasonSessionEnded
	case err != nil:
		return "the member is unavailable"
	case !s.allSessions:
		return ""
	}
	allowed, err := s.r.HasRole(found, realm.Reader, s.r.Realm)
	switch {
	case err != nil:
		return "the member is unavailable"
	case !allowed:
		return "the role that this takes is gone"
	}
	return ""
}

// reasonSessionEnded is the reason for closing a stream whose subscriber's session has ended.
const reasonSessionEnded = "the session has ended"

// deliver sends a session change to the client if the client may see it, and reports whether the
// stream should stay open.
func (s *eventStream) deliver(e sessions.FeedEvent) bool {
	isOwnSession := s.token != "" && e.Session.ID == s.sessionID
	if s.shouldDeliver(e, isOwnSession) {
		if !isOwnSession && time.Since(s.lastCheck) >= recheckInterval && !s.recheckAccess() {
			return false
		}
		event := toWireChange(e)
		if isOwnSession {
			event.Handle = string(s.handle)
		}
		if !s.send(event) {
			return false
		}
	}
	if isOwnSession && e.Kind == session.EventEnded {
		s.sendClose(reasonSessionEnded)
		return false
	}
	return true
}

// shouldDeliver reports whether the client should receive a session change. The realm of a revoked
// client-side session is unknown, so administrative users of every realm receive that event.
func (s *eventStream) shouldDeliver(e sessions.FeedEvent, isOwnSession bool) bool {
	realmName := e.Session.Principal.Realm
	switch {
	case !isOwnSession && !s.allSessions, !isOwnSession && realmName != "" && realmName != s.r.Realm:
		return false
	case e.Kind == session.EventEnded:
		return true
	case e.Kind != session.EventChanged || realmName == "":
		return false
	}
	settings, err := s.r.RealmSettings(realmName)
	if err != nil || !settings.NotifiesProperties {
		return false
	}
	listed := settings.NotifiedProperties
	return len(listed) == 0 || slices.ContainsFunc(e.Changed, func(name string) bool { return slices.Contains(listed, name) })
}

// toWireChange converts a session change to the event that clients receive. The event's session
// handle is built from only the session ID. For a client-side session it therefore lacks the
// expiry, which a revocation does not record, and matches the full handle only in the first 21
// characters after the prefix.
func toWireChange(e sessions.FeedEvent) wire.SessionChange {
	user := e.Session.Principal
	at := e.At.UTC()
	c := wire.SessionChange{
		Kind: wire.ChangeEnded, Place: e.Position.String(), Reason: e.Reason.String(), Time: &at,
		Handle: string(e.Session.ID.Handle()), TrackingID: e.Session.Property(session.PropertyContextID),
		Realm: string(user.Realm), Username: user.Username, UniversalID: user.UniversalID,
	}
	if e.Kind == session.EventChanged {
		c.Kind, c.Properties = wire.ChangeChanged, e.Changed
	}
	return c
}

// sendClose sends the stream's final event with the reason for closing. Unless the subscriber's
// session has ended, it also sends a reconnection delay.
func (s *eventStream) sendClose(reason string) {
	if reason != reasonSessionEnded {
		s.sendRaw(string(wire.AppendRetry(nil, s.r.Now, minReconnectDelay)))
	}
	s.send(wire.SessionChange{Kind: wire.ChangeOver, Reason: reason})
}

// send writes one event to the client and reports whether that succeeded.
func (s *eventStream) send(change wire.SessionChange) bool {
	var err error
	s.r.Buf, err = wire.AppendSessionChange(s.r.Buf[:0], change)
	return err == nil && s.flush()
}

func (s *eventStream) sendRaw(line string) bool {
	s.r.Buf = append(s.r.Buf[:0], line...)
	return s.flush()
}

// flush writes the request's buffer to the client and reports whether that succeeded within
// sendTimeout.
func (s *eventStream) flush() bool {
	_ = s.controller.SetWriteDeadline(time.Now().Add(sendTimeout)) // fails only in tests, whose response recorder has no deadlines
	if _, err := s.r.Writer.Write(s.r.Buf); err != nil {
		return false
	}
	return s.controller.Flush() == nil
}
