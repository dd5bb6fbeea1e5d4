package nodes

import (
	"encoding/json"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"sojourn/actors/node"
	"sojourn/internal/users/identity"
)

// normalizeSecurityAnswer prepares the answer to a security question for hashing and comparison: it
// applies Unicode NFKC, removes whitespace and converts to lower case.
func normalizeSecurityAnswer(answer string) identity.Secret {
	return identity.Secret(strings.Map(func(r rune) rune {
		if unicode.IsSpace(r) {
			return -1
		}
		return unicode.ToLower(r)
	}, norm.NFKC.String(answer)))
}

// parseSecurityAnswers extracts the answers to security questions from a login state value,
// skipping invalid entries. The value has PingAM's format: a list of objects with "answer" and
// either "questionId" or "customQuestion".
func parseSecurityAnswers(value any) []node.SecretAnswer {
	list, _ := value.([]any)
	var answers []node.SecretAnswer
	for _, item := range list {
		entry, _ := item.(map[string]any)
		text, _ := entry["answer"].(string)
		var a node.SecretAnswer
		a.ID, _ = entry["questionId"].(string)
		a.CustomText, _ = entry["customQuestion"].(string)
		a.Answer = normalizeSecurityAnswer(text)
		if identity.CheckPassword(a.Answer) == nil && (a.ID != "" || a.CustomText != "") {
			answers = append(answers, a)
		}
	}
	return answers
}

// storedSecurityAnswers returns the hashed answers to security questions that are stored in the
// given attribute of user. Entries without a hash are skipped.
func storedSecurityAnswers(user identity.Identity, attribute string) []node.StoredAnswer {
	var answers []node.StoredAnswer
	for _, value := range userAttributeValues(user, attribute) {
		var a node.StoredAnswer
		if json.Unmarshal([]byte(value), &a) == nil && a.Hash != "" {
			answers = append(answers, a)
		}
	}
	return answers
}
