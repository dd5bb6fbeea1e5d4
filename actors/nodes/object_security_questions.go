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
	"sojourn/actors/node/fact"
	"sojourn/internal/users/identity"
)

// defineQuestions is the node that asks the user to choose and answer security questions. A later
// Create Object or Patch Object node stores hashes of the answers.
type defineQuestions struct {
	message              map[string]string
	allowCustomQuestions bool
}

// defineQuestionsType returns the KBA (knowledge-based authentication) Definition node type, which
// asks the user to set up security questions. The type does not set Pure, which would let the
// server rebuild the first page on submission instead of storing it: the realm's questions may have
// changed by then.
func defineQuestionsType() node.Type {
	return node.Type{
		Name:  "KbaCreateNode",
		Title: "KBA Definition",
		Help:  describeDefineQuestions(),
		Inert: true,
		New: func(c *node.Config) (node.Node, error) {
			return defineQuestions{
				message:              c.StringMap("message", "Purpose Message"),
				allowCustomQuestions: c.Bool("allowUserDefinedQuestions", "Allow User-Defined Questions", node.Default(true)),
			}, nil
		},
	}
}

// describeDefineQuestions returns the reference documentation of the KBA Definition node, which
// sets up security questions.
func describeDefineQuestions() node.Help {
	return node.Help{
		Category: node.CategoryProfile,
		Purpose: "Asks the user to choose and answer security questions (knowledge-based authentication, KBA). " +
			"The realm settings `questions.texts` and `questions.minimum` define the questions and how many each user must answer. " +
			"A later Create Object or Patch Object node stores hashes of the answers.",
		Attributes: map[string]string{
			"message":                   "The message shown with each question, by locale.",
			"allowUserDefinedQuestions": "Lets users write their own questions.",
		},
	}
}

// Process prompts the user to choose and answer security questions, until the entries are valid. It
// saves the entries in transient state for a later node to store, and continues.
func (n defineQuestions) Process(c *node.Context) (node.Action, error) {
	if len(c.Answers) > 0 {
		entries, err := n.collectAnswers(c)
		if err != nil {
			return nil, err
		}
		if entries != nil {
			c.State.PutTransientAttribute(identity.AttributeQuestions, entries)
			return node.Goto(node.Next), nil
		}
	}
	needed, texts := c.Settings.Questions.RequiredAnswers(), c.Settings.Questions.Texts
	if !n.allowCustomQuestions && len(texts) < needed {
		return nil, errors.New("the realm setting questions.texts has too few questions: add some, or lower questions.minimum and questions.asked")
	}
	ids := slices.SortedFunc(maps.Keys(texts), func(a, b string) int { // sort the question IDs numerically, so that "2" comes before "10"
		return cmp.Or(len(a)-len(b), strings.Compare(a, b))
	})
	questions := make([]string, len(ids))
	for i, id := range ids {
		questions[i] = c.Localize(texts[id], "")
	}
	questionCallback := callback.NewQuestion(c.Localize(n.message, "Select a security question"), questions, n.allowCustomQuestions)
	return node.Ask{Callbacks: slices.Repeat([]callback.Callback{questionCallback}, needed)}, nil
}

// maxQuestionBytes limits the length of a security question that a user writes.
const maxQuestionBytes = 500

// collectAnswers returns the submitted security questions and answers in PingAM's state format. It
// returns nil if a question or answer is missing or not allowed, or if a question was chosen twice.
func (n defineQuestions) collectAnswers(c *node.Context) ([]any, error) {
	entries, seen := make([]any, len(c.Asked)), map[string]bool{"": true}
	valid := true
	for i := range c.Asked {
		question, err := c.Answer(i).Text(0)
		if err != nil {
			return nil, err
		}
		answer, err := c.Answer(i).Text(1)
		if err != nil {
			return nil, err
		}
		key := normalizeQuestion(question)
		entry := map[string]any{"answer": answer}
		if id, ok := findQuestionID(c.Settings.Questions.Texts, key); ok {
			entry["questionId"], key = id, "id "+id
		} else {
			entry["customQuestion"] = question
			valid = valid && n.allowCustomQuestions && len(question) <= maxQuestionBytes
		}
		valid = valid && !seen[key] && identity.CheckPassword(normalizeSecurityAnswer(answer)) == nil
		seen[key], entries[i] = true, entry
	}
	if !valid {
		return nil, nil
	}
	return entries, nil
}

// normalizeQuestion reduces a security question to lower-case letters and digits, so that
// comparisons ignore case, spacing and punctuation.
func normalizeQuestion(question string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsLetter(r) || unicode.IsDigit(r) {
			return unicode.ToLower(r)
		}
		return -1
	}, question)
}

// findQuestionID returns the ID of the security question whose normalized wording, in any language,
// equals normalized. questions maps each ID to its wording by locale.
func findQuestionID(questions map[string]map[string]string, normalized string) (string, bool) {
	for _, id := range slices.Sorted(maps.Keys(questions)) {
		for _, text := range questions[id] {
			if normalizeQuestion(text) == normalized {
				return id, true
			}
		}
	}
	return "", false
}

