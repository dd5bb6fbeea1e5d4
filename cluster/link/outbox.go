package link

import (
	"slices"
	"sync"
	"time"
)

const (
	batchSize         = 64 << 10        // frames are added to a batch until it reaches this size
	maxRetainedBuffer = 1 << 20         // a larger write buffer is not reused
	writeSize         = 256 << 10       // a batch is written in chunks of this size
	writeTimeout      = 5 * time.Second // the connection is closed if writing one chunk takes longer
)

// outbox queues frames for one connection and writes them in batches. Any goroutine may call put or
// flush, and one background goroutine calls run. Frames are encoded under the lock, so a body is
// never read after its frame has been encoded or dropped.
type outbox struct {
	w       deadlineWriter
	slow    time.Duration
	onWrite func(responseStats) // called after each write, even a failed one
	wake    chan struct{}       // capacity 1; signals the background writer that frames are queued
	done    chan struct{}       // closed when the outbox is closed

	mu            sync.Mutex
	frames        []frame
	first         int // index of the first unwritten frame
	closed        bool
	writing       bool      // true while a goroutine is writing a batch
	buf           []byte    // batch buffer, owned by the writing goroutine
	deadlineSetAt time.Time // when the write deadline was last extended; owned by the writing goroutine
}

// deadlineWriter is the subset of net.Conn that an outbox needs.
type deadlineWriter interface {
	Write(b []byte) (int, error)
	SetWriteDeadline(deadline time.Time) error
}

func newOutbox(w deadlineWriter, slow time.Duration, onWrite func(responseStats)) *outbox {
	return &outbox{w: w, slow: slow, onWrite: onWrite, wake: make(chan struct{}, 1), done: make(chan struct{})}
}

// put queues a frame and wakes the background writer. If the outbox is closed, the frame is
// discarded.
func (o *outbox) put(f frame) {
	if o.enqueue(f) {
		o.wakeWriter()
	}
}

// enqueue queues a frame without sending it, so the caller must then call wakeWriter or flush. It
// returns false if the outbox is closed.
func (o *outbox) enqueue(f frame) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.closed {
		return false
	}
	o.frames = append(o.frames, f)
	return true
}

// flush writes one batch of queued frames to the connection on the calling goroutine, unless
// another goroutine is already writing. This saves waking the background writer, but blocks while
// the peer's buffers are full. After an error, the caller must close the connection.
func (o *outbox) flush() error {
	more, err := o.writeBatch()
	if more {
		o.wakeWriter()
	}
	return err
}

// wakeWriter signals the background goroutine (see run) to write the queued frames.
func (o *outbox) wakeWriter() {
	select {
	case o.wake <- struct{}{}:
	default:
	}
}

// drop removes the queued frame with the given call ID. It returns false if the frame is no longer
// in the queue.
func (o *outbox) drop(id uint64) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	for i := o.first; i < len(o.frames); i++ {
		if o.frames[i].id == id {
			copy(o.frames[i:], o.frames[i+1:])
			o.frames[len(o.frames)-1] = frame{}
			o.frames = o.frames[:len(o.frames)-1]
			return true
		}
	}
	return false
}

func (o *outbox) queueLen() int {
	o.mu.Lock()
	defer o.mu.Unlock()
	return len(o.frames) - o.first
}

// close closes the outbox and returns the frames that were never written.
func (o *outbox) close() []frame {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.closed {
		return nil
	}
	o.closed = true
	close(o.done)
	unsent := o.frames[o.first:]
	o.frames, o.first = nil, 0
	return unsent
}

// responseStats counts response and error frames and the bytes of their bodies. The server uses it
// to release a peer's request quota.
type responseStats struct{ responses, bytes int }

// add counts f and its body size if f is an RPC response or error. It ignores other frames.
func (s *responseStats) add(f frame) {
	if f.kind == frameResponse || f.kind == frameError {
		s.responses++
		s.bytes += len(f.body)
	}
}

// countResponses returns the number and total body size of the RPC responses and errors among
// frames.
func countResponses(frames []frame) (stats responseStats) {
	for _, f := range frames {
		stats.add(f)
	}
	return stats
}

// encodeBatch dequeues frames and appends their encoding to b, until b reaches batchSize or the
// queue is empty. The caller must hold o.mu.
func (o *outbox) encodeBatch(b []byte) (batch []byte, stats responseStats) {
	for o.first < len(o.frames) && len(b) < batchSize {
		stats.add(o.frames[o.first])
		b = o.frames[o.first].append(b)
		o.frames[o.first] = frame{}
		o.first++
	}
	if o.first > len(o.frames)/2 { // compact the queue once more than half of it, or all of it, is written
		n := copy(o.frames, o.frames[o.first:])
		clear(o.frames[n:])
		o.frames, o.first = o.frames[:n], 0
	}
	return b, stats
}

// writeBatch writes one batch of queued frames, unless another goroutine is writing. It reports
// whether frames remain for the background writer.
func (o *outbox) writeBatch() (more bool, err error) {
	o.mu.Lock()
	if o.writing || o.closed || o.first == len(o.frames) {
		o.mu.Unlock()
		return false, nil
	}
	o.writing = true
	batch, stats := o.encodeBatch(o.buf[:0])
	o.mu.Unlock()
	err = o.writeAll(batch)
	o.onWrite(stats)
	o.mu.Lock()
	defer o.mu.Unlock()
	o.writing = false
	if cap(batch) <= maxRetainedBuffer {
		o.buf = batch
	}
	return o.first < len(o.frames), err
}

// run is the background writer. It writes queued frames until the outbox is closed or a write
// fails.
func (o *outbox) run() error {
	for {
		select {
		case <-o.wake:
		case <-o.done:
			return nil
		}
		for more := true; more; {
			var err error
			if more, err = o.writeBatch(); err != nil {
				return err
			}
		}
	}
}

// writeAll writes b in chunks, each limited by writeTimeout. Setting a deadline is expensive, so it
// is extended only after a sixteenth of the timeout has passed.
func (o *outbox) writeAll(b []byte) error {
	for chunk := range slices.Chunk(b, writeSize) {
		if now := time.Now(); now.Sub(o.deadlineSetAt) > writeTimeout*o.slow/16 {
			if err := o.w.SetWriteDeadline(now.Add(writeTimeout * o.slow)); err != nil {
				return err
			}
			o.deadlineSetAt = now
		}
		if _, err := o.w.Write(chunk); err != nil {
			return err
		}
	}
	return nil
}
