package argon2

import (
	"os"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// netPoller makes the Go runtime poll its network connections while all cores are hashing. A busy
// runtime polls only every 10 to 20 ms, and runtime.Gosched does not trigger a poll. However, the
// runtime does poll when a goroutine blocks and no other is runnable. The poll method therefore
// blocks on an eventfd that it has just signaled, which wakes it again immediately.
type netPoller struct {
	interval time.Duration // minimum time between polls
	mu       sync.Mutex    // held by the goroutine that is polling
	lastPoll time.Time
	eventFD  *os.File // nil if the system has no eventfd, which disables polling
	raw      syscall.RawConn
}

const (
	// pollInterval is the minimum time between two pauses in which a hashing goroutine lets the Go
	// runtime poll the network. Requests that arrive in between are handled as a batch, which is
	// cheaper than one by one.
	pollInterval = 4 * time.Millisecond
	// pollTimeout limits how long a hashing goroutine blocks to let the Go runtime poll the
	// network. The runtime does not poll promptly while other goroutines are runnable, so hashing
	// resumes after this time even without a poll.
	pollTimeout = time.Millisecond
)

// newNetPoller returns a helper that makes the Go runtime check its network connections while all
// cores are busy hashing. The helper does nothing if no eventfd can be created.
func newNetPoller() *netPoller {
	n := &netPoller{interval: pollInterval}
	fd, err := unix.Eventfd(0, unix.EFD_NONBLOCK|unix.EFD_CLOEXEC)
	if err != nil {
		return n
	}
	n.eventFD = os.NewFile(uintptr(fd), "eventfd")
	n.raw, _ = n.eventFD.SyscallConn() // fails only for a nil file
	return n
}

// poll blocks briefly so that the Go runtime wakes the goroutines whose connections are ready. It
// does nothing if another poll is running or ran recently.
func (n *netPoller) poll() {
	if n.eventFD == nil || !n.mu.TryLock() {
		return
	}
	defer n.mu.Unlock()
	now := time.Now()
	if now.Sub(n.lastPoll) < n.interval || n.eventFD.SetReadDeadline(now.Add(pollTimeout)) != nil {
		return
	}
	n.lastPoll = now
	signaled := false
	_ = n.raw.Read(func(fd uintptr) (done bool) { // an error only means that pollTimeout expired or the eventfd was closed
		if signaled {
			return true
		}
		signaled = true
		_, err := unix.Write(int(fd), []byte{1, 0, 0, 0, 0, 0, 0, 0}) //nolint:gosec // the descriptor was originally an int
		return err != nil
	})
}

func (n *netPoller) close() {
	if n.eventFD != nil {
		_ = n.eventFD.Close() // closing the eventfd also unblocks a poll in progress
	}
}
