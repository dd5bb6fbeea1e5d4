package analysis

import (
	"cmp"
	"container/heap"
	"slices"

	"sojourn/actors/node"
	"sojourn/actors/node/fact"
	"sojourn/actors/tree"
)

// The search is Dijkstra's algorithm over pairs of a node and a state. An inner journey is searched
// once for each state in which it is called, and its results are shared by all of those calls. The
// time is therefore polynomial in the number of nodes, even with loops and recursion.

// Nested inner journeys can make even the shortest path exponentially long. maxPathSteps limits the
// steps that a finding lists, and maxLength keeps their count from overflowing.
const (
	maxPathSteps = 500
	maxLength    = 1 << 29
)

// call is the search of one journey from one initial state.
type call struct {
	callers []*visit // the visits of the nodes that make this call
	ends    []*visit // the visits of the journey's ends
}

type callKey struct {
	entry *vertex
	state state
}

// position is a node and a login state that the search of one journey (a call) can reach.
type position struct {
	call  *call
	at    *vertex
	state state
	// decision is the last outcome that the path took at a branching node, or nil.
	decision *edge
}

// visit is a path that the search has found from the start of a journey to a position.
type visit struct {
	position

	length   int
	order    int // breaks ties between paths of equal length, so that results are deterministic
	previous *visit
	via      *edge  // nil at the start of a call, and after an error
	innerEnd *visit // the path through the inner journey that the previous node called
}

type search struct {
	*graph

	countLimit int
	calls      map[callKey]*call
	shortest   map[position]int
	queue      visitQueue
	enqueued   int
}

// findSuccesses returns a shortest path to each position at which a login in the given situation can
// sign in the target.
func findSuccesses(g *graph, from situation, countLimit int) []*visit {
	return slices.DeleteFunc(findEnds(g, from, countLimit), func(end *visit) bool { return end.at != g.success })
}

// findEnds returns the paths of findSuccesses, and a shortest path to each violation. The search treats
// all sets of at least countLimit credentials as equal.
func findEnds(g *graph, from situation, countLimit int) []*visit {
	start := state{situation: from}
	switch {
	case g.main.ManagesAccount() && from.session == nobody:
		return nil
	case g.main.ManagesAccount():
		start.username = from.session
		start.prove(from.session, fact.ExistingSession)
	case g.main.Transactional: // the transaction names the user
		start.username = target
	}
	s := search{graph: g, countLimit: countLimit, calls: map[callKey]*call{}, shortest: map[position]int{}}
	main := s.startCall(g.entry, start)
	for len(s.queue) > 0 {
		if v, _ := heap.Pop(&s.queue).(*visit); v.length == s.shortest[v.position] {
			s.expand(v)
		}
	}
	return slices.DeleteFunc(main.ends, func(end *visit) bool {
		return end.at != g.violated && (end.at != g.success || end.state.user() != target)
	})
}

// startCall returns the search of the journey that begins at entry with the login state initial, and
// starts that search if it is new.
func (s *search) startCall(entry *vertex, initial state) *call {
	key := callKey{entry, initial}
	if s.calls[key] == nil {
		s.calls[key] = &call{}
		s.enqueue(visit{position: position{call: s.calls[key], at: entry, state: initial}})
	}
	return s.calls[key]
}

// enqueue schedules a visit, unless a path to its position is known that is at least as short.
func (s *search) enqueue(v visit) {
	if v.state.verified.Count() >= s.countLimit {
		v.state.verified = enough
		v.state.stored &= s.tested
		v.decision = nil
	}
	if !s.creates || v.state.verified != 0 {
		v.state.unbound = 0
	}
	v.length = min(v.length, maxLength)
	if known, exists := s.shortest[v.position]; exists && known <= v.length {
		return
	}
	s.enqueued++
	s.shortest[v.position], v.order = v.length, s.enqueued
	heap.Push(&s.queue, new(v))
}

// expand schedules the visits that follow v.
func (s *search) expand(v *visit) {
	switch {
	case v.at == s.success, v.at == s.failure, v.at == s.fault, v.at == s.violated:
		v.call.ends = append(v.call.ends, v)
		for _, caller := range v.call.callers {
			s.returnTo(caller, v)
		}
	case v.at.inner != nil:
		inner := s.startCall(v.at.inner, v.state)
		inner.callers = append(inner.callers, v)
		for _, end := range inner.ends {
			s.returnTo(v, end)
		}
	default:
		s.followEdges(v)
	}
}

// followEdges schedules a visit for each outcome that the login can take, and for an error.
func (s *search) followEdges(v *visit) {
	for _, e := range v.at.edges {
		for _, after := range s.follow(e, v.state) {
			next := position{call: v.call, at: e.to, state: after, decision: v.decision}
			switch {
			case after.violation != 0:
				next.at = s.violated
				next.decision = v.at.edges[0] // one finding for all outcomes of the node
			case e.to == s.fault && !s.catchesErrors:
				continue
			case v.at.branches && !e.repeatsPage:
				next.decision = e
			}
			s.enqueue(visit{position: next, length: v.length + 1, previous: v, via: e})
		}
	}
	if s.catchesErrors {
		s.enqueue(visit{position: position{call: v.call, at: s.fault, state: v.state}, length: v.length, previous: v})
	}
}

// returnTo continues the caller's path after its inner journey has reached end.
func (s *search) returnTo(caller, end *visit) {
	next := visit{position: position{call: caller.call, state: end.state}, length: caller.length + end.length + 1, previous: caller, innerEnd: end}
	if end.at == s.violated {
		next.at = s.violated
		next.decision = end.decision
		s.enqueue(next)
		return
	}
	outcome := tree.Outcome(node.BoolOutcome(end.at == s.success))
	if end.at == s.fault {
		outcome = node.ErrorOutcome
	}
	if i := slices.IndexFunc(caller.at.edges, func(e *edge) bool { return e.step.Outcome == outcome }); i >= 0 {
		next.via = caller.at.edges[i]
		next.at, next.decision = next.via.to, cmp.Or(end.decision, next.via)
	} else {
		next.at = s.fault
	}
	s.enqueue(next)
}

// trace returns the steps of the path that ends at v. The result decider is the first of the steps that
// are most likely to make the analysis inconclusive, such as a script, or nil.
func (v *visit) trace() (path []Step, decider *Step, truncated bool) {
	path = []Step{}
	highest := mayDecide
	for pending, budget := []*visit{v}, maxPathSteps; len(pending) > 0 && !truncated; {
		last := pending[len(pending)-1]
		if pending = pending[:len(pending)-1]; last == nil || last.previous == nil {
			continue
		}
		if e := last.via; e != nil {
			if path = append(path, e.step); e.opacity >= highest {
				highest, decider = e.opacity, new(e.step)
			}
		}
		pending = append(pending, last.previous, last.innerEnd)
		budget--
		truncated = budget == 0
	}
	slices.Reverse(path)
	return path, decider, truncated
}

// visitQueue is a heap of visits, shortest first.
type visitQueue []*visit

func (q *visitQueue) Len() int      { return len(*q) }
func (q *visitQueue) Swap(i, j int) { (*q)[i], (*q)[j] = (*q)[j], (*q)[i] }

func (q *visitQueue) Less(i, j int) bool {
	a, b := (*q)[i], (*q)[j]
	return a.length < b.length || a.length == b.length && a.order < b.order
}

func (q *visitQueue) Push(x any) {
	v, _ := x.(*visit)
	*q = append(*q, v)
}

func (q *visitQueue) Pop() any {
	last := (*q)[len(*q)-1]
	*q = (*q)[:len(*q)-1]
	return last
}
