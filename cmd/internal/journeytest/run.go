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

// play runs the steps of a case. over is false where the case needs what the player cannot
// tell: it has stopped there.
func (c *Case) play(ctx context.Context, p player) (over bool, faults []string, err error) {
	now, err := p.start(ctx)
	if errors.Is(err, errUnseen) {
		return false, nil, nil
	}
	var short string // what the last step has left open
	for i, s := range c.steps {
		if err != nil {
			return true, nil, err
		}
		var text string
		before := short
		short = s.short(i+1, now.asked)
		if now, text, err = s.take(ctx, p, now, c.stopsAt(i)); errors.Is(err, errUnseen) {
			return false, nil, nil
		}
		if text != "" {
			return true, append([]string{fmt.Sprintf("step %d: %s%s", i+1, text, before)}, p.check(now)...), nil
		}
	}
	if err != nil {
		return true, nil, err
	}
	if len(c.steps) == 0 || !c.stopsAt(len(c.steps)-1) {
		if text := c.end.judge(now); text != "" {
			faults = []string{text + short}
		}
	}
	return true, append(faults, p.check(now)...), nil
}

// short says which step has fewer answers than there are questions, if it has: what is left open
// stays as it came, which may be meant.
func (s *step) short(number int, asked []callback.Callback) string {
	open := 0
	for _, c := range asked {
		if c.Interactive() {
			open++
		}
	}
	if len(s.answers) == 0 || len(s.answers) >= open || s.answers[0].to != "" {
		return ""
	}
	answers := "answers"
	if len(s.answers) == 1 {
		answers = "answer"
	}
	return fmt.Sprintf("; step %d has %d %s to %d questions", number, len(s.answers), answers, open)
}

// stopsAt reports whether the case is over with what the ith step asks: it is the last one
// and has no answer, and nothing is said of an end.
func (c *Case) stopsAt(i int) bool {
	s := c.steps[i]
	return i == len(c.steps)-1 && c.end.how == "" && s.answers == nil && !s.resume
}

// take does one step. text says what is wrong with it.
func (s *step) take(ctx context.Context, p player, now reply, last bool) (next reply, text string, err error) {
	switch {
	case now.ended != "":
		return now, now.String(), nil
	case s.resume && !now.suspended:
		return now, "cannot resume, because the journey is not suspended: " + now.String(), nil
	case s.resume:
		next, err = p.resume(ctx, s.away)
		return next, "", err
	case s.ask != nil && !s.asks(now.asked):
		return now, now.String() + ", expected " + listed(s.ask, question.String), nil
	case s.header != "" && s.header != now.header:
		return now, fmt.Sprintf("the header is %q, expected %q", now.header, s.header), nil
	case last, now.suspended && s.answers == nil:
		return now, "", nil
	case now.suspended:
		return now, `the journey is suspended: add the step "resume" to continue`, nil
	}
	if s.isElsewhere() {
		if text, err = p.meanwhile(ctx, s, now.asked); text != "" || err != nil {
			return now, text, err
		}
	}
	answers, text, err := s.fill(p, now.asked)
	if text != "" || err != nil {
		return now, text, err
	}
	next, err = p.answer(ctx, answers)
	value, malformed := errors.AsType[*callback.ValueError](err)
	if malformed {
		return now, "the answer was rejected: " + value.Error(), nil
	}
	return next, "", err
}

// asks reports whether the step's questions are those that were asked.
func (s *step) asks(asked []callback.Callback) bool {
	return slices.EqualFunc(s.ask, asked, func(q question, c callback.Callback) bool {
		return q.callback == string(c.Type) && (q.text == "" || q.text == textOf(c))
	})
}

// textOf is what a callback says to people.
func textOf(c callback.Callback) string {
	for _, name := range []string{"prompt", "message"} {
		if text, _ := c.Out(name).(string); text != "" {
			return text
		}
	}
	return ""
}

