package replication

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/hashicorp/raft"
)

// pipeline wraps a raft.AppendPipeline to work around two problems in raft v1.7.3.
//
// First, the transport can close it. When a leader stops replicating to a member, pipelineDecode
// returns and no longer consumes responses. pipelineSend can then block forever, and so does raft's
// Shutdown. Only closing the pipeline unblocks it.
//
// Second, it suppresses redundant requests. Raft sends an empty request every 20 to 40 ms to
// propagate the commit index, and each one wakes both members. If a request contains nothing new,
// the pipeline blocks until the log grows. Raft has nothing else to send in the meantime.
type pipeline struct {
	raft.AppendPipeline
	transport *transport
	closed    chan struct{}

	sentCommitIndex uint64 // the commit index that was last sent to the follower
}

// maxPipelineIdle limits how long a pipeline suppresses empty requests, so that a follower that has
// restarted still learns the commit index.
const maxPipelineIdle = time.Second

// AppendEntries sends a raft replication request to a follower. A request with no new entries and
// no new commit index is delayed and usually dropped, to reduce idle traffic. A dropped request
// returns a nil future, which is safe because raft checks only the error. Raft never calls it
// concurrently.
func (p *pipeline) AppendEntries(args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) (raft.AppendFuture, error) {
	if len(args.Entries) == 0 && args.LeaderCommitIndex == p.sentCommitIndex && args.PrevLogEntry == p.sentCommitIndex && p.waitForEntries(p.sentCommitIndex) {
		return nil, nil //nolint:nilnil // raft ignores the future of a suppressed request
	}
	future, err := p.AppendPipeline.AppendEntries(args, resp)
	if err == nil {
		p.sentCommitIndex = args.LeaderCommitIndex
	}
	return future, err //nolint:wrapcheck // the error is passed through to raft
}

// waitForEntries delays a replication request that has nothing new for the follower, until the raft
// log grows beyond lastIndex or maxPipelineIdle passes. It returns true if the request can be
// dropped, and false if it must be sent.
func (p *pipeline) waitForEntries(lastIndex uint64) bool {
	appended := p.transport.log.appended.Next()
	if p.transport.eager.Load() {
		return false
	}
	if current, err := p.transport.log.LastIndex(); err != nil || current != lastIndex {
		return err == nil
	}
	limit := time.NewTimer(maxPipelineIdle)
	defer limit.Stop()
	select {
	case <-appended:
		return true
	case <-limit.C:
		return p.transport.log.isStalled() // with a stalled disk, stay silent so that the followers elect a new leader
	case <-p.closed:
	}
	return false
}

// setEager controls whether replication requests that have nothing new for a follower are sent at
// once (true) or held back (false). A leadership transfer needs them sent, because raft waits for
// such a request to complete.
func (t *transport) setEager(eager bool) {
	t.eager.Store(eager)
	if eager {
		t.log.appended.Notify()
	}
}

// AppendEntriesPipeline opens a pipeline for replicating the raft log to a follower. The pipeline
// holds back requests that contain nothing new, and is tracked so that the transport can close it.
func (t *transport) AppendEntriesPipeline(id raft.ServerID, target raft.ServerAddress) (raft.AppendPipeline, error) {
	inner, err := t.NetworkTransport.AppendEntriesPipeline(id, target)
	if err != nil {
		return nil, fmt.Errorf("pipeline to %s: %w", id, err)
	}
	p := &pipeline{AppendPipeline: inner, transport: t, closed: make(chan struct{})}
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.closed {
		_ = inner.Close()
		return nil, raft.ErrTransportShutdown
	}
	t.pipelines[p] = struct{}{}
	return p, nil
}

// Close implements raft.AppendPipeline. It is safe to call more than once.
func (p *pipeline) Close() error {
	p.transport.mu.Lock()
	if _, open := p.transport.pipelines[p]; open {
		delete(p.transport.pipelines, p)
		close(p.closed)
	}
	p.transport.mu.Unlock()
	return p.AppendPipeline.Close() //nolint:wrapcheck // the error is passed through to raft
}

// closePipelines closes all open pipelines, which unblocks their senders. A leader then opens new
// pipelines, unless permanently is true.
func (t *transport) closePipelines(permanently bool) {
	t.mu.Lock()
	open := slices.Collect(maps.Keys(t.pipelines))
	t.closed = t.closed || permanently
	t.mu.Unlock()
	for _, p := range open {
		_ = p.Close()
	}
}
