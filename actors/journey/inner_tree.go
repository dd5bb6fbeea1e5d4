package journey

import (
	"errors"
	"fmt"

	"sojourn/actors/node"
	"sojourn/actors/tree"
)

// enterInner calls another tree, which finds those transient values alone that its nodes name
// among their inputs.
func (r *run) enterInner(v *vertex) error {
	if len(r.s.Frames) == maxFrames {
		return &nodeError{v, fmt.Errorf("inner journeys are nested more than %d levels deep", maxFrames)}
	}
	called := r.plan.programs[v.inner.name]
	own := r.s.Values.Transient
	r.callers = append(r.callers, own)
	r.s.Values.Transient = nil
	if first, ok := called.vertices[called.entry]; ok {
		r.s.Values.Transient = only(own, first.keep.has)
	}
	r.s.Frames = append(r.s.Frames, Frame{Tree: v.inner.name, Node: called.entry})
	return nil
}

// leaveTo goes on in a tree that has called others. It finds its own transient values again, and
// of theirs those that its nodes name among their inputs.
func (r *run) leaveTo(frame int, outcome tree.Outcome) error {
	theirs := r.s.Values.Transient
	r.s.Values.Transient = r.popCallers(frame)
	r.s.Frames = r.s.Frames[:frame+1]
	top := r.s.top()
	err := r.follow(r.plan.program(top.Tree).vertices[top.Node], outcome)
	for key, value := range only(theirs, func(key string) bool { return r.s.wants(r.plan, key) }) {
		r.s.Values.Transient = put(r.s.Values.Transient, key, value)
	}
	return err
}

// popCallers returns the transient values that a calling frame had, unless a reply has dropped them.
func (r *run) popCallers(frame int) (transient node.Values) {
	kept := len(r.callers) - (len(r.s.Frames) - 1 - frame)
	if kept < 0 {
		r.callers = nil
		return nil
	}
	transient, r.callers = r.callers[kept], r.callers[:kept]
	return transient
}

func only(values node.Values, wanted func(key string) bool) node.Values {
	some := node.Values{}
	for key, value := range values {
		if wanted(key) {
			some[key] = value
		}
	}
	return some
}

// escape takes an error to the nearest calling node that has an error outcome;
// without one the error stands.
func (r *run) escape(err error) error {
	for i := len(r.s.Frames) - 2; i >= 0; i-- {
		frame := r.s.Frames[i]
		if r.plan.stepUps[r.s.Frames[i+1].Tree] != nil { // no outcome leads around a step-up
			return err
		}
		caller := r.plan.programs[frame.Tree].vertices[frame.Node]
		if !caller.inner.errorOutcome {
			continue
		}
		if at, ok := errors.AsType[*nodeError](err); ok {
			r.s.Values.PutShared("errorNode", string(at.v.id))
		}
		r.s.Values.PutShared(node.KeyErrorMessage, err.Error())
		return r.leaveTo(i, node.Failed)
	}
	return err
}
