package cluster

import (
	"bytes"
	"context"
	"log/slog"
	"strings"
	"unicode/utf8"

	"sojourn/internal/telemetry"
)

const (
	// maxQueuedLines limits the log lines that wait for a slow logger. Further lines are dropped,
	// because gossip must not block on a disk or pipe.
	maxQueuedLines = 256
	// maxLineBytes truncates memberlist's log lines, which can contain data from a peer.
	maxLineBytes = 300
)

// logQueue passes log lines to a separate goroutine, so that memberlist's callbacks never block on
// logging.
type logQueue struct {
	log   *slog.Logger
	lines chan logLine

	throttle telemetry.LogMinutely
}

type logLine struct {
	level slog.Level
	msg   string
	args  []any
}

func newLogQueue(log *slog.Logger) *logQueue {
	return &logQueue{log: log, lines: make(chan logLine, maxQueuedLines)}
}

// run writes queued lines to the logger until ctx is done, and then flushes the remaining lines.
func (q *logQueue) run(ctx context.Context) {
	write := func(l logLine) { q.log.Log(context.WithoutCancel(ctx), l.level, l.msg, l.args...) } //nolint:sloglint // callers pass constant messages
	for {
		select {
		case l := <-q.lines:
			write(l)
		case <-ctx.Done():
			for {
				select {
				case l := <-q.lines:
					write(l)
				default:
					return
				}
			}
		}
	}
}

// add queues a log line without blocking, and drops the line if the queue is full.
func (q *logQueue) add(level slog.Level, msg string, args ...any) {
	select {
	case q.lines <- logLine{level, msg, args}:
	default:
	}
}

// addThrottled queues a log line at most once a minute for each key.
func (q *logQueue) addThrottled(level slog.Level, msg, key string, args ...any) {
	if q.throttle.ShouldLog(key) {
		q.add(level, msg, args...)
	}
}

// Write implements io.Writer for memberlist's logger. It parses a line of the form "[LEVEL]
// memberlist: text" and queues it at the matching slog level.
func (q *logQueue) Write(b []byte) (int, error) {
	level, msg := slog.LevelInfo, string(bytes.TrimSpace(b))
	if tag, rest, ok := strings.Cut(msg, "] "); ok && strings.HasPrefix(tag, "[") {
		msg = rest
		switch tag {
		case "[DEBUG":
			level = slog.LevelDebug
		case "[WARN", "[ERR", "[ERROR":
			level = slog.LevelWarn
		}
	}
	msg = strings.TrimPrefix(msg, "memberlist: ")
	// Drop the raw member metadata from the line. It is long, and the member table logs it more
	// readably.
	msg, _, _ = strings.Cut(msg, " meta:(")
	for _, harmless := range []string{
		"ignoring alive message for",   // NotifyAlive has already logged the reason
		"Got ping for unexpected node", // a probe for the previous process at this address
	} {
		if strings.HasPrefix(msg, harmless) {
			level = slog.LevelDebug
		}
	}
	if len(msg) > maxLineBytes {
		msg = strings.ToValidUTF8(msg[:maxLineBytes], "")
	}
	if !utf8.ValidString(msg) {
		msg = strings.ToValidUTF8(msg, "?")
	}
	if level < slog.LevelInfo {
		q.add(level, "gossip", "detail", msg)
	} else {
		q.addThrottled(level, "gossip", throttleKey(msg), "detail", msg)
	}
	return len(b), nil
}

// throttleKey returns a memberlist log line without the peer's ephemeral source port, so that
// repeated lines about one peer have the same key.
func throttleKey(line string) string {
	if i := strings.Index(line, "from="); i >= 0 {
		if j := strings.LastIndexByte(line, ':'); j > i {
			return line[:j]
		}
	}
	return line
}
