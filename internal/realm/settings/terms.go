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

// termsAttributes returns the attributes of the "terms" group, which holds the terms and
// conditions.
func termsAttributes(t *realm.Terms) []attribute {
	const group = "terms"
	return []attribute{
		stringAttr(group, "version", &t.Version, "string", checkNameLength).
			withDescription("The current version of the terms and conditions, used by the Accept Terms and Conditions and " +
				"the Terms and Conditions Decision nodes. If empty, the realm has no terms."),
		termsTextsAttr(group, "texts", &t.Texts).withDescription("The text of the terms and conditions by language, for example `{\"en\":\"...\"}`."),
		stringAttr(group, "date", &t.Date, "date, such as `2026-03-01` or `2026-03-01T12:00:00Z`", checkDate).withDescription("The date of the terms and conditions, as reported to login pages and SDKs."),
	}
}

// checkDate returns an error unless date is empty, a date such as 2026-03-01, or an RFC 3339
// timestamp.
func checkDate(date string) error {
	for _, layout := range []string{time.DateOnly, time.RFC3339} {
		if _, err := time.Parse(layout, date); err == nil {
			return nil
		}
	}
	if date == "" {
		return nil
	}
	return fmt.Errorf("%.40q is not a valid date: use a value such as 2026-03-01 or 2026-03-01T12:00:00Z", date)
}

// maxTermsBytes limits each translation of the terms and conditions. A login stores the text that
// it showed, and the text must fit in the login's token.
const maxTermsBytes = 64 << 10

// termsTextsAttr defines the setting that holds the text of the terms and conditions by locale.
func termsTextsAttr(group, name string, dst *map[string]string) attribute {
	decode := func(raw json.RawMessage) (map[string]string, error) {
		byLocale, err := decodeTranslations(raw)
		for _, locale := range slices.Sorted(maps.Keys(byLocale)) {
			if len(byLocale[locale]) > maxTermsBytes {
				return nil, fmt.Errorf("%s: the text must not be longer than %d KiB", locale, maxTermsBytes>>10)
			}
		}
		return byLocale, err
	}
	return newAttribute(group, name, "object of strings, each at most 64 KiB", dst, decode, func(byLocale map[string]string) any {
		if byLocale == nil {
			return map[string]string{}
		}
		return byLocale
	})
}

// decodeTranslations decodes a JSON object of strings keyed by locale. It returns nil for a missing
// or empty object.
func decodeTranslations(raw json.RawMessage) (map[string]string, error) {
	fields, err := amjson.Object(raw)
	if err != nil || len(fields) == 0 {
		return nil, err
	}
	byLocale := make(map[string]string, len(fields))
	for _, locale := range slices.Sorted(maps.Keys(fields)) {
		if err := checkLocale(locale); err != nil {
			return nil, err
		}
		if byLocale[locale], err = amjson.String(fields[locale]); err != nil {
			return nil, fmt.Errorf("%s: %w", locale, err)
		}
	}
	return byLocale, nil
}
