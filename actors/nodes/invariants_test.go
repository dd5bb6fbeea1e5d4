package nodes_test

import (
	"errors"
	"io"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"time"

	"sojourn/actors/callback"
	"sojourn/actors/node"
	"sojourn/actors/tree"
)

// checkInvariants checks the invariants of all nodes on the next call. A node modifies no map in place, returns only
// declared outcomes, reads only declared keys, is pure if its type says so, and handles invalid answers safely.
func (r *transcriptRunner) checkInvariants() {
	r.checkNoMutation()
	r.checkDeclaredOutcomes()
	r.checkDeclaredInputs()
	r.checkCredentialAnalysis()
	if r.instance.Pure && r.answers == nil {
		r.checkPurity()
	}
	if r.answers != nil && r.effectResults == nil {
		r.checkInvalidInputs()
	}
}

// call runs the node without changing the runner. It returns the node's action, or the first effect for which the
// transcript has given no result yet.
func (r *transcriptRunner) call(c *node.Context) (any, error) {
	c.Rand = rand.NewChaCha8([32]byte{2})
	action, err := r.instance.Node.Process(c)
	if effect := pendingEffect(c); effect != nil && !isValueError(err) {
		return effect, nil
	}
	return action, err
}

func (r *transcriptRunner) checkNoMutation() {
	before := compactJSON([]any{r.state, r.state.Transient, r.ending, r.request, r.answers})
	_, _ = r.call(r.context())
	if after := compactJSON([]any{r.state, r.state.Transient, r.ending, r.request, r.answers}); after != before {
		r.t.Errorf("%s modified its input in place, from\n%s\nto\n%s", r.typ.Name, before, after)
	}
}

func (r *transcriptRunner) checkDeclaredOutcomes() {
	action, _ := r.call(r.context())
	if left, ok := action.(node.Goto); ok && !slices.Contains(r.instance.Outcomes, tree.Outcome(left)) {
		r.t.Errorf("%s returned the outcome %q, want one of %v", r.typ.Name, left, r.instance.Outcomes)
	}
}

// checkDeclaredInputs changes or removes the values of all keys that the node does not declare, and checks that the
// node behaves the same.
func (r *transcriptRunner) checkDeclaredInputs() {
	asIs := r.context()
	want, wantErr := r.call(asIs)
	inputs := r.instance.Inputs
	if slices.Contains(inputs, "*") || slices.ContainsFunc(r.typ.Properties(), node.Property.IsInternal) {
		return // a script receives every value that it may read
	}
	for _, poison := range []any{nil, "poison", 7.0, map[string]any{"userName": "poison", "password": "poison"}} {
		c := r.context()
		for _, scope := range []*node.Values{&c.State.Shared, &c.State.Transient, &c.State.Secure} {
			*scope = poisoned(*scope, inputs, poison)
		}
		before := *c.State
		got, err := r.call(c)
		if !reflect.DeepEqual(got, want) || errorText(err) != errorText(wantErr) {
			r.t.Errorf("%s declares the inputs %v but reads other keys: got\n%+v %v\nwant\n%+v %v", r.typ.Name, inputs, got, err, want, wantErr)
		}
		wrote, wroteAsIs := written(before, *c.State), written(r.state, *asIs.State)
		for key := range wrote { // a write of the value that an earlier call has left is not visible
			if _, visible := wroteAsIs[key]; !visible && asIs.State.Get(key) != nil {
				wroteAsIs[key] = asIs.State.Get(key)
			}
		}
		if !reflect.DeepEqual(wrote, wroteAsIs) {
			r.t.Errorf("%s declares the inputs %v and wrote %v, but after a change to undeclared keys it wrote %v", r.typ.Name, inputs, wroteAsIs, wrote)
		}
	}
}

// written returns the values that a call put into the state. It omits the attributes of managed objects, because a
// new attribute is merged with whatever attributes already exist.
func written(before, after node.State) node.Values {
	out := node.Values{}
	scopes := [][2]node.Values{{before.Shared, after.Shared}, {before.Transient, after.Transient}}
	for _, scope := range scopes {
		for key, value := range scope[1] {
			if key != node.KeyAttributes && !reflect.DeepEqual(scope[0][key], value) {
				out[key] = value
			}
		}
	}
	return out
}

