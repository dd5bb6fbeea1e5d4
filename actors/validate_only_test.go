package actors

import (
	"errors"
	"testing"
	"time"

	"sojourn/actors/callback"
	"sojourn/actors/journey"
)

// A page can validate values (validateOnly) while the user fills it in. Validation is not a step, so it never
// affects the real submission of the page.
func TestValidateOnlyDoesNotAdvanceLogin(t *testing.T) { forEachStore(t, testJudgingIsNoStep) }

func testJudgingIsNoStep(t *testing.T, in storeCase) {
	t.Helper()
	m := in.newMember(t, time.Now)
	m.publishTree(testTree{"Join", []testNode{
		{"juA", "AttributeCollectorNode", `,"attributesToCollect":["mail"],"required":true,"validateInputs":true`, "outcome>juB"},
		{"juB", "ValidatedPasswordNode", `,"validateInput":true`, "outcome>juC"},
		{"juC", "UsernameCollectorNode", "", "outcome>juD"},
		{"juD", "DataStoreDecisionNode", "", "true>ok false>bad"},
	}})
	send := func(ref journey.Ref, kind callback.Type, value string, only bool) (journey.Reply, error) {
		return m.Resume(t.Context(), journey.ResumeRequest{Ref: ref, Answers: []callback.Answer{{Type: kind, Values: []any{value, only}}}})
	}
	judge := func(ref journey.Ref, kind callback.Type, value string, faults int) {
		t.Helper()
		reply, err := send(ref, kind, value, true)
		if err != nil || reply.Ask == nil || reply.Ask.Callbacks[0].Type != kind || reply.Ref.Step != ref.Step {
			t.Fatalf("validating %q: got %+v, %v; want the same step", value, reply, err)
		}
		if failed, ok := reply.Ask.Callbacks[0].Out("failedPolicies").([]string); !ok || len(failed) != faults {
			t.Errorf("%q violates the policies %v, want %d violations", value, failed, faults)
		}
	}
	ref := m.start(t, "Join").Ref
	for _, page := range []struct {
		kind       callback.Type
		poor, good string
	}{
		{callback.StringAttribute, "nobody", "sam@example.com"},
		{callback.CreatePassword, "short", "long enough"},
	} {
		judge(ref, page.kind, page.poor, 1)
		judge(ref, page.kind, page.good, 0)
		reply, err := send(ref, page.kind, page.good, false)
		if err != nil || reply.Ask == nil || reply.Ref.Step != ref.Step+1 {
			t.Fatalf("submitting %s after validation: got %+v, %v; want the next step", page.kind, reply, err)
		}
		if late, err := send(ref, page.kind, page.poor, true); !errors.Is(err, journey.ErrGone) {
			t.Errorf("validating an earlier step: got %+v, %v; want ErrGone", late, err)
		}
		ref = reply.Ref
	}
	if done, err := m.answer(t, ref, "demo"); err != nil || done.Done == nil {
		t.Errorf("the end: %+v %v", done, err)
	}
}
