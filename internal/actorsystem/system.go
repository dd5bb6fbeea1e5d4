// Package actorsystem configures protoactor. It provides an actor system that keeps secrets out of
// the log, and two ways to run an actor. An actor that never blocks runs on its senders' goroutines
// ([InlineProps]). An actor that blocks needs a dedicated goroutine while it has messages
// ([PoolDispatcher]).
package actorsystem

import (
	"context"
	"log/slog"

	"github.com/asynkron/protoactor-go/actor"
	cmap "github.com/orcaman/concurrent-map"
)

// init turns off the sharding of protoactor's concurrent maps. protoactor registers actors in 1,024
// maps of 32 shards each, which makes 65,536 objects for the garbage collector to scan. The extra
// locks are useless here, because an actor is looked up only when it is spawned. The library reads
// SHARD_COUNT on every map access, so it must be set before the first map is created.
//
//nolint:gochecknoinits // see above
func init() { cmap.SHARD_COUNT = 1 }

// messagesPerTurn is the number of messages that an actor handles before it yields to other
// goroutines.
const messagesPerTurn = 300

// InlineProps returns the Props for an actor that runs on the goroutines of its senders. Such an
// actor must not block.
func InlineProps(producer actor.Producer) *actor.Props {
	return actor.PropsFromProducer(producer, actor.WithDispatcher(actor.NewSynchronizedDispatcher(messagesPerTurn)))
}

// New starts an actor system that logs through logger.
func New(logger *slog.Logger) *actor.ActorSystem {
	redacting := slog.New(&redactingHandler{logger.Handler()})
	return actor.NewActorSystem(
		actor.WithLoggerFactory(func(*actor.ActorSystem) *slog.Logger { return redacting }),
		actor.WithDeadLetterRequestLogging(false),
	)
}

// redactingHandler is a slog.Handler that removes actor messages from protoactor's log records.
// protoactor logs dead letters with their bodies at Info level, and a body may contain a password.
// Debug records are dropped entirely.
type redactingHandler struct{ slog.Handler }

func (h *redactingHandler) Enabled(ctx context.Context, level slog.Level) bool {
	return level >= slog.LevelInfo && h.Handler.Enabled(ctx, level)
}

// Handle logs the record without its "message" and "reason" attributes, which may contain secrets.
func (h *redactingHandler) Handle(ctx context.Context, record slog.Record) error {
	redacted := slog.NewRecord(record.Time, record.Level, record.Message, record.PC)
	record.Attrs(func(a slog.Attr) bool {
		if a.Key != "message" && a.Key != "reason" {
			redacted.AddAttrs(a)
		}
		return true
	})
	return h.Handler.Handle(ctx, redacted)
}

// WithAttrs returns a handler that adds attrs to every log record, except for the attributes
// "message" and "reason", which may contain secrets.
func (h *redactingHandler) WithAttrs(attrs []slog.Attr) slog.Handler {
	allowed := make([]slog.Attr, 0, len(attrs))
	for _, a := range attrs {
		if a.Key != "message" && a.Key != "reason" {
			allowed = append(allowed, a)
		}
	}
	return &redactingHandler{h.Handler.WithAttrs(allowed)}
}

func (h *redactingHandler) WithGroup(name string) slog.Handler {
	return &redactingHandler{h.Handler.WithGroup(name)}
}
