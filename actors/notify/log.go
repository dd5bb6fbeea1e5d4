package notify

import (
	"context"
	"log/slog"
	"sync"
	"time"
)

// logInterval is the minimum time between two log lines with the same message.
const logInterval = time.Minute

// ThrottleLog returns a logger that writes each message at most once a minute. The next line with that
// message has the number of lines left out, as "suppressed". Without it, a script that changes many
// accounts during an SMTP outage would log every retry of every notification.
func ThrottleLog(log *slog.Logger) *slog.Logger {
	return slog.New(throttledHandler{log.Handler(), &throttle{messages: map[string]throttledMessage{}}})
}

type throttle struct {
	mu       sync.Mutex
	messages map[string]throttledMessage // keyed by log message; messages are constants, so the map stays small
}

type throttledMessage struct {
	logged     time.Time
	suppressed int
}

// admit reports whether to log a message, and how many lines were suppressed since it was last logged.
func (t *throttle) admit(message string, now time.Time) (suppressed int, ok bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	last := t.messages[message]
	if now.Sub(last.logged) < logInterval {
		last.suppressed++
		t.messages[message] = last
		return 0, false
	}
	t.messages[message] = throttledMessage{logged: now}
	return last.suppressed, true
}

type throttledHandler struct {
	slog.Handler

	throttle *throttle
}

// Handle logs r unless the same message was logged within logInterval. A logged record gets the
// attribute "suppressed" with the number of lines dropped since the last one, if there were any.
func (h throttledHandler) Handle(ctx context.Context, r slog.Record) error {
	suppressed, ok := h.throttle.admit(r.Message, r.Time)
	if !ok {
		return nil
	}
	if suppressed > 0 {
		r = r.Clone()
		r.AddAttrs(slog.Int("suppressed", suppressed))
	}
	return h.Handler.Handle(ctx, r)
}

func (h throttledHandler) WithAttrs(attrs []slog.Attr) slog.Handler {
	return throttledHandler{h.Handler.WithAttrs(attrs), h.throttle}
}

func (h throttledHandler) WithGroup(name string) slog.Handler {
	return throttledHandler{h.Handler.WithGroup(name), h.throttle}
}
