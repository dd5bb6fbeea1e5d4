package nodes

import (
	"encoding/json"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"sojourn/actors/node"
	"sojourn/internal/users/identity"
)

// plainAnswer is what counts of an answer to a security question: no space, no letter case.
func plainAnswer(text string) identity.Secret {
	return identity.Secret(strings.Map(func(r rune) rune {
		if unicode.IsSpace(r) {
			return -1
		}
		return unicode.ToLower(r)
	}, norm.NFKC.String(text)))
}

// secretAnswers are those that a journey has collected, as AM has them in its state:
// objects with an answer, and a questionId or a customQuestion.
func secretAnswers(value any) []node.SecretAnswer {
	list, _ := value.([]any)
	var all []node.SecretAnswer
	for _, one := range list {
		entry, _ := one.(map[string]any)
		text, _ := entry["answer"].(string)
		var a node.SecretAnswer
		a.ID, _ = entry["questionId"].(string)
		a.Own, _ = entry["customQuestion"].(string)
		a.Answer = plainAnswer(text)
		if identity.CheckPassword(a.Answer) == nil && (a.ID != "" || a.Own != "") {
			all = append(all, a)
		}
	}
	return all
}

// keptAnswers are a user's answers to security questions. What has no hash is none.
func keptAnswers(who identity.Identity, attribute string) []node.KeptAnswer {
	var all []node.KeptAnswer
	for _, text := range valuesOf(who, attribute) {
		var a node.KeptAnswer
		if json.Unmarshal([]byte(text), &a) == nil && a.Hash != "" {
			all = append(all, a)
		}
	}
	return all
}
