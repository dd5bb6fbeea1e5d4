package journeytest

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"sojourn/actors/callback"
)

// run runs the steps of the test case with driver d, which executes the login locally or on a
// server, and returns the failed expectations. The result completed is false if the case stopped
// early because it needs a feature that the driver does not support.
func (c *Case) run(ctx context.Context, d driver) (completed bool, failures []string, err error) {
	current, err := d.start(ctx)
	if errors.Is(err, errUnsupportedRemotely) {
		return false, nil, nil
	}
	var hint string // notes that the most recent step left callbacks unanswered
	for i, s := range c.steps {
		if err != nil {
			return true, nil, err
		}
		var mismatch string
		previousHint := hint
		hint = s.missingAnswersHint(i+1, current.callbacks)
		if current, mismatch, err = s.run(ctx, d, current, c.stopsAt(i)); errors.Is(err, errUnsupportedRemotely) {
			return false, nil, nil
		}
		if mismatch != "" {
			return true, append([]string{fmt.Sprintf("step %d: %s%s", i+1, mismatch, previousHint)}, d.checkSideEffects(current)...), nil
		}
	}
	if err != nil {
		return true, nil, err
	}
	if len(c.steps) == 0 || !c.stopsAt(len(c.steps)-1) {
		if mismatch := c.wantEnd.describeMismatch(current); mismatch != "" {
			failures = []string{mismatch + hint}
		}
	}
	return true, append(failures, d.checkSideEffects(current)...), nil
}

// missingAnswersHint returns a hint to append to a failure message if the step has fewer positional
// answers than there are input callbacks, and otherwise "". Missing answers are not an error,
// because the remaining callbacks keep their default values.
func (s *step) missingAnswersHint(stepNumber int, callbacks []callback.Callback) string {
	inputs := 0
	for _, c := range callbacks {
		if c.Interactive() {
			inputs++
		}
	}
	if len(s.answers) == 0 || len(s.answers) >= inputs || s.answers[0].target != "" {
		return ""
	}
	answers := "answers"
	if len(s.answers) == 1 {
		answers = "answer"
	}
	return fmt.Sprintf("; step %d has %d %s to %d questions", stepNumber, len(s.answers), answers, inputs)
}

// stopsAt reports whether the test case ends after checking the callbacks of step i. That is so if
// i is the last step, the step neither answers nor resumes, and the case specifies no expected
// result.
func (c *Case) stopsAt(i int) bool {
	s := c.steps[i]
	return i == len(c.steps)-1 && c.wantEnd.result == "" && s.answers == nil && !s.resume
}

// run checks the current reply against the step's expectations, and then submits the step's answers
// or resumes the login. If isLast is true, it submits no answers. A non-empty mismatch describes
// the failed expectation.
func (s *step) run(ctx context.Context, d driver, current reply, isLast bool) (next reply, mismatch string, err error) {
	switch {
	case current.result != "":
		return current, current.String(), nil
	case s.resume && !current.suspended:
		return current, "cannot resume, because the journey is not suspended: " + current.String(), nil
	case s.resume:
		next, err = d.resume(ctx, s.inOtherBrowser)
		return next, "", err
	case s.wantCallbacks != nil && !s.matchesCallbacks(current.callbacks):
		return current, current.String() + ", expected " + joinFormatted(s.wantCallbacks, expectedCallback.String), nil
	case s.wantHeader != "" && s.wantHeader != current.header:
		return current, fmt.Sprintf("the header is %q, expected %q", current.header, s.wantHeader), nil
	case isLast, current.suspended && s.answers == nil:
		return current, "", nil
	case current.suspended:
		return current, `the journey is suspended: add the step "resume" to continue`, nil
	}
	if s.hasOutOfBandAction() {
		if mismatch, err = d.runOutOfBandAction(ctx, s, current.callbacks); mismatch != "" || err != nil {
			return current, mismatch, err
		}
	}
	answers, mismatch, err := s.buildAnswers(d, current.callbacks)
	if mismatch != "" || err != nil {
		return current, mismatch, err
	}
	next, err = d.answer(ctx, answers)
	valueErr, malformed := errors.AsType[*callback.ValueError](err)
	if malformed {
		return current, "the answer was rejected: " + valueErr.Error(), nil
	}
	return next, "", err
}

// matchesCallbacks reports whether callbacks have the types and prompts that the step expects, in
// the same order.
func (s *step) matchesCallbacks(callbacks []callback.Callback) bool {
	return slices.EqualFunc(s.wantCallbacks, callbacks, func(want expectedCallback, c callback.Callback) bool {
		return want.callbackType == string(c.Type) && (want.prompt == "" || want.prompt == callbackPrompt(c))
	})
}

// callbackPrompt returns the prompt or message that a callback shows to the user, or "" if it has
// none.
func callbackPrompt(c callback.Callback) string {
	for _, name := range []string{"prompt", "message"} {
		if prompt, _ := c.Out(name).(string); prompt != "" {
			return prompt
		}
	}
	return ""
}

