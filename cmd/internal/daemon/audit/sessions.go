package audit

import (
	"context"
	"fmt"
	"log/slog"
	"os"
)

// SessionLog is the logger to which package cts/sessions writes session events. It passes the
// events to the audit trail and to an optional file of session events. If neither is configured,
// the events go to the server log at debug level.
type SessionLog struct {
	*slog.Logger

	file *os.File // nil if no session log file is configured
}

// OpenSessionLog returns a logger that writes session events to the audit log t and, if a file name
// is given, also appends them to that file. If there is no file and t is disabled, the events go to
// the logger log at debug level.
func OpenSessionLog(file string, t *Trail, log *slog.Logger) (SessionLog, error) {
	var handlers []slog.Handler
	var s SessionLog
	if file != "" {
		var err error
		if s.file, err = os.OpenFile(file, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600); err != nil {
			return s, fmt.Errorf("open audit log: %w", err)
		}
		handlers = append(handlers, slog.NewJSONHandler(s.file, &slog.HandlerOptions{ReplaceAttr: renameAttrsForAM}))
	}
	if t.Enabled() {
		handlers = append(handlers, sessionEventHandler{t})
	}
	if len(handlers) == 0 {
		handlers = append(handlers, debugHandler{log.Handler()})
	}
	s.Logger = slog.New(slog.NewMultiHandler(handlers...))
	return s, nil
}

// Close closes the session log file, if there is one.
func (s SessionLog) Close() error {
	if s.file == nil {
		return nil
	}
	return s.file.Close()
}

// renameAttrsForAM is a slog ReplaceAttr function. It renames the time and message attributes to
// PingAM's "timestamp" and "eventName", and drops the level.
func renameAttrsForAM(groups []string, a slog.Attr) slog.Attr {
	if len(groups) > 0 {
		return a
	}
	switch a.Key {
	case slog.TimeKey:
		return slog.String("timestamp", a.Value.Time().UTC().Format(timestampLayout))
	case slog.MessageKey:
		a.Key = "eventName"
	case slog.LevelKey:
		return slog.Attr{}
	}
	return a
}

// debugHandler is a slog.Handler that logs every record at debug level.
type debugHandler struct{ slog.Handler }

func (h debugHandler) Enabled(ctx context.Context, _ slog.Level) bool {
	return h.Handler.Enabled(ctx, slog.LevelDebug)
}

func (h debugHandler) Handle(ctx context.Context, r slog.Record) error {
	r.Level = slog.LevelDebug
	return h.Handler.Handle(ctx, r)
}

// sessionEventHandler is a slog.Handler that converts log records about sessions into audit events.
type sessionEventHandler struct{ *Trail }

func (sessionEventHandler) Enabled(context.Context, slog.Level) bool { return true }
func (s sessionEventHandler) WithAttrs([]slog.Attr) slog.Handler     { return s }
func (s sessionEventHandler) WithGroup(string) slog.Handler          { return s }

// Handle logs a session record as an audit event of the activity topic. For a logout, it also logs
// AM-LOGOUT in the authentication topic.
func (s sessionEventHandler) Handle(_ context.Context, r slog.Record) error {
	e := Event{Name: r.Message, Topic: Activity}
	r.Attrs(func(a slog.Attr) bool {
		switch a.Key {
		case "transactionId":
			e.TransactionID = a.Value.String()
		case "userId":
			e.User = a.Value.String()
		case "runAs":
			e.RunAs = a.Value.String()
		case "trackingIds":
			e.TrackingIDs, _ = a.Value.Any().([]string)
		case "objectId":
			e.ObjectID = a.Value.String()
		case "operation":
			if e.Operation = a.Value.String(); e.Operation == "UPDATE" {
				e.Operation = "MODIFY"
			}
		case "component":
			e.Component = a.Value.String()
		case "realm":
			e.Realm = a.Value.String()
		}
		return true
	})
	if e.Name == "AM-SESSION-LOGGED_OUT" {
		s.emit(Event{
			Name: "AM-LOGOUT", TransactionID: e.TransactionID, User: e.User, TrackingIDs: e.TrackingIDs, Result: resultSuccessful,
			Component: componentAuthentication, Realm: e.Realm, Topic: Authentication,
		})
	}
	s.emit(e)
	return nil
}
