package audit

import (
	"context"
	"fmt"
	"log/slog"
	"os"
)

// Sessions takes lines about sessions, as package cts/sessions writes them, for a trail and for
// a file of sessions alone. Nothing is wanted of it: then they are in the log, at its level for
// details.
type Sessions struct {
	*slog.Logger

	file *os.File // nil for none
}

// OpenSessions opens the file, if there is to be one.
func OpenSessions(file string, t *Trail, log *slog.Logger) (Sessions, error) {
	var to []slog.Handler
	var s Sessions
	if file != "" {
		var err error
		if s.file, err = os.OpenFile(file, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600); err != nil {
			return s, fmt.Errorf("open audit log: %w", err)
		}
		to = append(to, slog.NewJSONHandler(s.file, &slog.HandlerOptions{ReplaceAttr: amNames}))
	}
	if t.Wanted() {
		to = append(to, sessionEvents{t})
	}
	if len(to) == 0 {
		to = append(to, asDebug{log.Handler()})
	}
	s.Logger = slog.New(slog.NewMultiHandler(to...))
	return s, nil
}

// Close closes the file.
func (s Sessions) Close() error {
	if s.file == nil {
		return nil
	}
	return s.file.Close()
}

// amNames gives lines AM's names for what slog calls time and message, and no level.
func amNames(groups []string, a slog.Attr) slog.Attr {
	if len(groups) > 0 {
		return a
	}
	switch a.Key {
	case slog.TimeKey:
		return slog.String("timestamp", a.Value.Time().UTC().Format(timeForm))
	case slog.MessageKey:
		a.Key = "eventName"
	case slog.LevelKey:
		return slog.Attr{}
	}
	return a
}

type asDebug struct{ slog.Handler }

func (h asDebug) Enabled(ctx context.Context, _ slog.Level) bool {
	return h.Handler.Enabled(ctx, slog.LevelDebug)
}

func (h asDebug) Handle(ctx context.Context, r slog.Record) error {
	r.Level = slog.LevelDebug
	return h.Handler.Handle(ctx, r)
}

// sessionEvents makes events of a trail of the lines about sessions.
type sessionEvents struct{ *Trail }

func (sessionEvents) Enabled(context.Context, slog.Level) bool { return true }
func (s sessionEvents) WithAttrs([]slog.Attr) slog.Handler     { return s }
func (s sessionEvents) WithGroup(string) slog.Handler          { return s }

func (s sessionEvents) Handle(_ context.Context, r slog.Record) error {
	e := Event{Name: r.Message, Topic: Activity}
	r.Attrs(func(a slog.Attr) bool {
		switch a.Key {
		case "transactionId":
			e.Transaction = a.Value.String()
		case "userId":
			e.User = a.Value.String()
		case "runAs":
			e.RunAs = a.Value.String()
		case "trackingIds":
			e.Tracking, _ = a.Value.Any().([]string)
		case "objectId":
			e.Object = a.Value.String()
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
		s.tell(Event{
			Name: "AM-LOGOUT", Transaction: e.Transaction, User: e.User, Tracking: e.Tracking, Result: successful,
			Component: authentication, Realm: e.Realm, Topic: Authentication,
		})
	}
	s.tell(e)
	return nil
}