// poisoned returns a copy of scope in which the declared keys are unchanged. All other keys are set to poison, or
// are removed if poison is nil.
func poisoned(scope node.Values, declared []string, poison any) node.Values {
	out := node.Values{}
	known := []string{
		node.KeyRealm, node.KeyUsername, node.KeyPassword, node.KeyUniversalID, node.KeyAuthLevel,
		node.KeyTargetLevel, node.KeySuccessURL, node.KeyOTP, node.KeyOTPTime, node.KeyAttributes, node.KeyObjectID,
	}
	for key := range scope {
		known = append(known, key)
	}
	for _, key := range known {
		value, ok := scope[key]
		switch {
		case slices.Contains(declared, key):
			if ok {
				out[key] = value
			}
		case poison != nil:
			out[key] = poison
		}
	}
	return out
}

// checkPurity checks that the node's first call has the same result with a different time, a different request, and a
// random source that fails when it is read.
func (r *transcriptRunner) checkPurity() {
	here := r.context()
	here.Nonces = fixedNonce{}
	want, wantErr := r.call(here)
	if effect := pendingEffect(here); effect != nil {
		r.t.Errorf("%s is declared pure, but its first call requests the effect %+v", r.typ.Name, effect)
	}
	c := r.context()
	c.Now = c.Now.Add(12345 * time.Hour)
	c.Rand, c.Nonces = untouchable{}, fixedNonce{}
	c.Request.Headers = map[string][]string{"X-Openam-Username": {"poison"}, "Referer": {"poison"}}
	c.Request.Session = map[string]string{"UserToken": "poison"}
	c.Request.ClientIP = "192.0.2.1"
	got, err := r.instance.Node.Process(c)
	if !reflect.DeepEqual(got, want) || errorText(err) != errorText(wantErr) {
		r.t.Errorf("%s is not pure: it returns %+v %v, but in a different environment %+v %v", r.typ.Name, want, wantErr, got, err)
	}
	left := func(c *node.Context) string { return compactJSON([]any{c.State, c.State.Transient, c.Ending}) }
	if there, here := left(c), left(here); there != here {
		r.t.Errorf("%s is not pure: it leaves the state\n%s, but in a different environment\n%s", r.typ.Name, here, there)
	}
}

// fixedNonce is the nonce of one login, which is the same whenever its start is replayed.
type fixedNonce struct{}

func (fixedNonce) StartNonce() []byte { return make([]byte, 32) }

type untouchable struct{}

func (untouchable) Read([]byte) (int, error) { return 0, io.ErrClosedPipe }

// checkInvalidInputs replaces each input in turn with invalid values. The node may accept a value, or reject it as
// malformed before it requests any effect. It must not fail in any other way.
func (r *transcriptRunner) checkInvalidInputs() {
	good := r.answers
	defer func() { r.answers = good }()
	try := func(answers []callback.Answer) {
		r.answers = answers
		c := r.context()
		switch _, err := r.call(c); {
		case errors.As(err, new(node.Refusal)): // the node's way to fail when it has no outcome for the case
		case err != nil && !isValueError(err):
			r.t.Errorf("%s failed on the answers %v with the unexpected error %v", r.typ.Name, answers, err)
		case err != nil && pendingEffect(c) != nil:
			r.t.Errorf("%s rejected the answers %v after it had requested the effect %T", r.typ.Name, answers, pendingEffect(c))
		}
	}
	for i, answer := range good {
		for j := range answer.Values {
			for _, value := range []any{nil, true, -1.0, 1e300, 0.5, "x", strings.Repeat("y", 5000), []any{1.0}, map[string]any{}} {
				spoiled := slices.Clone(good)
				spoiled[i].Values = slices.Clone(answer.Values)
				spoiled[i].Values[j] = value
				try(spoiled)
			}
		}
		fewer := slices.Clone(good)
		fewer[i].Values = nil
		try(fewer)
		try(good[:i+1])
	}
}

func errorText(err error) string {
	if err == nil {
		return ""
	}
	return err.Error()
}
