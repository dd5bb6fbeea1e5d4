package nodes

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"strings"
	"unicode"

	"sojourn/actors/account"
	"sojourn/actors/callback"
	"sojourn/actors/node"
	"sojourn/internal/users/identity"
)

// defineQuestions has a user choose security questions and answer them. The answers are
// stored, as hashes, by the nodes that store a managed object.
type defineQuestions struct {
	message map[string]string
	own     bool
}

// The type is not Pure, for the same reason as that of acceptTerms.
func defineQuestionsType() node.Type {
	return node.Type{
		Name:  "KbaCreateNode",
		Title: "KBA Definition",
		Help:  describeDefineQuestions(),
		New: func(c *node.Config) (node.Node, error) {
			return defineQuestions{
				message: c.StringMap("message", "Purpose Message"),
				own:     c.Bool("allowUserDefinedQuestions", "Allow User-Defined Questions", node.Default(true)),
			}, nil
		},
	}
}

func describeDefineQuestions() node.Help {
	return node.Help{
		Category: node.CategoryProfile,
		Purpose: "Asks the user to choose and answer security questions (knowledge-based authentication, KBA). " +
			"The realm settings `questions.texts` and `questions.minimum` define the security questions and how many each user must answer. " +
			"A later Create Object or Patch Object node stores hashes of the answers to the security questions.",
		Attributes: map[string]string{
			"message":                   "The message shown with each question, by locale.",
			"allowUserDefinedQuestions": "Lets users write their own questions.",
		},
	}
}

func (n defineQuestions) Process(c *node.Context) (node.Action, error) {
	if len(c.Answers) > 0 {
		info, err := n.read(c)
		if err != nil {
			return nil, err
		}
		if info != nil {
			c.State.PutTransientAttribute(identity.AttributeQuestions, info)
			return node.Goto(node.Next), nil
		}
	}
	needed, texts := c.Settings.Questions.RequiredAnswers(), c.Settings.Questions.Texts
	if !n.own && len(texts) < needed {
		return nil, errors.New("the realm setting questions.texts has too few questions: add some, or lower questions.minimum and questions.asked")
	}
	ids := slices.SortedFunc(maps.Keys(texts), func(a, b string) int { // "2" before "10"
		return cmp.Or(len(a)-len(b), strings.Compare(a, b))
	})
	questions := make([]string, len(ids))
	for i, id := range ids {
		questions[i] = c.Localize(texts[id], "")
	}
	one := callback.NewQuestion(c.Localize(n.message, "Select a security question"), questions, n.own)
	return node.Ask{Callbacks: slices.Repeat([]callback.Callback{one}, needed)}, nil
}

// maxQuestion bounds a user's own question, in bytes.
const maxQuestion = 500

// read returns the questions and their answers, nil when they cannot be taken: one is
// missing, or there twice.
func (n defineQuestions) read(c *node.Context) ([]any, error) {
	info, seen := make([]any, len(c.Asked)), map[string]bool{"": true}
	taken := true
	for i := range c.Asked {
		question, err := c.Answer(i).Text(0)
		if err != nil {
			return nil, err
		}
		answer, err := c.Answer(i).Text(1)
		if err != nil {
			return nil, err
		}
		key := plainQuestion(question)
		entry := map[string]any{"answer": answer}
		if id, ok := questionID(c.Settings.Questions.Texts, key); ok {
			entry["questionId"], key = id, "id "+id
		} else {
			entry["customQuestion"] = question
			taken = taken && n.own && len(question) <= maxQuestion
		}
		taken = taken && !seen[key] && identity.CheckPassword(plainAnswer(answer)) == nil
		seen[key], info[i] = true, entry
	}
	if !taken {
		return nil, nil
	}
	return info, nil
}

// plainQuestion is what two questions have in common that are the same: no letter case and
// no punctuation.
func plainQuestion(text string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsLetter(r) || unicode.IsDigit(r) {
			return unicode.ToLower(r)
		}
		return -1
	}, text)
}

// questionID finds a question of the realm by its text in any language.
func questionID(texts map[string]map[string]string, plain string) (string, bool) {
	for _, id := range slices.Sorted(maps.Keys(texts)) {
		for _, text := range texts[id] {
			if plainQuestion(text) == plain {
				return id, true
			}
		}
	}
	return "", false
}

