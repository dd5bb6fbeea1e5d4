package form

import (
	"slices"
	"strings"
	"unicode"

	"sojourn/actors/callback"
)

// addSecurityQuestion adds the fields for choosing a security question and answering it. A journey
// that rejects them repeats the step without a message, so this function works out the error and
// shows it at the field.
func (b *builder) addSecurityQuestion(f Field, c callback.Callback) {
	n := b.typeCounts[c.Type]
	chosen, answer := b.previousQuestionAndAnswer(n)
	questionField := f
	questionField.Widget, questionField.ID, questionField.Name = AsSelect, f.ID+"question", f.ID+"question"
	questionField.Label = b.lang.TranslatePrompt(questionField.Label)
	if questionField.Label == "" {
		questionField.Label = b.lang.Question
	}
	listed := false
	for i, question := range stringList(c.Out("predefinedQuestions")) {
		isChosen := question == chosen
		listed = listed || isChosen
		questionField.Options = append(questionField.Options, Option{Value: question, Label: question, Selected: isChosen || !b.isRetry && i == n})
	}
	allowCustom, specified := c.Out("allowUserDefinedQuestions").(bool)
	allowCustom = allowCustom || !specified
	if allowCustom {
		for i := range questionField.Options {
			questionField.Options[i].Selected = questionField.Options[i].Value == chosen
		}
		questionField.Options = append([]Option{{Label: b.lang.Choose, Selected: !listed}}, questionField.Options...)
	}
	answerField := Field{Widget: AsText, ID: f.ID + "answer", Name: f.ID + "answer", Label: b.lang.Answer, Value: answer, Required: true, Autocomplete: "off"}
	if b.isRetry {
		switch {
		case normalizeForComparison(chosen) == "":
			questionField.Errors = []string{b.lang.Choose}
		case slices.ContainsFunc(b.previousQuestionsBefore(n), func(other string) bool { return normalizeForComparison(other) == normalizeForComparison(chosen) }):
			questionField.Errors = []string{b.lang.DuplicateQuestion}
		}
		if normalizeForComparison(answer) == "" {
			answerField.Errors = []string{b.lang.DescribeRule("REQUIRED", nil)}
		}
	}
	b.addField(questionField)
	if allowCustom {
		customField := Field{Widget: AsText, ID: f.ID + customQuestionSuffix, Name: f.ID + customQuestionSuffix, Label: b.lang.CustomQuestion}
		if !listed {
			customField.Value = chosen
		}
		b.addField(customField)
	}
	b.addField(answerField)
}

// previousQuestionAndAnswer returns what the user submitted for the n-th security question. The
// results are empty unless the same step is being shown again.
func (b *builder) previousQuestionAndAnswer(n int) (question, answer string) {
	if !b.isRetry {
		return "", ""
	}
	for _, c := range b.previous.step.Callbacks {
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

// previousQuestionsBefore returns the first n security questions that the user chose in the
// previous submission.
func (b *builder) previousQuestionsBefore(n int) []string {
	questions := make([]string, n)
	for i := range questions {
		questions[i], _ = b.previousQuestionAndAnswer(i)
	}
	return questions
}

// normalizeForComparison lowercases s and removes everything but letters and digits. Journeys
// compare security questions and answers in this form.
func normalizeForComparison(s string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsLetter(r) || unicode.IsDigit(r) {
			return unicode.ToLower(r)
		}
		return -1
	}, s)
}
