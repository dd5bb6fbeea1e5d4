package argon2

import (
	"os"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// network has the runtime look after its connections while every core hashes. It would
// do so every 10 to 20 ms then, and runtime.Gosched does not change that: it lets those
// go first who can run already. But the runtime looks before a core falls idle, and so
// does it when a goroutine waits and no other can run. look waits for a counter in the
// kernel that it has just increased, and goes on at once.
type network struct {
	every   time.Duration // how far apart looks are at least
	mu      sync.Mutex    // held by who looks
	looked  time.Time
	counter *os.File // nil where the kernel has none: nobody looks
	raw     syscall.RawConn
}

const (
	// lookEvery is how far apart looks are. What comes in between is worked together,
	// which costs less than one by one.
	lookEvery = 4 * time.Millisecond
	// lookTime is how long one takes at most, when others always can run.
	lookTime = time.Millisecond
)

func newNetwork() *network {
	n := &network{every: lookEvery}
	fd, err := unix.Eventfd(0, unix.EFD_NONBLOCK|unix.EFD_CLOEXEC)
	if err != nil {
		return n
	}
	n.counter = os.NewFile(uintptr(fd), "eventfd")
	n.raw, _ = n.counter.SyscallConn() // fails for no file alone
	return n
}

// look returns when those can run for whom a connection has something, unless another
// look was a moment ago.
func (n *network) look() {
	if n.counter == nil || !n.mu.TryLock() {
		return
	}
	defer n.mu.Unlock()
	now := time.Now()
	if now.Sub(n.looked) < n.every || n.counter.SetReadDeadline(now.Add(lookTime)) != nil {
		return
	}
	n.looked = now
	increased := false
	_ = n.raw.Read(func(fd uintptr) (done bool) { // an error is the end of lookTime, or of the file
		if increased {
			return true
		}
		increased = true
		_, err := unix.Write(int(fd), []byte{1, 0, 0, 0, 0, 0, 0, 0}) //nolint:gosec // it was an int
		return err != nil
	})
}

func (n *network) close() {
	if n.counter != nil {
		_ = n.counter.Close() // who looks goes on
	}
}