// buildAnswers converts the step's values to answers for callbacks. Callbacks without a value keep
// their defaults. A non-empty mismatch explains why the values do not fit the callbacks.
func (s *step) buildAnswers(d driver, callbacks []callback.Callback) (answers []callback.Answer, mismatch string, err error) {
	answers = make([]callback.Answer, len(callbacks))
	var inputIndexes []int // positions of the callbacks that take user input
	for i, c := range callbacks {
		answers[i].Type = c.Type
		for _, in := range c.Input {
			answers[i].Values = append(answers[i].Values, in.Value)
		}
		if c.Interactive() {
			inputIndexes = append(inputIndexes, i)
		}
	}
	if len(s.answers) > len(inputIndexes) {
		return nil, fmt.Sprintf("the step has %d answers, but the journey %s", len(s.answers), reply{callbacks: callbacks}), nil
	}
	for n, a := range s.answers {
		index := inputIndexes[n]
		if a.target != "" {
			index = slices.IndexFunc(callbacks, func(c callback.Callback) bool {
				return c.Interactive() && (a.target == callbackPrompt(c) || a.target == string(c.Type) || a.target == c.Out("name"))
			})
		}
		if index < 0 {
			return nil, fmt.Sprintf("the step answers %q, but the journey %s", a.target, reply{callbacks: callbacks}), nil
		}
		if a.keepDefault {
			continue
		}
		input := a.literal
		if a.stateKey != "" {
			value, err := d.stateValue(a.stateKey)
			if err != nil {
				return nil, "", err
			}
			if value == nil {
				return nil, fmt.Sprintf("the state has no %s to answer with", a.stateKey), nil
			}
			input = fmt.Sprint(value)
		}
		if a.device != "" {
			if input, err = d.deviceAnswer(a.device, callbacks); err != nil {
				return nil, "", err
			}
		}
		if answers[index].Values[0], mismatch = parseCallbackValue(callbacks[index], input); mismatch != "" {
			return nil, mismatch, nil
		}
		inputs := callbacks[index].Input
		if len(a.otherInputs) >= len(inputs) {
			return nil, fmt.Sprintf("an answer has %d values, but %s takes %d", len(a.otherInputs)+1, callbacks[index].Type, len(inputs)), nil
		}
		for i, text := range a.otherInputs {
			answers[index].Values[i+1] = parseInput(inputs[i+1], text)
		}
	}
	return answers, "", nil
}

// parseCallbackValue converts input to the type of value that callback c expects. An option of a
// choice can be given by its label or its number, and mismatch is non-empty if there is no such
// option.
func parseCallbackValue(c callback.Callback, input string) (value any, mismatch string) {
	if options := c.Options(); len(options) > 0 {
		var labels []string
		for _, option := range options {
			if option.Text == input || strconv.Itoa(option.Value) == input {
				return option.Value, ""
			}
			labels = append(labels, option.Text)
		}
		return nil, fmt.Sprintf("%q is not among the options %s", input, joinFormatted(labels, strconv.Quote))
	}
	return parseInput(c.Input[0], input), ""
}

// parseInput converts text to the type of the input's default value, if it is valid for that type.
func parseInput(input callback.Entry, text string) any {
	switch input.Value.(type) {
	case bool:
		if b, err := strconv.ParseBool(text); err == nil {
			return b
		}
	case int, float64:
		if n, err := strconv.ParseFloat(text, 64); err == nil {
			return n
		}
	}
	return text
}

// describeMismatch returns a message that explains how the login's final reply differs from the
// expected result, or "" if it matches. The default expectation is success.
func (e expectedEnd) describeMismatch(current reply) string {
	want := e.result
	if want == "" {
		want = resultSuccess
	}
	got := current.result
	switch {
	case current.suspended:
		got = resultSuspended
	case current.cause != nil, current.causeUnknown && want == resultError:
		got = resultError
	}
	switch {
	case got == resultError && want == resultFailure:
		return current.String() + ": it ended with an error, not with an outcome that leads to Failure"
	case got != want:
		return current.String() + ", expected " + want
	case got == resultError && current.causeUnknown, e.message == "", e.message == current.message:
		return ""
	case got != resultError:
		return fmt.Sprintf("failed with %q, expected %q", current.message, e.message)
	case !strings.Contains(current.cause.Error(), e.message):
		return fmt.Sprintf("the error is %q, expected %q", current.cause, e.message)
	}
	return ""
}

// String describes the state of the login for a failure message.
func (r reply) String() string {
	switch {
	case r.result == resultSuccess:
		return "the journey has ended in success"
	case r.result == resultFailure:
		msg := fmt.Sprintf("the journey has ended in failure, %q", r.message)
		if r.cause != nil {
			msg += " (" + r.cause.Error() + ")"
		}
		return msg
	case r.suspended:
		return "the journey is suspended"
	case len(r.callbacks) == 0:
		return "asked nothing"
	}
	return "asked " + joinFormatted(r.callbacks, func(c callback.Callback) string { return expectedCallback{string(c.Type), callbackPrompt(c)}.String() })
}

func (e expectedCallback) String() string {
	if e.prompt == "" {
		return e.callbackType
	}
	return e.callbackType + " " + strconv.Quote(e.prompt)
}

func joinFormatted[T any](items []T, format func(T) string) string {
	parts := make([]string, len(items))
	for i, item := range items {
		parts[i] = format(item)
	}
	return strings.Join(parts, ", ")
}