// askable are the answers that a user has, with their questions as the client reads them. An
// answer to a question that the realm has no more cannot be asked for.
func askable(c *node.Context, who identity.Identity, attribute string) (kept []node.KeptAnswer, questions []string) {
	for _, a := range keptAnswers(who, attribute) {
		if text := cmp.Or(a.Own, c.Localize(c.Settings.Questions.Texts[a.ID], "")); text != "" {
			kept, questions = append(kept, a), append(questions, text)
		}
	}
	return kept, questions
}

// questionsDecision asks whether a user has answered enough security questions.
type questionsDecision struct{ attribute string }

func questionsDecisionType() node.Type {
	return node.Type{
		Name:  "KbaDecisionNode",
		Title: "KBA Decision",
		Help:  describeQuestionsDecision(),
		New: func(c *node.Config) (node.Node, error) {
			c.Outcomes(node.True, node.False)
			return questionsDecision{identityAttribute(c, "userName")}, nil
		},
	}
}

func describeQuestionsDecision() node.Help {
	return node.Help{
		Category: node.CategoryProfile,
		Purpose: "Checks whether the user has stored answers to as many security questions as the realm requires (`questions.minimum`). " +
			"Answers imported from PingIDM do not count.",
		Attributes: map[string]string{
			"identityAttribute": identifiedAttributeHelp,
		},
	}
}

func (n questionsDecision) Process(c *node.Context) (node.Action, error) {
	who, err := findIdentified(c, n.attribute)
	if err != nil {
		return nil, err
	}
	kept, _ := askable(c, who, identity.AttributeQuestions)
	return node.BoolOutcome(len(kept) >= c.Settings.Questions.RequiredAnswers()), nil
}

// verifyQuestions asks a user's security questions: always the same ones, so that nobody
// waits for one to which the answer is known.
type verifyQuestions struct{ answers, attribute string }

func verifyQuestionsType() node.Type {
	return node.Type{
		Name:  "KbaVerifyNode",
		Title: "KBA Verification",
		Help:  describeVerifyQuestions(),
		New: func(c *node.Config) (node.Node, error) {
			c.Outcomes(node.True, node.False)
			return verifyQuestions{
				answers:   c.String("kbaInfoAttribute", "KBA Attribute", node.Default(identity.AttributeQuestions)),
				attribute: identityAttribute(c, "userName"),
			}, nil
		},
	}
}

func describeVerifyQuestions() node.Help {
	return node.Help{
		Category: node.CategoryProfile,
		Purpose: "Asks the user's security questions and verifies the answers, ignoring case and spaces. " +
			"The realm setting `questions.asked` sets how many security questions the user is asked. " +
			"The outcome is `false` if an answer is wrong, or if the user has stored fewer security answers than required. " +
			"To limit guessing of answers, connect the `false` outcome to a Retry Limit Decision node.",
		Attributes: map[string]string{
			"kbaInfoAttribute":  "The profile attribute that contains the stored answers.",
			"identityAttribute": identifiedAttributeHelp,
		},
	}
}

func (n verifyQuestions) Process(c *node.Context) (node.Action, error) {
	var given []identity.Secret
	var asked []string
	if len(c.Answers) > 0 {
		for i, question := range c.Asked {
			answer, err := c.Answer(i).Text(0)
			if err != nil {
				return nil, err
			}
			prompt, _ := question.Out("prompt").(string)
			given, asked = append(given, plainAnswer(answer)), append(asked, prompt)
		}
	}
	who, err := findIdentified(c, n.attribute)
	if err != nil {
		return nil, err
	}
	kept, questions := askable(c, who, n.answers)
	wanted := c.Settings.Questions.Asked
	if len(kept) < wanted {
		return node.Goto(node.False), nil
	}
	if kept, questions = kept[:wanted], questions[:wanted]; slices.Equal(questions, asked) {
		right, err := acceptProof(c, node.Do(c, node.CheckAnswers{User: who.Name, Kept: kept, Given: given, Lockout: c.Settings.Lockout}), account.SecurityQuestions)
		return node.BoolOutcome(right), err
	}
	callbacks := make([]callback.Callback, wanted)
	for i, question := range questions {
		callbacks[i] = callback.NewPassword(question)
	}
	return node.Ask{Callbacks: callbacks}, nil
}
