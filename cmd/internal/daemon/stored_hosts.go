package daemon

import (
	"sync"
	"sync/atomic"

	"sojourn/internal/realm"
)

// storedHosts is this member's copy of the documents that name hosts: the public URL, the SMTP server and
// the LDAP directories. Reading it never waits for the cluster.
type storedHosts struct {
	read func(realm.DocumentKind) ([]realm.Document, error)
	// generation counts their changes, and changed, whose capacity is 1, signals them.
	generation atomic.Uint64
	changed    chan struct{}
}

// invalidate notes that documents of a kind have changed. An empty kind means any. It does not block.
func (h *storedHosts) invalidate(kind realm.DocumentKind) {
	if kind != "" && kind != realm.KindPublicURL && kind != realm.KindMailServer && kind != realm.KindLDAPDirectory {
		return
	}
	h.generation.Add(1)
	select {
	case h.changed <- struct{}{}:
	default:
	}
}

// body returns the body of the only document of a kind, or nil if there is none.
func (h *storedHosts) body(kind realm.DocumentKind) ([]byte, error) {
	documents, err := h.read(kind)
	if len(documents) == 0 {
		return nil, err
	}
	return documents[0].Body, err
}

// derived caches a value that is computed from storedHosts. Between changes, reading it takes two atomic loads.
type derived[T any] struct {
	hosts *storedHosts
	// compute receives the previous result, which is zero at first.
	compute func(previous T) (T, error)

	mu     sync.Mutex // held during compute
	latest atomic.Pointer[derivedValue[T]]
}

type derivedValue[T any] struct {
	value      T
	generation uint64
}

// get returns the current value. With an error, it returns the previous one.
func (d *derived[T]) get() (previous T, err error) {
	if latest := d.latest.Load(); latest != nil && latest.generation == d.hosts.generation.Load() {
		return latest.value, nil
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	generation := d.hosts.generation.Load()
	if latest := d.latest.Load(); latest != nil {
		if previous = latest.value; latest.generation == generation {
			return previous, nil
		}
	}
	value, err := d.compute(previous)
	if err != nil {
		return previous, err
	}
	d.latest.Store(&derivedValue[T]{value: value, generation: generation})
	return value, nil
}
