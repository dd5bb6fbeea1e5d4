package bench

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
)

// A step succeeds only if the response has a new authId and the next page.
func TestStepSubjectRejectsInvalidResponses(t *testing.T) {
	page := func(at int, callbacks string) string {
		return fmt.Sprintf(`{"authId":"loop.%d.c","callbacks":%s}`, at, callbacks)
	}
	pages := loopPages()
	asked := strings.ReplaceAll(pages[1], `"value":0`, `"value":9`)
	for name, tc := range map[string]struct {
		answer string
		right  bool
	}{
		"the next page":        {page(1, asked), true},
		"the page that was":    {page(1, strings.ReplaceAll(pages[0], `"bench"`, `""`)), false},
		"the page after next":  {page(1, strings.ReplaceAll(pages[2], `"value":0`, `"value":9`)), false},
		"the same authId":      {page(0, asked), false},
		"no authId":            {`{"callbacks":` + asked + `}`, false},
		"a login":              {loginBody, false},
		"a refusal":            {`{"code":401,"reason":"Unauthorized","message":"Login failure"}`, false},
		"a page with an error": {`{"code":503,"callbacks":` + asked + `}`, false},
	} {
		t.Run(name, func(t *testing.T) {
			instead := ""
			s := serve(t, fakeMember{override: func(r *http.Request) string {
				if r.ContentLength > 0 {
					return instead
				}
				return ""
			}})
			op, err := StepSubject("step", s).prepare(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			defer op.close()
			instead = tc.answer
			if err := op.do(t.Context()); (err == nil) != tc.right {
				t.Fatalf("the step returned %v, which is the wrong result for this response", err)
			}
			instead = ""
			if err := op.do(t.Context()); err != nil { // starts a new login after an error
				t.Errorf("the step after it: %v", err)
			}
		})
	}
}

// The step subject rejects a journey that asks for a password, and a journey that does not return to its first
// page.
func TestStepSubjectRejectsUnsuitableJourneys(t *testing.T) {
	s := serve(t, fakeMember{})
	s.LoopJourney = s.Journey
	if _, err := StepSubject("step", s).prepare(t.Context()); err == nil {
		t.Error("prepare accepted a journey that asks for a password")
	}
	pages := loopPages()
	s = serve(t, fakeMember{override: func(r *http.Request) string {
		if r.ContentLength > 0 {
			return `{"authId":"a.b.c","callbacks":` + pages[1] + `}`
		}
		return ""
	}})
	if _, err := StepSubject("step", s).prepare(t.Context()); err == nil {
		t.Error("prepare accepted a journey that stays at its second page as a loop")
	}
}

// The step subject abandons a login after maxStepsPerLogin steps. The start of the next login is the only extra
// request.
func TestStepSubjectAbandonsLoginAfterMaxSteps(t *testing.T) {
	starts, answers := 0, 0
	s := serve(t, fakeMember{override: func(r *http.Request) string {
		if r.ContentLength > 0 {
			answers++
		} else {
			starts++
		}
		return ""
	}})
	op, err := StepSubject("step", s).prepare(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer op.close()
	starts, answers = 0, 0
	for range 2*maxStepsPerLogin + 1 {
		if err := op.do(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	if starts != 3 || answers != 2*maxStepsPerLogin+1 {
		t.Errorf("%d starts and %d answers", starts, answers)
	}
}
