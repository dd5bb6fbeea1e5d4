package history

import (
	"encoding/binary"
	"math"
	"time"

	"github.com/anishathalye/porcupine"
)

// sessionState is the state of a session in the linearizability model. A logout is not atomic:
// while it is in progress, one member may report the session as gone and another as valid. The
// model therefore splits a logout into two actions with the same time interval, and allows both
// read results in between. A correct cluster would fail a model with an atomic logout.
type sessionState uint8

const (
	sessionAbsent sessionState = iota
	sessionValid
	sessionLoggingOut
	sessionLoggedOut
)

// sessionAction is an operation on a session in the linearizability model.
type sessionAction uint8

const (
	actionCreate sessionAction = iota
	actionReadValid
	actionReadGone
	actionBeginLogout // first half of a logout: reads may now return either result
	actionEndLogout   // second half of a logout: reads must now find no session
)

// modelInput is one input to the session model. An action that is not confirmed got no definite
// response, so the model allows it to have no effect in any state.
type modelInput struct {
	action    sessionAction
	confirmed bool
}

// nextSessionState is the transition function for the linearizability check of a session, which
// goes from absent to valid, logging out and logged out. It returns the state after a login, read
// or logout, and whether that operation's result is allowed in the given state.
func nextSessionState(state sessionState, in modelInput) (sessionState, bool) {
	switch in.action {
	case actionCreate:
		if state == sessionAbsent {
			return sessionValid, true
		}
		// The session was already created, so this request is a retry of the login's last step. A
		// retry may succeed only while the session is valid: it returns the same session, and never
		// revives a logged-out one.
		return state, state == sessionValid || !in.confirmed
	case actionReadValid:
		return state, state == sessionValid || state == sessionLoggingOut
	case actionReadGone:
		return state, state != sessionValid
	case actionBeginLogout:
		if state == sessionValid {
			return sessionLoggingOut, true
		}
		return state, state != sessionAbsent || !in.confirmed
	case actionEndLogout:
		if state == sessionLoggingOut {
			return sessionLoggedOut, true
		}
		return state, state == sessionLoggedOut || state == sessionAbsent && !in.confirmed
	}
	panic("history: unknown move")
}

// checkResult is the result of a linearizability check.
type checkResult uint8

const (
	resultLinearizable checkResult = iota
	resultNotLinearizable
	resultUndecided
)

// checkTimeout limits the linearizability check of one session or login. A check normally takes
// microseconds, because a session has tens of operations and few of them overlap.
const checkTimeout = 10 * time.Second

// checkSessionLinearizable checks with Porcupine whether one session's operations are linearizable
// with respect to the session model.
func checkSessionLinearizable(ops []Op) checkResult {
	model := porcupine.Model{
		Init: func() any { return sessionAbsent },
		Step: func(state, in, _ any) (bool, any) {
			next, ok := nextSessionState(state.(sessionState), in.(modelInput))
			return ok, next
		},
	}
	return toCheckResult(porcupine.CheckOperationsTimeout(model, toModelOperations(ops), checkTimeout))
}

func toCheckResult(r porcupine.CheckResult) checkResult {
	switch r {
	case porcupine.Ok:
		return resultLinearizable
	case porcupine.Illegal:
		return resultNotLinearizable
	case porcupine.Unknown:
	}
	return resultUndecided
}

// toModelOperations converts a session's operations to Porcupine's input. A write without a
// definite response may take effect at any later time, or never, so it gets an infinite return
// time. A read without a response is omitted.
func toModelOperations(ops []Op) []porcupine.Operation {
	var out []porcupine.Operation
	add := func(op Op, action sessionAction, confirmed bool) {
		end := int64(op.End)
		if !confirmed {
			end = math.MaxInt64
		}
		out = append(out, porcupine.Operation{Input: modelInput{action, confirmed}, Call: int64(op.Start), Return: end})
	}
	for _, op := range ops {
		confirmed := op.Outcome == OK
		switch {
		case op.Outcome == ConnRefused:
		case op.Kind != Login && op.Outcome.isRejection():
			add(op, actionReadGone, true)
		case op.Outcome == Unauthorized: // a rejected login creates no session
		case op.Kind == Login:
			add(op, actionCreate, confirmed)
		case op.Kind == Logout:
			add(op, actionBeginLogout, confirmed)
			add(op, actionEndLogout, confirmed)
		case op.Kind == Validate && confirmed:
			add(op, actionReadValid, true)
		}
	}
	return out
}