// usableSecurityQuestions returns the user's stored security answers and the corresponding
// localized questions. It skips answers to questions that have been removed from the realm.
func usableSecurityQuestions(c *node.Context, user identity.Identity, attribute string) (storedAnswers []node.StoredAnswer, questions []string) {
	for _, a := range storedSecurityAnswers(user, attribute) {
		if text := cmp.Or(a.CustomText, c.Localize(c.Settings.Questions.Texts[a.ID], "")); text != "" {
			storedAnswers, questions = append(storedAnswers, a), append(questions, text)
		}
	}
	return storedAnswers, questions
}

// questionsDecision is the node that checks whether the user has stored answers to enough security
// questions.
type questionsDecision struct{ identityAttribute string }

// questionsDecisionType returns the KBA Decision node type, which checks whether the user has set
// up enough security questions.
func questionsDecisionType() node.Type {
	return node.Type{
		Name:  "KbaDecisionNode",
		Title: "KBA Decision",
		Help:  describeQuestionsDecision(),
		Inert: true,
		New: func(c *node.Config) (node.Node, error) {
			c.Outcomes(node.True, node.False)
			return questionsDecision{readIdentityAttribute(c, "userName")}, nil
		},
	}
}

// describeQuestionsDecision returns the reference documentation of the KBA Decision node type.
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

// Process takes the outcome "true" if the user has stored answers to as many security questions as
// the realm requires, and "false" otherwise.
func (n questionsDecision) Process(c *node.Context) (node.Action, error) {
	user, err := findIdentifiedUser(c, n.identityAttribute)
	if err != nil {
		return nil, err
	}
	storedAnswers, _ := usableSecurityQuestions(c, user, identity.AttributeQuestions)
	return node.BoolOutcome(len(storedAnswers) >= c.Settings.Questions.RequiredAnswers()), nil
}

// verifyQuestions is the node that asks the user's security questions and verifies the answers. It
// always asks the same questions, so an attacker cannot retry until a question with a known answer
// appears.
type verifyQuestions struct{ answersAttribute, identityAttribute string }

// verifyQuestionsType returns the KBA Verification node type, which asks the user's security
// questions and verifies the answers.
func verifyQuestionsType() node.Type {
	return node.Type{
		Name:  "KbaVerifyNode",
		Title: "KBA Verification",
		Help:  describeVerifyQuestions(),
		New: func(c *node.Config) (node.Node, error) {
			c.Outcomes(node.True, node.False)
			n := verifyQuestions{
				answersAttribute:  c.String("kbaInfoAttribute", "KBA Attribute", node.Default(identity.AttributeQuestions)),
				identityAttribute: readIdentityAttribute(c, "userName"),
			}
			c.On(node.True, fact.IdentifiedOrFoundBy(n.identityAttribute), fact.Proves(fact.SecurityQuestions))
			return n, nil
		},
	}
}

// describeVerifyQuestions returns the reference documentation of the KBA Verification node type.
func describeVerifyQuestions() node.Help {
	return node.Help{
		Category: node.CategoryProfile,
		Purpose: "Asks the user's security questions and verifies the answers, ignoring case and spaces. " +
			"The realm setting `questions.asked` sets how many are asked. " +
			"The outcome is `false` if an answer is wrong, or if the user has stored fewer answers than required. " +
			"To limit guessing, connect that outcome to a Retry Limit Decision node.",
		Attributes: map[string]string{
			"kbaInfoAttribute":  "The profile attribute that contains the stored answers.",
			"identityAttribute": identifiedAttributeHelp,
		},
	}
}

// Process asks the user's security questions, and takes the outcome "true" if all answers are
// correct. It takes "false" if an answer is wrong or the user has stored too few answers.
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
			given, asked = append(given, normalizeSecurityAnswer(answer)), append(asked, prompt)
		}
	}
	user, err := findIdentifiedUser(c, n.identityAttribute)
	if err != nil {
		return nil, err
	}
	storedAnswers, questions := usableSecurityQuestions(c, user, n.answersAttribute)
	required := c.Settings.Questions.Asked
	if len(storedAnswers) < required {
		return node.Goto(node.False), nil
	}
	if storedAnswers, questions = storedAnswers[:required], questions[:required]; slices.Equal(questions, asked) {
		valid, err := applyProofResult(c, node.Do(c, node.CheckAnswers{User: user.Name, Stored: storedAnswers, Submitted: given, Lockout: c.Settings.Lockout}), account.SecurityQuestions)
		return node.BoolOutcome(valid), err
	}
	callbacks := make([]callback.Callback, required)
	for i, question := range questions {
		callbacks[i] = callback.NewPassword(question)
	}
	return node.Ask{Callbacks: callbacks}, nil
}
