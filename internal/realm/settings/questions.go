package settings

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"sojourn/internal/amjson"
	"sojourn/internal/realm"
)

// maxQuestions limits the number of security questions per user, because each answer costs a
// password hash.
const maxQuestions = 10

// questionAttributes returns the attributes of the "questions" group, which configures security
// questions.
func questionAttributes(q *realm.SecurityQuestions) []attribute {
	const group = "questions"
	return []attribute{
		translationsByIDAttr(group, "object", &q.Texts).withDescription("The security questions that users choose from, by ID and language, for example `{\"1\":{\"en\":\"...\"}}`. Answers are stored under the ID."),
		intRangeAttr(group, "minimum", &q.Minimum, 1, maxQuestions).withDescription("The number of security questions that a user must answer in the KBA Definition node, and must have answered to pass the KBA Decision node."),
		intRangeAttr(group, "asked", &q.Asked, 1, maxQuestions).withDescription("The number of security questions that the KBA Verification node asks."),
	}
}

// consentAttributes returns the attributes of the "consents" group: the parties that users can
// agree to share data with.
func consentAttributes(consents *map[string]map[string]string) []attribute {
	return []attribute{
		translationsByIDAttr("consents", "object", consents).
			withDescription("The parties that the Consent Collector node asks users to share data with, by ID and " +
				"language, for example `{\"shop\":{\"en\":\"...\"}}`. Consent is stored under the ID."),
	}
}

// translationsByIDAttr defines the "texts" setting of group: a JSON object that maps each ID to its
// translations by locale.
func translationsByIDAttr(group, allowedValues string, dst *map[string]map[string]string) attribute {
	decode := func(raw json.RawMessage) (map[string]map[string]string, error) {
		fields, err := amjson.Object(raw)
		if err != nil || len(fields) == 0 {
			return nil, err
		}
		byID := make(map[string]map[string]string, len(fields))
		for _, id := range slices.Sorted(maps.Keys(fields)) {
			if byID[id], err = decodeTranslations(fields[id]); err != nil {
				return nil, fmt.Errorf("%.40s: %w", id, err)
			}
			if len(byID[id]) == 0 {
				return nil, fmt.Errorf("%.40s: at least one translation is required", id)
			}
		}
		return byID, nil
	}
	return newAttribute(group, "texts", allowedValues, dst, decode, func(byID map[string]map[string]string) any {
		if byID == nil {
			return map[string]any{}
		}
		return byID
	})
}
