package sessions

import (
	"context"
	"log/slog"

	"sojourn/cts/session"
)

// The names of PingAM's audit events for sessions.
const (
	eventCreated     = "AM-SESSION-CREATED"
	eventDestroyed   = "AM-SESSION-DESTROYED"
	eventLoggedOut   = "AM-SESSION-LOGGED_OUT"
	eventIdleTimeout = "AM-SESSION-IDLE_TIMED_OUT"
	eventMaxTimeout  = "AM-SESSION-MAX_TIMED_OUT"
	eventChanged     = "AM-SESSION-PROPERTY_CHANGED"
	eventUserLogout  = "AM-LOGOUT-USER-TOKEN"
)

// auditEventName returns the name of the audit event for a session that ended for the given reason.
func auditEventName(reason session.EndReason) string {
	switch reason {
	case session.Logout:
		return eventLoggedOut
	case session.IdleTimeout:
		return eventIdleTimeout
	case session.MaxTimeout:
		return eventMaxTimeout
	case session.Upgraded, session.Destroyed:
	}
	return eventDestroyed
}

// writeAudit writes one session event to the audit log, with PingAM's field names. The record
// includes the session handle, because no other place lists the handles of client-side sessions. It
// contains no session properties except the audit IDs.
func (s *Service) writeAudit(ctx context.Context, event, operation string, cause session.Cause, sess session.Session) {
	if !s.config.Audit.Enabled(ctx, slog.LevelInfo) {
		return
	}
	attrs := make([]slog.Attr, 0, 11)
	add := func(name, value string) {
		if value != "" {
			attrs = append(attrs, slog.String(name, value))
		}
	}
	address, transactionID := session.ClientFromContext(ctx)
	add("transactionId", transactionID)
	add("userId", sess.Principal.UniversalID)
	add("runAs", cause.By)
	tracking := []string{}
	for _, name := range []string{session.PropertyContextID, session.PropertyReference} {
		if id := sess.Properties[name]; id != "" {
			tracking = append(tracking, id)
		}
	}
	attrs = append(attrs, slog.Any("trackingIds", tracking))
	add("objectId", sess.Properties[session.PropertyContextID])
	if sess.ID != (session.ID{}) {
		add("sessionHandle", string(sess.Handle()))
	}
	add("operation", operation)
	add("reason", cause.Reason.String())
	if address != "" {
		attrs = append(attrs, slog.Group("client", slog.String("ip", address)))
	}
	add("component", "Session")
	add("realm", string(sess.Principal.Realm))
	s.config.Audit.LogAttrs(ctx, slog.LevelInfo, event, attrs...) //nolint:sloglint // the message is one of PingAM's event names
}

// reportCreated records a new session in the metrics and the audit log.
func (s *Service) reportCreated(ctx context.Context, sess session.Session) {
	s.countersFor(sess).created.Add(1)
	s.writeAudit(ctx, eventCreated, "CREATE", session.Cause{By: sess.Principal.UniversalID}, sess)
}

// reportEnded records an ended session in the metrics and the audit log.
func (s *Service) reportEnded(ctx context.Context, cause session.Cause, sess session.Session) {
	s.countersFor(sess).recordEnd(sess, cause.Reason, s.config.Now())
	s.writeAudit(ctx, auditEventName(cause.Reason), "DELETE", cause, sess)
}

func (s *Service) reportChanged(ctx context.Context, by string, sess session.Session) {
	s.writeAudit(ctx, eventChanged, "UPDATE", session.Cause{By: by}, sess)
}

// reportUserLogout writes the audit event for revoking all of a user's client-side sessions. It
// writes a single event, because the server cannot list those sessions.
func (s *Service) reportUserLogout(ctx context.Context, cutoff session.Cutoff) {
	s.writeAudit(ctx, eventUserLogout, "DELETE", cutoff.Cause, session.Session{Principal: session.Principal{Realm: cutoff.Realm, UniversalID: cutoff.Username}})
}

// HandleEvent receives session events from the store, and records session timeouts in the audit log
// and the metrics. No request causes a timeout, so the raft leader records it for the cluster.
func (s *Service) HandleEvent(e session.Event) {
	if e.Kind != session.EventEnded || !e.Local {
		return
	}
	if e.Reason == session.IdleTimeout || e.Reason == session.MaxTimeout {
		s.reportEnded(context.Background(), session.Cause{Reason: e.Reason}, e.Session)
	}
}
