package audit

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"sojourn/internal/telemetry"
)

// Options selects the destinations of the audit log. The zero value disables the audit log.
type Options struct {
	// Dir is the directory for the audit files, one per topic with PingAM's file names. A file is
	// rotated when it reaches MaxSizeMiB, and MaxBackups rotated files are retained per topic.
	Dir                    string
	MaxSizeMiB, MaxBackups int
	// Output, if not nil, receives the events of all topics.
	Output io.Writer
	// Syslog, if not empty, sends events to syslog: "local" for the local daemon, or
	// udp://HOST:PORT or tcp://HOST:PORT for a server.
	Syslog string
}

// sink is a destination for audit lines. It is not safe for concurrent use.
type sink interface {
	write(t Topic, line []byte) error
	io.Closer
}

// Trail is the audit log. It queues events and writes them to each configured destination in the
// background.
type Trail struct {
	log      *slog.Logger
	now      func() time.Time
	idPrefix string // prefix of all event IDs, unique to this process
	seq      atomic.Int64

	queues  []*sinkQueue
	closing chan struct{}
	// Dropped counts the audit lines that could not be written.
	Dropped     atomic.Int64
	logThrottle telemetry.LogMinutely
	writers     sync.WaitGroup
}

type queuedLine struct {
	topic Topic
	data  []byte
}

// sinkQueue buffers the lines for one sink, so that a blocked sink does not delay the other sinks.
type sinkQueue struct {
	sink

	lines chan queuedLine
	// retryInterval is the delay before a failed write is retried. If it is zero, the line is
	// dropped instead.
	retryInterval time.Duration
}

// maxQueuedLines is the queue capacity of each sink, enough for a few seconds on a busy member.
const maxQueuedLines = 16 << 10

// Open opens the audit destinations in opts and starts a writer goroutine for each. Every event ID
// starts with idPrefix, which must be unique to this process.
func Open(opts Options, idPrefix string, now func() time.Time, log *slog.Logger) (*Trail, error) {
	t := &Trail{log: log, now: now, idPrefix: idPrefix, closing: make(chan struct{})}
	if opts.Dir != "" {
		f, err := openTopicFiles(opts, now)
		if err != nil {
			return nil, err
		}
		t.startSink(f, 0)
	}
	if opts.Output != nil {
		t.startSink(writerSink{opts.Output}, 0)
	}
	if opts.Syslog != "" {
		s, err := openSyslog(opts.Syslog, now, t.reportDropped)
		if err != nil {
			return nil, errors.Join(err, t.Close())
		}
		t.startSink(s, time.Second)
	}
	return t, nil
}

// startSink creates the queue of a sink and starts the goroutine that writes to the sink. A
// retryInterval of zero drops lines whose write fails.
func (t *Trail) startSink(s sink, retryInterval time.Duration) {
	q := &sinkQueue{s, make(chan queuedLine, maxQueuedLines), retryInterval}
	t.queues = append(t.queues, q)
	t.writers.Go(func() { t.runWriter(q) })
}

// Enabled reports whether the audit log has any destination. Callers can skip building events if it
// has none.
func (t *Trail) Enabled() bool { return len(t.queues) > 0 }

// Close flushes the queued events and closes the sinks. It does not retry failed writes. Events
// that are logged after Close, by requests that outlive the server, are lost.
func (t *Trail) Close() error {
	close(t.closing)
	t.writers.Wait()
	var errs []error
	for _, q := range t.queues {
		errs = append(errs, q.Close())
	}
	return errors.Join(errs...)
}

// timestampLayout is the time format of PingAM's audit log.
const timestampLayout = "2006-01-02T15:04:05.000Z"

// emit assigns an ID and a timestamp to an event and queues it for all sinks. It never blocks: if a
// sink's queue is full, the event is dropped for that sink and counted.
func (t *Trail) emit(e Event) {
	if !t.Enabled() {
		return
	}
	e.ID = t.idPrefix + "-" + strconv.FormatInt(t.seq.Add(1), 10)
	e.Timestamp = t.now().UTC().Format(timestampLayout)
	if e.TransactionID != "" {
		e.TransactionID += "/0" // PingAM appends a sub-transaction number, starting at 0
	}
	data, err := json.Marshal(e)
	if err != nil {
		t.reportDropped(1, err)
		return
	}
	data = append(data, '\n')
	for _, q := range t.queues {
		select {
		case q.lines <- queuedLine{e.Topic, data}:
		default:
			t.reportDropped(1, errors.New("the audit queue is full"))
		}
	}
}

// reportDropped counts audit lines that could not be written, and logs an error at most once a
// minute.
func (t *Trail) reportDropped(lines int64, err error) {
	total := t.Dropped.Add(lines)
	if t.logThrottle.ShouldLog("lost") {
		t.log.Error("audit events were dropped", "lost", total, "err", err)
	}
}

// runWriter writes queued lines to one sink until the trail is closed, and then flushes the rest of
// the queue.
func (t *Trail) runWriter(q *sinkQueue) {
	if s, ok := q.sink.(*syslogSink); ok { // connect now, so that an unreachable syslog server is logged at startup
		if err := s.connect(); err != nil {
			t.warnSyslogUnavailable(err)
		}
	}
	for ok := true; ok; {
		select {
		case l := <-q.lines:
			ok = t.writeWithRetry(q, l)
		case <-t.closing:
			for ok && len(q.lines) > 0 {
				ok = t.writeWithRetry(q, <-q.lines)
			}
			return
		}
	}
}

// writeWithRetry writes a line to a sink. After a failure it retries until the write succeeds, or
// drops the line if the sink has no retry interval. It returns false if the trail was closed while
// a retry was pending, in which case the rest of the queue is dropped too.
func (t *Trail) writeWithRetry(q *sinkQueue, l queuedLine) bool {
	for {
		err := q.write(l.topic, l.data)
		switch {
		case err == nil:
			return true
		case q.retryInterval == 0:
			t.reportDropped(1, fmt.Errorf("write audit log: %w", err))
			return true
		}
		t.warnSyslogUnavailable(err)
		select {
		case <-time.After(q.retryInterval):
		case <-t.closing:
			t.reportDropped(int64(1+len(q.lines)), err)
			return false
		}
	}
}

func (t *Trail) warnSyslogUnavailable(err error) {
	if t.logThrottle.ShouldLog("late") {
		t.log.Warn("syslog is unavailable: audit events are queued", "err", err)
	}
}
