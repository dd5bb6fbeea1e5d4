package replica

import (
	"slices"
	"sync"
	"time"

	"sojourn/actors/internal/register"
	"sojourn/cluster/placement"
)

// gatherTime is how long a copy that no reply waits for is held back at most.
const gatherTime = 10 * time.Millisecond

// gathering holds back copies of records that are on nobody's way to an answer: a
// majority decides, and the replicas beyond it are told a moment later, in one message
// for all journeys. A message costs many times what a copy in it does.
type gathering struct {
	rs    *Replicas
	timer *time.Timer // runs while something is held

	mu    sync.Mutex
	held  []spare
	bytes int
}

// spare is a copy that is held back.
type spare struct {
	to       placement.MemberID
	proposal proposal
	raw      []byte
	done     func(batchResult)
}

func newGathering(rs *Replicas) *gathering {
	g := &gathering{rs: rs}
	g.timer = time.AfterFunc(gatherTime, g.send)
	return g
}

// add holds a record's copies for some members. It does not wait; done is called with
// what came of each, and must not wait either.
func (g *gathering) add(to register.Set, p proposal, raw []byte, done func(batchResult)) {
	if len(to) == 0 {
		return
	}
	g.mu.Lock()
	if len(g.held) == 0 {
		g.rs.config.Running.Begin() // until they are sent
		g.timer.Reset(gatherTime)
	}
	for _, m := range to {
		g.held = append(g.held, spare{m, p, raw, done})
		g.bytes += len(raw)
	}
	full := g.bytes >= maxParcel
	g.mu.Unlock()
	if full {
		g.send()
	}
}

// send sends what is held, and does not wait.
func (g *gathering) send() {
	g.mu.Lock()
	held := g.held
	g.held, g.bytes = nil, 0
	g.mu.Unlock()
	if len(held) == 0 {
		return
	}
	defer g.rs.config.Running.End()
	var (
		list    = make([]proposal, len(held))
		raw     = make([][]byte, len(held))
		parcels []batch
	)
	for i, s := range held {
		list[i], raw[i] = s.proposal, s.raw
		at := slices.IndexFunc(parcels, func(p batch) bool { return p.to == s.to })
		if at < 0 {
			at = len(parcels)
			parcels = append(parcels, batch{to: s.to})
		}
		parcels[at].which = append(parcels[at].which, i)
	}
	g.rs.send(parcels, list, raw, func(got batchResult) {
		for k, i := range got.which {
			one := batchResult{batch: batch{to: got.to, which: []int{0}}}
			if got.accepted != nil {
				one.accepted = got.accepted[k : k+1]
			}
			held[i].done(one)
		}
	})
}

// prompt returns the first batches of a record that make a majority with this member,
// and has the others gathered. While any member is in doubt all go at once.
func (g *gathering) prompt(parcels []batch, p proposal, raw []byte, done func(batchResult)) []batch {
	if !g.rs.Peers.Trusted() {
		return parcels
	}
	asked := register.Set{g.rs.config.Self}
	for n, next := range parcels {
		if register.Quorum(p.record, asked.Has, g.rs.dead) {
			var later register.Set
			for _, spare := range parcels[n:] {
				later = append(later, spare.to)
			}
			g.add(later, p, raw, done)
			return parcels[:n]
		}
		asked = append(asked, next.to)
	}
	return parcels
}
