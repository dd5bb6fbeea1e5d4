package form

import (
	"slices"
	"strings"
	"unicode"

	"sojourn/actors/callback"
)

// question asks for a security question and its answer. A journey that cannot take them
// asks the same again without a word: what is wrong is found here, and said at the field.
func (b *builder) question(f Field, c callback.Callback) {
	n := b.seen[c.Type]
	chosen, answer := b.asked(n)
	pick := f
	pick.As, pick.ID, pick.Name = AsSelect, f.ID+"question", f.ID+"question"
	pick.Label = b.lang.TranslatePrompt(pick.Label)
	if pick.Label == "" {
		pick.Label = b.lang.Question
	}
	listed := false
	for i, question := range list(c.Out("predefinedQuestions")) {
		is := question == chosen
		listed = listed || is
		pick.Options = append(pick.Options, Option{Value: question, Label: question, Chosen: is || !b.again && i == n})
	}
	own, told := c.Out("allowUserDefinedQuestions").(bool)
	own = own || !told
	if own {
		for i := range pick.Options {
			pick.Options[i].Chosen = pick.Options[i].Value == chosen
		}
		pick.Options = append([]Option{{Label: b.lang.Choose, Chosen: !listed}}, pick.Options...)
	}
	reply := Field{As: AsText, ID: f.ID + "answer", Name: f.ID + "answer", Label: b.lang.Answer, Value: answer, Required: true, Complete: "off"}
	if b.again {
		switch {
		case alike(chosen) == "":
			pick.Faults = []string{b.lang.Choose}
		case slices.ContainsFunc(b.earlier(n), func(other string) bool { return alike(other) == alike(chosen) }):
			pick.Faults = []string{b.lang.OtherQuestion}
		}
		if alike(answer) == "" {
			reply.Faults = []string{b.lang.DescribeRule("REQUIRED", nil)}
		}
	}
	b.show(pick)
	if own {
		mine := Field{As: AsText, ID: f.ID + ownQuestion, Name: f.ID + ownQuestion, Label: b.lang.OwnQuestion}
		if !listed {
			mine.Value = chosen
		}
		b.show(mine)
	}
	b.show(reply)
}

// asked is what was given for the n-th question, when the same was asked before.
func (b *builder) asked(n int) (question, answer string) {
	if !b.again {
		return "", ""
	}
	for _, c := range b.given.step.Callbacks {
		if c.Type != "KbaCreateCallback" || len(c.Input) < 2 {
			continue
		}
		if n == 0 {
			question, _ = c.Input[0].Value.(string)
			answer, _ = c.Input[1].Value.(string)
			return question, answer
		}
		n--
	}
	return "", ""
}

func (b *builder) earlier(n int) []string {
	all := make([]string, n)
	for i := range all {
		all[i], _ = b.asked(i)
	}
	return all
}

// alike is what two texts have in common that a journey takes for the same.
func alike(text string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsLetter(r) || unicode.IsDigit(r) {
			return unicode.ToLower(r)
		}
		return -1
	}, text)
}