// fill makes answers of the step's values. What has none stays as it came.
func (s *step) fill(p player, asked []callback.Callback) (answers []callback.Answer, text string, err error) {
	answers = make([]callback.Answer, len(asked))
	var open []int // that wait for a value
	for i, c := range asked {
		answers[i].Type = c.Type
		for _, in := range c.Input {
			answers[i].Values = append(answers[i].Values, in.Value)
		}
		if c.Interactive() {
			open = append(open, i)
		}
	}
	if len(s.answers) > len(open) {
		return nil, fmt.Sprintf("the step has %d answers, but the journey %s", len(s.answers), reply{asked: asked}), nil
	}
	for n, a := range s.answers {
		at := open[n]
		if a.to != "" {
			at = slices.IndexFunc(asked, func(c callback.Callback) bool {
				return c.Interactive() && (a.to == textOf(c) || a.to == string(c.Type) || a.to == c.Out("name"))
			})
		}
		if at < 0 {
			return nil, fmt.Sprintf("the step answers %q, but the journey %s", a.to, reply{asked: asked}), nil
		}
		if a.keep {
			continue
		}
		given := a.text
		if a.state != "" {
			value, err := p.state(a.state)
			if err != nil {
				return nil, "", err
			}
			if value == nil {
				return nil, fmt.Sprintf("the state has no %s to answer with", a.state), nil
			}
			given = fmt.Sprint(value)
		}
		if a.use != "" {
			if given, err = p.use(a.use, asked); err != nil {
				return nil, "", err
			}
		}
		if answers[at].Values[0], text = valueFor(asked[at], given); text != "" {
			return nil, text, nil
		}
	}
	return answers, "", nil
}

// valueFor makes a callback's value of a text. One of several options may be given by its
// text or its number.
func valueFor(c callback.Callback, text string) (value any, fault string) {
	if options := c.Options(); len(options) > 0 {
		var texts []string
		for _, option := range options {
			if option.Text == text || strconv.Itoa(option.Value) == text {
				return option.Value, ""
			}
			texts = append(texts, option.Text)
		}
		return nil, fmt.Sprintf("%q is not among the options %s", text, listed(texts, strconv.Quote))
	}
	switch c.Input[0].Value.(type) {
	case bool:
		if b, err := strconv.ParseBool(text); err == nil {
			return b, ""
		}
	case int, float64:
		if n, err := strconv.ParseFloat(text, 64); err == nil {
			return n, ""
		}
	}
	return text, ""
}

// judge says what is wrong with how a case has ended.
func (e ending) judge(now reply) string {
	want := e.how
	if want == "" {
		want = success
	}
	is := now.ended
	switch {
	case now.suspended:
		is = suspended
	case now.cause != nil, now.blind && want == broken:
		is = broken
	}
	switch {
	case is == broken && want == failure:
		return now.String() + ": it ended with an error, not with an outcome that leads to Failure"
	case is != want:
		return now.String() + ", expected " + want
	case is == broken && now.blind, e.message == "", e.message == now.message:
		return ""
	case is != broken:
		return fmt.Sprintf("failed with %q, expected %q", now.message, e.message)
	case !strings.Contains(now.cause.Error(), e.message):
		return fmt.Sprintf("the error is %q, expected %q", now.cause, e.message)
	}
	return ""
}

// String says what a journey has come to.
func (r reply) String() string {
	switch {
	case r.ended == success:
		return "the journey has ended in success"
	case r.ended == failure:
		text := fmt.Sprintf("the journey has ended in failure, %q", r.message)
		if r.cause != nil {
			text += " (" + r.cause.Error() + ")"
		}
		return text
	case r.suspended:
		return "the journey is suspended"
	case len(r.asked) == 0:
		return "asked nothing"
	}
	return "asked " + listed(r.asked, func(c callback.Callback) string { return question{string(c.Type), textOf(c)}.String() })
}

func (q question) String() string {
	if q.text == "" {
		return q.callback
	}
	return q.callback + " " + strconv.Quote(q.text)
}

func listed[T any](all []T, text func(T) string) string {
	parts := make([]string, len(all))
	for i, one := range all {
		parts[i] = text(one)
	}
	return strings.Join(parts, ", ")
}
