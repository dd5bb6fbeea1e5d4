package settings

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"time"

	"sojourn/internal/amjson"
	"sojourn/internal/realm"
)

// terms are the attributes of the group "terms": what users accept.
func terms(t *realm.Terms) []attribute {
	const group = "terms"
	return []attribute{
		text(group, "version", &t.Version, "string", checkTitle).
			does("The current version of the terms and conditions, used by the Accept Terms and Conditions and " +
				"the Terms and Conditions Decision nodes. If empty, the realm has no terms."),
		termsTexts(group, "texts", &t.Texts).does("The text of the terms and conditions by language, for example `{\"en\":\"...\"}`."),
		text(group, "date", &t.Date, "date, such as `2026-03-01` or `2026-03-01T12:00:00Z`", checkDate).does("The date of the terms and conditions, as reported to login pages and SDKs."),
	}
}

func checkDate(text string) error {
	for _, form := range []string{time.DateOnly, time.RFC3339} {
		if _, err := time.Parse(form, text); err == nil {
			return nil
		}
	}
	if text == "" {
		return nil
	}
	return fmt.Errorf("%.40q is not a valid date: use a value such as 2026-03-01 or 2026-03-01T12:00:00Z", text)
}

// maxTerms bounds a text of the terms, in bytes: a journey keeps what it has asked, and its
// token must hold that.
const maxTerms = 64 << 10

func termsTexts(group, name string, to *map[string]string) attribute {
	read := func(raw json.RawMessage) (map[string]string, error) {
		all, err := translations(raw)
		for _, locale := range slices.Sorted(maps.Keys(all)) {
			if len(all[locale]) > maxTerms {
				return nil, fmt.Errorf("%s: the text must not be longer than %d KiB", locale, maxTerms>>10)
			}
		}
		return all, err
	}
	return value(group, name, "object of strings, each at most 64 KiB", to, read, func(all map[string]string) any {
		if all == nil {
			return map[string]string{}
		}
		return all
	})
}

// translations reads texts by locale; none is nil.
func translations(raw json.RawMessage) (map[string]string, error) {
	members, err := amjson.Object(raw)
	if err != nil || len(members) == 0 {
		return nil, err
	}
	all := make(map[string]string, len(members))
	for _, locale := range slices.Sorted(maps.Keys(members)) {
		if err := checkLocale(locale); err != nil {
			return nil, err
		}
		if all[locale], err = amjson.Text(members[locale]); err != nil {
			return nil, fmt.Errorf("%s: %w", locale, err)
		}
	}
	return all, nil
}
