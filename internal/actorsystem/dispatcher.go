package actorsystem

import "sync"

// maxIdleWorkers limits the goroutines that a PoolDispatcher retains while they have no work.
const maxIdleWorkers = 256

// PoolDispatcher is an actor.Dispatcher for actors that block. Like protoactor's default dispatcher,
// it gives every mailbox that has messages its own goroutine immediately. Unlike the default, it
// reuses goroutines, because growing a new stack takes about a tenth of a login step's CPU time.
//
// The zero value is ready to use.
type PoolDispatcher struct {
	mu     sync.Mutex
	idle   []chan func() // one channel per idle worker, most recently used last
	closed bool
}

// Throughput implements actor.Dispatcher.
func (*PoolDispatcher) Throughput() int { return messagesPerTurn }

// Schedule runs task on an idle worker goroutine, or starts a new worker if none is idle. It never
// blocks.
func (d *PoolDispatcher) Schedule(task func()) {
	if worker := d.takeIdle(); worker != nil {
		worker <- task
	} else {
		go d.runWorker(task)
	}
}

// runWorker runs task, and then waits in the pool of idle workers for further tasks. It exits if
// that pool is already full or is closed.
func (d *PoolDispatcher) runWorker(task func()) {
	tasks := make(chan func(), 1)
	for task != nil {
		task()
		if !d.addIdle(tasks) {
			return
		}
		task = <-tasks
	}
}

// takeIdle removes the most recently used worker from the pool. It returns nil if none is idle.
func (d *PoolDispatcher) takeIdle() chan<- func() {
	d.mu.Lock()
	defer d.mu.Unlock()
	last := len(d.idle) - 1
	if last < 0 {
		return nil
	}
	worker := d.idle[last]
	d.idle = d.idle[:last]
	return worker
}

// addIdle returns a worker to the pool. It returns false if the pool is full or closed.
func (d *PoolDispatcher) addIdle(worker chan func()) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.closed || len(d.idle) == maxIdleWorkers {
		return false
	}
	d.idle = append(d.idle, worker)
	return true
}

// Close stops the idle workers. Busy workers stop when they finish their task.
func (d *PoolDispatcher) Close() {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, worker := range d.idle {
		close(worker)
	}
	d.idle, d.closed = nil, true
}
