package journey

import (
	"errors"
	"fmt"

	"sojourn/actors/node"
	"sojourn/actors/tree"
)

// enterInnerTree starts the inner tree that the node v calls. Of the caller's transient
// (single-request) values, the inner tree sees only those that its nodes declare as inputs.
func (e *executor) enterInnerTree(v *vertex) error {
	if len(e.state.Frames) == maxFrames {
		return &nodeError{v, fmt.Errorf("inner journeys are nested more than %d levels deep", maxFrames)}
	}
	called := e.plan.trees[v.inner.name]
	callerValues := e.state.Values.Transient
	e.callerTransients = append(e.callerTransients, callerValues)
	e.state.Values.Transient = nil
	if first, ok := called.vertices[called.entry]; ok {
		e.state.Values.Transient = filterValues(callerValues, first.neededInputs.has)
	}
	e.state.Frames = append(e.state.Frames, Frame{Tree: v.inner.name, Node: called.entry})
	return nil
}

// returnToFrame unwinds the call stack of trees to the index frame, and continues there with the
// given outcome of the calling node. It restores that tree's transient (single-request) values, and
// adds those of the inner tree that later nodes declare as inputs.
func (e *executor) returnToFrame(frame int, outcome tree.Outcome) error {
	innerValues := e.state.Values.Transient
	e.state.Values.Transient = e.popCallerTransients(frame)
	e.state.Frames = e.state.Frames[:frame+1]
	top := e.state.currentFrame()
	err := e.followOutcome(e.plan.treeByName(top.Tree).vertices[top.Node], outcome)
	for key, value := range filterValues(innerValues, func(key string) bool { return e.state.needsInput(e.plan, key) }) {
		e.state.Values.Transient = withValue(e.state.Values.Transient, key, value)
	}
	return err
}

// popCallerTransients removes and returns the transient values that were saved when the tree at the
// given index of the call stack called an inner tree. Such values last only for one request, so it
// returns nil if the call was made in an earlier request.
func (e *executor) popCallerTransients(frame int) (transient node.Values) {
	kept := len(e.callerTransients) - (len(e.state.Frames) - 1 - frame)
	if kept < 0 {
		e.callerTransients = nil
		return nil
	}
	transient, e.callerTransients = e.callerTransients[kept], e.callerTransients[:kept]
	return transient
}

// filterValues returns a new map with the entries of values whose keys satisfy wanted.
func filterValues(values node.Values, wanted func(key string) bool) node.Values {
	filtered := node.Values{}
	for key, value := range values {
		if wanted(key) {
			filtered[key] = value
		}
	}
	return filtered
}

// catchError passes err to the nearest enclosing inner tree node that has an error outcome, and
// continues the login there. It returns err if there is no such node.
func (e *executor) catchError(err error) error {
	for i := len(e.state.Frames) - 2; i >= 0; i-- {
		frame := e.state.Frames[i]
		if e.plan.stepUps[e.state.Frames[i+1].Tree] != nil { // an error outcome must not bypass step-up authentication
			return err
		}
		caller := e.plan.trees[frame.Tree].vertices[frame.Node]
		if !caller.inner.errorOutcome {
			continue
		}
		if nodeErr, ok := errors.AsType[*nodeError](err); ok {
			e.state.Values.PutShared("errorNode", string(nodeErr.vertex.id))
		}
		e.state.Values.PutShared(node.KeyErrorMessage, err.Error())
		e.state.Paged = nil // the error may have left a page, whose callbacks are not those of the next one
		return e.returnToFrame(i, node.ErrorOutcome)
	}
	return err
}
