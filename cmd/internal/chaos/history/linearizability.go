package history

import (
	"encoding/binary"
	"math"
	"time"

	"github.com/anishathalye/porcupine"
)

// phase is the state of a session in the model. A logout is no instant: while
// it is on its way one member may already say "gone" and another still "valid".
// So it is two operations over one interval, live to dying and dying to dead,
// and a dying session may be called either. A model with one step is refuted by
// a correct cluster.
type phase uint8

const (
	absent phase = iota
	live
	dying
	dead
)

type move uint8

const (
	create move = iota
	readValid
	readGone
	leave  // the first half of a logout
	finish // the second half
)

// input is a move; when it is not known whether it was carried out it may do
// nothing, in every phase.
type input struct {
	move  move
	known bool
}

func next(p phase, in input) (phase, bool) {
	switch in.move {
	case create:
		if p == absent {
			return live, true
		}
		// The same journey again gives the same session, and brings none back.
		return p, p == live || !in.known
	case readValid:
		return p, p == live || p == dying
	case readGone:
		return p, p != live
	case leave:
		if p == live {
			return dying, true
		}
		return p, p != absent || !in.known
	case finish:
		if p == dying {
			return dead, true
		}
		return p, p == dead || p == absent && !in.known
	}
	panic("history: unknown move")
}

type legality uint8

const (
	legal legality = iota
	illegal
	undecided
)

// searchLimit bounds the search for one session. A session has tens of
// operations of which a few overlap: microseconds.
const searchLimit = 10 * time.Second

// linearizable searches an order of a session's operations that the model
// explains and that keeps apart what did not overlap.
func linearizable(ops []Op) legality {
	model := porcupine.Model{
		Init: func() any { return absent },
		Step: func(state, in, _ any) (bool, any) {
			p, ok := next(state.(phase), in.(input))
			return ok, p
		},
	}
	return searched(porcupine.CheckOperationsTimeout(model, moves(ops), searchLimit))
}

func searched(r porcupine.CheckResult) legality {
	switch r {
	case porcupine.Ok:
		return legal
	case porcupine.Illegal:
		return illegal
	case porcupine.Unknown:
	}
	return undecided
}

// moves translates operations. What got no answer may still happen, or not, at
// any later time: it returns at infinity. A read without an answer says nothing.
func moves(ops []Op) []porcupine.Operation {
	var out []porcupine.Operation
	add := func(op Op, m move, known bool) {
		end := int64(op.End)
		if !known {
			end = math.MaxInt64
		}
		out = append(out, porcupine.Operation{Input: input{m, known}, Call: int64(op.Start), Return: end})
	}
	for _, op := range ops {
		known := op.Outcome == OK
		switch {
		case op.Outcome == Refused:
		case op.Kind != Login && op.Outcome.denied():
			add(op, readGone, true)
		case op.Outcome == Unauthorized: // a login that made no session
		case op.Kind == Login:
			add(op, create, known)
		case op.Kind == Logout:
			add(op, leave, known)
			add(op, finish, known)
		case op.Kind == Validate && known:
			add(op, readValid, true)
		}
	}
	return out
}

// place is the state of a journey in the model: the last step that it took, with
// which answers, and the token that came of it, 0 while nobody has seen one.
type place struct {
	number int
	gave   uint64
	token  uint64
	before string // the answers to the steps before, as bytes, so that places can be compared
}

func (p place) take(s Step) place {
	return place{number: s.Number, gave: s.Gave, before: p.before + string(binary.BigEndian.AppendUint64(nil, p.gave))}
}

func (p place) took(s Step) bool {
	if s.Number == p.number {
		return s.Gave == p.gave
	}
	return s.Number < p.number && binary.BigEndian.Uint64([]byte(p.before[8*s.Number:])) == s.Gave
}

// after is the model of a journey that has begun: where it is after a request,
// and whether the request may have had its answer there.
//
//   - A step is taken once: by the first answers to the question that is asked.
//   - The same answers again get the same reply. Once a further step is taken they
//     may be refused as well: a replica that was not told of it yet knows no better,
//     and does no harm by saying what was true.
//   - All others are refused, and nothing else is.
//   - What has no answer takes the step if it can, at any time or never.
func (p place) after(s Step) (place, bool) {
	next := s.Number == p.number+1
	switch {
	case s.Outcome == OK && (next || p.took(s)):
		if next {
			p = p.take(s)
		}
		known := p.token
		if s.Reply.Page == Session {
			p.token = s.Reply.Shown
		}
		return p, s.told() && (known == 0 || known == p.token)
	case s.Outcome.denied():
		return p, s.Number < p.number || s.Number == p.number && !p.took(s)
	case s.Outcome.open() && next:
		return p.take(s), true
	}
	return p, s.Outcome != OK
}

// explained searches an order of a journey's requests that the model explains
// and that keeps apart what did not overlap.
func explained(steps []Step) legality {
	model := porcupine.Model{
		Init: func() any { return place{} },
		Step: func(state, in, _ any) (bool, any) {
			p, ok := state.(place).after(in.(Step))
			return ok, p
		},
	}
	type sent struct {
		number int
		gave   uint64
	}
	// A journey takes a step once. So of the requests without an answer that
	// carry the same answers the earliest can do all that any of them can, and
	// the search, which tries all their orders, is spared the others.
	open := map[sent]int{}
	var ops []porcupine.Operation
	for _, s := range steps {
		if s.Number == 0 || s.Outcome == Refused {
			continue
		}
		op := porcupine.Operation{Input: s, Call: int64(s.Start), Return: int64(s.End)}
		if !s.Outcome.open() {
			ops = append(ops, op)
			continue
		}
		op.Return = math.MaxInt64
		key := sent{s.Number, s.Gave}
		at, known := open[key]
		switch {
		case !known:
			open[key] = len(ops)
			ops = append(ops, op)
		case op.Call < ops[at].Call:
			ops[at] = op
		}
	}
	return searched(porcupine.CheckOperationsTimeout(model, ops, searchLimit))
}