// journeyState is the state of a login in the linearizability model: the last accepted step, the
// hash of its answers, and the hash of the resulting session token. tokenHash is 0 until a client
// has received a token.
type journeyState struct {
	step          int
	answerHash    uint64
	tokenHash     uint64
	earlierHashes string // answer hashes of the earlier steps, 8 bytes each; a string keeps the struct comparable
}

// accept returns the state after the login has accepted the answers of request s.
func (st journeyState) accept(s Step) journeyState {
	return journeyState{step: s.Number, answerHash: s.AnswerHash, earlierHashes: st.earlierHashes + string(binary.BigEndian.AppendUint64(nil, st.answerHash))}
}

// hasAccepted reports whether request s is a repeat: the login has already accepted the same
// answers for the step that s submits.
func (st journeyState) hasAccepted(s Step) bool {
	if s.Number == st.step {
		return s.AnswerHash == st.answerHash
	}
	return s.Number < st.step && binary.BigEndian.Uint64([]byte(st.earlierHashes[8*s.Number:])) == s.AnswerHash
}

// apply is the transition function of the login model. It returns the state after request s, and
// whether the outcome of s is allowed in the current state. The rules are:
//
//   - Each step is accepted once, with the first answers that arrive for it.
//   - Repeating the accepted answers returns the same response. Once a later step is accepted, a
//     repeat may also be rejected. Both are allowed, because a replica that lags behind does no
//     harm by repeating the earlier response.
//   - All other answers are rejected, and no other request is.
//   - A request without a definite response may be accepted at any later time, or never.
func (st journeyState) apply(s Step) (journeyState, bool) {
	isNextStep := s.Number == st.step+1
	switch {
	case s.Outcome == OK && (isNextStep || st.hasAccepted(s)):
		if isNextStep {
			st = st.accept(s)
		}
		prevToken := st.tokenHash
		if s.Reply.Page == SessionPage {
			st.tokenHash = s.Reply.Hash
		}
		return st, s.hasExpectedReply() && (prevToken == 0 || prevToken == st.tokenHash)
	case s.Outcome.isRejection():
		return st, s.Number < st.step || s.Number == st.step && !st.hasAccepted(s)
	case s.Outcome.isIndeterminate() && isNextStep:
		return st.accept(s), true
	}
	return st, s.Outcome != OK
}

// checkJourneyLinearizable checks with Porcupine whether one login's requests are linearizable with
// respect to the login model.
func checkJourneyLinearizable(steps []Step) checkResult {
	model := porcupine.Model{
		Init: func() any { return journeyState{} },
		Step: func(state, in, _ any) (bool, any) {
			next, ok := state.(journeyState).apply(in.(Step))
			return ok, next
		},
	}
	type submission struct {
		number     int
		answerHash uint64
	}
	// pending deduplicates login requests whose outcome is unknown, such as timeouts. Of those that
	// submit the same answers to the same step, only the earliest is checked. A step is accepted
	// only once, so the duplicates would only slow the linearizability search.
	pending := map[submission]int{}
	var ops []porcupine.Operation
	for _, s := range steps {
		if s.Number == 0 || s.Outcome == ConnRefused {
			continue
		}
		op := porcupine.Operation{Input: s, Call: int64(s.Start), Return: int64(s.End)}
		if !s.Outcome.isIndeterminate() {
			ops = append(ops, op)
			continue
		}
		op.Return = math.MaxInt64
		key := submission{s.Number, s.AnswerHash}
		index, seen := pending[key]
		switch {
		case !seen:
			pending[key] = len(ops)
			ops = append(ops, op)
		case op.Call < ops[index].Call:
			ops[index] = op
		}
	}
	return toCheckResult(porcupine.CheckOperationsTimeout(model, ops, checkTimeout))
}
