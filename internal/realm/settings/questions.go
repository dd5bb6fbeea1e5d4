package settings

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"sojourn/internal/amjson"
	"sojourn/internal/realm"
)

// maxQuestions bounds the security questions that one user answers: each costs a hash.
const maxQuestions = 10

// questions are the attributes of the group "questions": security questions.
func questions(q *realm.Questions) []attribute {
	const group = "questions"
	return []attribute{
		textsByID(group, "object", &q.Texts).does("The security questions that users choose from, by ID and language, for example `{\"1\":{\"en\":\"...\"}}`. Answers are stored under the ID."),
		between(group, "minimum", &q.Minimum, 1, maxQuestions).does("The number of security questions that a user must answer in the KBA Definition node, and must have answered to pass the KBA Decision node."),
		between(group, "asked", &q.Asked, 1, maxQuestions).does("The number of security questions that the KBA Verification node asks."),
	}
}

// consents are the attributes of the group "consents": whom users may let have their data.
func consents(all *map[string]map[string]string) []attribute {
	return []attribute{
		textsByID("consents", "object", all).
			does("The parties that the Consent Collector node asks users to share data with, by ID and " +
				"language, for example `{\"shop\":{\"en\":\"...\"}}`. Consent is stored under the ID."),
	}
}

// textsByID is an attribute "texts" of what has an id, and a text in each language.
func textsByID(group, wanted string, to *map[string]map[string]string) attribute {
	read := func(raw json.RawMessage) (map[string]map[string]string, error) {
		members, err := amjson.Object(raw)
		if err != nil || len(members) == 0 {
			return nil, err
		}
		all := make(map[string]map[string]string, len(members))
		for _, id := range slices.Sorted(maps.Keys(members)) {
			if all[id], err = translations(members[id]); err != nil {
				return nil, fmt.Errorf("%.40s: %w", id, err)
			}
			if len(all[id]) == 0 {
				return nil, fmt.Errorf("%.40s: at least one translation is required", id)
			}
		}
		return all, nil
	}
	return value(group, "texts", wanted, to, read, func(all map[string]map[string]string) any {
		if all == nil {
			return map[string]any{}
		}
		return all
	})
}
