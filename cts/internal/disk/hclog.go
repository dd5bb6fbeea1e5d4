package disk

import (
	"context"
	"io"
	"log/slog"

	"github.com/hashicorp/go-hclog"
)

// NewHCLogger adapts log to the hclog interface that the raft libraries use. Messages below error
// level are logged at debug level, because raft warns about every election, even on a single
// server. Errors about unreachable members are demoted too, because raft repeats them continuously
// and the membership layer already reports which members are alive.
func NewHCLogger(log *slog.Logger) hclog.Logger {
	l := hclog.NewInterceptLogger(&hclog.LoggerOptions{Output: io.Discard, Level: hclog.Off})
	l.RegisterSink(slogSink{log})
	return l
}

type slogSink struct{ log *slog.Logger }

// Accept forwards a library's hclog message to slog. Errors are logged as errors, unless they are
// routine or only report an unreachable member. All other messages are logged at debug level.
func (s slogSink) Accept(name string, level hclog.Level, msg string, args ...any) {
	slogLevel := slog.LevelDebug
	if level == hclog.Error && !isUnreachableMessage(msg) && !hasBenignError(args) {
		slogLevel = slog.LevelError
	}
	log := s.log
	if name != "" {
		log = log.With("part", name)
	}
	log.Log(context.Background(), slogLevel, msg, args...) //nolint:sloglint // the message comes from another library
}

// isUnreachableMessage reports whether msg is a raft log message about failed communication with
// another member.
func isUnreachableMessage(msg string) bool {
	switch msg {
	case "failed to heartbeat to", "failed to appendEntries to", "failed to make requestVote RPC",
		"failed to pipeline appendEntries", "failed to start pipeline replication to", "failed to send snapshot to",
		"failed to install snapshot", "failed to decode incoming command", "failed to accept connection",
		"failed to flush response", "failed to receive whole snapshot", "failed to copy snapshot", "peer has newer term, stopping replication":
		return true
	default:
		return false
	}
}

// hasBenignError reports whether the log arguments contain a raft error that occurs in normal
// operation: a member is too far behind for the log, or there is nothing new to snapshot.
func hasBenignError(args []any) bool {
	for _, arg := range args {
		if err, ok := arg.(error); ok && (err.Error() == "log not found" || err.Error() == "nothing new to snapshot") {
			return true
		}
	}
	return false
}
