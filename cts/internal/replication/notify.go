package replication

import "sync"

// Notifier broadcasts change notifications to waiting goroutines and registered callbacks.
type Notifier struct {
	mu       sync.Mutex
	changed  chan struct{}
	watchers map[*func()]struct{}
}

// NewNotifier returns a Notifier without watchers.
func NewNotifier() *Notifier {
	return &Notifier{changed: make(chan struct{}), watchers: map[*func()]struct{}{}}
}

// Notify closes the channel that Next returned and calls all functions registered with Watch.
func (n *Notifier) Notify() {
	n.mu.Lock()
	close(n.changed)
	n.changed = make(chan struct{})
	callbacks := make([]func(), 0, len(n.watchers))
	for fn := range n.watchers {
		callbacks = append(callbacks, *fn)
	}
	n.mu.Unlock()
	for _, fn := range callbacks {
		fn()
	}
}

// Next returns a channel that the next call to Notify closes.
func (n *Notifier) Next() <-chan struct{} {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.changed
}

// Watch registers fn to be called on each Notify, until stop is called. fn must not block.
func (n *Notifier) Watch(fn func()) (stop func()) {
	n.mu.Lock()
	defer n.mu.Unlock()
	key := &fn
	n.watchers[key] = struct{}{}
	return func() {
		n.mu.Lock()
		defer n.mu.Unlock()
		delete(n.watchers, key)
	}
}

// Signal sends on c without blocking. c must have capacity 1, so that repeated signals coalesce.
func Signal(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}
