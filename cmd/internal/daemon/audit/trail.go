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

// Where says where lines go; empty, there are none.
type Where struct {
	// Folder gets a file for each topic, with AM's names. One of Size MiB is put aside, and Keep
	// of these are kept.
	Folder     string
	Size, Keep int
	// Output takes all lines, nil for none.
	Output io.Writer
	// Syslog is the system's log: "local", or a server as udp://HOST:PORT or tcp://HOST:PORT.
	Syslog string
}

// sink takes lines of a topic. It belongs to one goroutine.
type sink interface {
	write(t Topic, line []byte) error
	io.Closer
}

// Trail writes events.
type Trail struct {
	log   *slog.Logger
	now   func() time.Time
	id    string // of this run of the process
	count atomic.Int64

	outlets []*outlet
	end     chan struct{}
	// Lost counts the lines that nobody wrote down.
	Lost   atomic.Int64
	seldom telemetry.LogMinutely
	done   sync.WaitGroup
}

type line struct {
	topic Topic
	text  []byte
}

// outlet has lines wait for a sink, so that one that hangs holds up no other.
type outlet struct {
	sink

	lines chan line
	// again is the pause after which a line is written again that the sink did not take; zero
	// gives it up.
	again time.Duration
}

// waiting is how many lines may wait for a sink: some seconds of a busy member.
const waiting = 16 << 10

// Open begins a trail. process names this run of the process in the events' ids.
func Open(w Where, process string, now func() time.Time, log *slog.Logger) (*Trail, error) {
	t := &Trail{log: log, now: now, id: process, end: make(chan struct{})}
	if w.Folder != "" {
		f, err := openFiles(w, now)
		if err != nil {
			return nil, err
		}
		t.begin(f, 0)
	}
	if w.Output != nil {
		t.begin(output{w.Output}, 0)
	}
	if w.Syslog != "" {
		s, err := openSyslog(w.Syslog, now, t.lost)
		if err != nil {
			return nil, errors.Join(err, t.Close())
		}
		t.begin(s, time.Second)
	}
	return t, nil
}

func (t *Trail) begin(s sink, again time.Duration) {
	o := &outlet{s, make(chan line, waiting), again}
	t.outlets = append(t.outlets, o)
	t.done.Go(func() { t.write(o) })
}

// Wanted reports whether anybody reads the trail: who is not read needs to tell nothing.
func (t *Trail) Wanted() bool { return len(t.outlets) > 0 }

// Close writes what waits. What is told later, by a request that outlives the server, is lost,
// and so is what a sink does not take at once.
func (t *Trail) Close() error {
	close(t.end)
	t.done.Wait()
	var errs []error
	for _, o := range t.outlets {
		errs = append(errs, o.Close())
	}
	return errors.Join(errs...)
}

// timeForm is AM's.
const timeForm = "2006-01-02T15:04:05.000Z"

// tell has an event written. Whoever tells waits for nobody: when too many lines wait, one is
// lost, and counted.
func (t *Trail) tell(e Event) {
	if !t.Wanted() {
		return
	}
	e.ID = t.id + "-" + strconv.FormatInt(t.count.Add(1), 10)
	e.Timestamp = t.now().UTC().Format(timeForm)
	if e.Transaction != "" {
		e.Transaction += "/0" // the first of what AM calls a transaction's parts
	}
	text, err := json.Marshal(e)
	if err != nil {
		t.lost(1, err)
		return
	}
	text = append(text, '\n')
	for _, o := range t.outlets {
		select {
		case o.lines <- line{e.Topic, text}:
		default:
			t.lost(1, errors.New("the audit queue is full"))
		}
	}
}

func (t *Trail) lost(lines int64, err error) {
	lost := t.Lost.Add(lines)
	if t.seldom.ShouldLog("lost") {
		t.log.Error("audit events were dropped", "lost", lost, "err", err)
	}
}

func (t *Trail) write(o *outlet) {
	if s, ok := o.sink.(*system); ok { // whoever runs the member hears at its start that the server is away
		if err := s.connect(); err != nil {
			t.late(err)
		}
	}
	for goes := true; goes; {
		select {
		case l := <-o.lines:
			goes = t.put(o, l)
		case <-t.end:
			for goes && len(o.lines) > 0 {
				goes = t.put(o, <-o.lines)
			}
			return
		}
	}
}

// put writes a line, and reports whether others can follow: a sink that is waited for takes none
// any more when the trail ends meanwhile.
func (t *Trail) put(o *outlet, l line) bool {
	for {
		err := o.write(l.topic, l.text)
		switch {
		case err == nil:
			return true
		case o.again == 0:
			t.lost(1, fmt.Errorf("write audit log: %w", err))
			return true
		}
		t.late(err)
		select {
		case <-time.After(o.again):
		case <-t.end:
			t.lost(int64(1+len(o.lines)), err)
			return false
		}
	}
}

func (t *Trail) late(err error) {
	if t.seldom.ShouldLog("late") {
		t.log.Warn("syslog is unavailable: audit events are queued", "err", err)
	}
}
