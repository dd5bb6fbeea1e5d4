package api

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
)

// Limits on a request's language preferences.
const (
	maxLocales       = 10
	maxLocaleBytes   = 35  // maximum length of one language tag
	maxLanguageBytes = 512 // the rest of a longer Accept-Language header is ignored
)

// Locales returns the client's preferred languages, most preferred first. A valid locale query
// parameter overrides the Accept-Language header. Invalid language tags are skipped.
func (r *Request) Locales() []string {
	return parseLocales(r.Query.Get("locale"), r.HTTP.Header["Accept-Language"])
}

// parseLocales returns the locale parameter if it is a valid language tag, and otherwise the tags
// of the Accept-Language header, sorted by descending quality value.
func parseLocales(parameter string, header []string) []string {
	if isLocale(parameter) {
		return []string{parameter}
	}
	if len(header) == 0 {
		return nil
	}
	line := header[0]
	if len(line) > maxLanguageBytes {
		line = line[:strings.LastIndexByte(line[:maxLanguageBytes], ',')+1]
	}
	type choice struct {
		tag     string
		quality float64
	}
	var choices []choice
	for line != "" && len(choices) < maxLocales {
		var item string
		item, line, _ = strings.Cut(line, ",")
		tag, weight, weighted := strings.Cut(item, ";")
		tag = strings.TrimSpace(tag)
		quality := 1.0
		if weighted {
			q, err := strconv.ParseFloat(strings.TrimPrefix(strings.TrimSpace(weight), "q="), 64)
			if err != nil || !(q > 0 && q <= 1) {
				continue
			}
			quality = q
		}
		if isLocale(tag) {
			choices = append(choices, choice{tag, quality})
		}
	}
	if len(choices) == 0 {
		return nil
	}
	slices.SortStableFunc(choices, func(a, b choice) int { return cmp.Compare(b.quality, a.quality) })
	tags := make([]string, len(choices))
	for i, c := range choices {
		tags[i] = c.tag
	}
	return tags
}

// isLocale reports whether tag looks like a language tag, such as "en", "en-GB" or Java's "en_GB".
func isLocale(tag string) bool {
	if tag == "" || len(tag) > maxLocaleBytes || !isLetter(tag[0]) {
		return false
	}
	for i := range len(tag) {
		c := tag[i]
		digit := c >= '0' && c <= '9'
		if !isLetter(c) && !digit && c != '-' && c != '_' {
			return false
		}
	}
	return true
}

func isLetter(c byte) bool { return c|0x20 >= 'a' && c|0x20 <= 'z' }
